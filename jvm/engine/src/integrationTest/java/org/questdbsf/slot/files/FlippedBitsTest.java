package org.questdbsf.slot.files;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.SlotFiles;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingSettings.Durability;

/** Flips each bit that says which frames of a slot are still to be sent. */
@Timeout(300)
class FlippedBitsTest extends WithFilledSlots {
  @Test
  @Tag("nightly")
  void noFlippedBitOfWatermarkWitnessOrBaseLosesAFrame() throws Exception {
    for (int frames : new int[] {3, FRAMES}) {
      for (long acked : new long[] {-1, 0, frames - 2}) {
        Path whole = make("whole-" + frames + "-" + acked, frames, acked);
        for (Path file : segments(whole)) {
          flipEach(whole, file.getFileName().toString(), 8, 16, acked, frames);
        }
        if (acked >= 0) {
          flipEach(whole, AckWatermark.FILE, 0, AckWatermark.BYTES, acked, frames);
        }
        flipEach(whole, SlotWitness.FILE, 0, SlotWitness.BYTES, acked, frames);
      }
    }
  }

  private void flipEach(Path whole, String file, int from, int to, long acked, int frames)
      throws Exception {
    for (int bit = from * 8; bit < to * 8; bit++) {
      String name = whole.getFileName() + "-" + file + "-" + bit;
      SlotFiles.copy(whole, fix.slot(name));
      byte[] bytes = Files.readAllBytes(whole.resolve(file));
      bytes[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(fix.slot(name).resolve(file), bytes);
      try (Slot slot = fix.open(name, SlotFixture.SEGMENT, Durability.FLUSH, DiskIo.PRODUCTION)) {
        List<byte[]> sent = unacknowledged(slot);
        assertTrue(sent.size() >= frames - 1 - acked, name);
        for (int i = 1; i <= frames - 1 - acked; i++) {
          assertArrayEquals(frame(frames - i), sent.get(sent.size() - i), name);
        }
      } catch (SfException e) {
        assertEquals(ErrorCode.SLOT_REFUSED, e.code(), name);
      }
    }
  }
}
