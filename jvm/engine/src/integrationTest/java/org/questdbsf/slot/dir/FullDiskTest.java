package org.questdbsf.slot.dir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.FaultyDiskIo;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.SegmentBudget;

/** Fills a real file system. Needs the right to mount one. */
@Timeout(300)
class FullDiskTest {
  private final SlotFixture fix = SlotFixture.inMemory();

  @AfterEach
  void cleanUp() {
    fix.close();
  }

  @Test
  void aDiskThatReallyFillsUpStopsNothingButTheProducer() throws Exception {
    Path mount = fix.sfDir.resolve("mount");
    Files.createDirectory(mount);
    Assumptions.assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", mount.toString()) == 0,
        "may not mount");
    try {
      RingSettings s = new RingSettings(200_000, Durability.FLUSH, 1000, 0, 2);
      SegmentBudget budget = new SegmentBudget(100 << 20);
      DiskIo unsuspecting =
          new FaultyDiskIo() {
            @Override
            public long usableBytes(Path directory) {
              return Long.MAX_VALUE; // so that only reserving blocks finds out
            }
          };
      try (Slot slot = Slot.open(mount, "s", s, budget.open(200_000), fix.keeper, unsuspecting)) {
        byte[] frame = new byte[60_000];
        SfException e =
            assertThrows(
                SfException.class,
                () -> {
                  while (true) {
                    try {
                      slot.ring().append(frame, 0, frame.length, 500, () -> "");
                    } catch (SfException refused) {
                      boolean keeperIsSlow =
                          refused.code() == ErrorCode.BACKPRESSURE_TIMEOUT
                              && !refused.detail().contains("disk is full");
                      if (!keeperIsSlow) {
                        throw refused;
                      }
                    }
                  }
                });
        assertEquals(ErrorCode.BACKPRESSURE_TIMEOUT, e.code());
        assertNames(e.getMessage(), "disk", "full");
        slot.ring().force();
        long published = slot.ring().publishedFsn();
        assertTrue(published > 5, "published " + published);
        for (long fsn = 0; fsn <= published; fsn++) {
          slot.ring().copyFrame(fsn, frame, 0);
        }
        slot.ring().acknowledge(published - 1);
        assertEquals(published + 1, slot.ring().append(frame, 0, frame.length, 30_000, () -> ""));
      }
    } finally {
      run("umount", mount.toString());
    }
  }

  @Test
  void eachCallThatNeedsABlockOrAnInodeTellsAFullDiskFromOtherErrors() throws Exception {
    Path mount = Files.createDirectory(fix.sfDir.resolve("mount"));
    Assumptions.assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=64k,nr_inodes=2", "tmpfs", mount.toString()) == 0,
        "may not mount");
    try {
      DiskIo io = DiskIo.PRODUCTION;
      Path only = mount.resolve("only");
      Path other = mount.resolve("other");
      assertThrows(DiskFullException.class, () -> io.rewrite(only, new byte[1 << 20]));
      assertThrows(DiskFullException.class, () -> io.write(only, 1 << 20, new byte[1]));
      assertThrows(DiskFullException.class, () -> io.rewrite(other, new byte[0]));
      assertThrows(DiskFullException.class, () -> io.create(other, 1));
      assertThrows(DiskFullException.class, () -> io.createDirectory(other));
      assertThrows(DiskFullException.class, () -> io.lock(other));
      assertThrows(FileAlreadyExistsException.class, () -> io.createDirectory(only));
      assertThrows(NoSuchFileException.class, () -> io.rename(other, only));
    } finally {
      run("umount", mount.toString());
    }
  }

  private static int run(String... command) throws Exception {
    try {
      Process p = new ProcessBuilder(command).redirectErrorStream(true).start();
      p.getInputStream().readAllBytes();
      return p.waitFor();
    } catch (IOException e) {
      return -1;
    }
  }
}
