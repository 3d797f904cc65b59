package org.questdbsf.slot.files;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.questdbsf.fixture.SlotFiles;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.SegmentRing;

/** Makes slots whose frames can be told apart, for tests that damage them. */
abstract class WithFilledSlots {
  static final int FRAMES = 9;
  static final int FRAME_BYTES = 1340; // three in a segment
  final SlotFixture fix = SlotFixture.inMemory();

  @AfterEach
  void cleanUp() {
    fix.close();
  }

  /** A slot with three frames in each of up to three segments. */
  Path make(String name, int frames, long acked) throws Exception {
    try (Slot slot = fix.open(name, SlotFixture.SEGMENT, Durability.FLUSH, DiskIo.PRODUCTION)) {
      for (int i = 0; i < frames; i++) {
        byte[] f = frame(i);
        slot.ring().append(f, 0, f.length, -1, () -> "");
      }
      slot.ring().force();
      if (acked >= 0) {
        slot.ring().acknowledge(acked);
      }
    }
    return fix.slot(name);
  }

  static byte[] frame(int n) {
    byte[] frame = SlotFiles.frames(1)[0];
    byte[] bytes = java.util.Arrays.copyOf(frame, FRAME_BYTES);
    bytes[FRAME_BYTES - 1] = (byte) n;
    return bytes;
  }

  static List<Path> segments(Path slot) throws Exception {
    try (var files = Files.list(slot)) {
      return files.filter(p -> p.toString().endsWith(".sfa")).sorted().toList();
    }
  }

  static List<byte[]> unacknowledged(Slot slot) {
    List<byte[]> frames = new ArrayList<>();
    SegmentRing ring = slot.ring();
    for (long fsn = ring.ackedFsn() + 1; fsn <= ring.publishedFsn(); fsn++) {
      byte[] dst = new byte[ring.frameLength(fsn)];
      ring.copyFrame(fsn, dst, 0);
      frames.add(dst);
    }
    return frames;
  }
}
