package org.questdbsf.slot.dir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.ChildJvm;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;

/** Tests what needs a process of its own: a kill, a faulted map, a missing library. */
@Timeout(300)
class SlotInAnotherJvmTest {
  private final SlotFixture fix = SlotFixture.inMemory();

  @AfterEach
  void cleanUp() {
    fix.close();
  }

  /** Holds a slot with one frame until it is killed. */
  static final class Holder {
    public static void main(String[] args) throws Exception {
      RingSettings s = new RingSettings(4096, Durability.MEMORY, 1000, 0, 2);
      Slot slot =
          Slot.open(
              Path.of(args[0]),
              "s",
              s,
              new SegmentBudget(8192).open(4096),
              SegmentKeeper.of(EngineContext.shared()),
              DiskIo.PRODUCTION);
      slot.ring().append(new byte[] {42}, 0, 1, -1, () -> "");
      System.out.println("held");
      Thread.sleep(60_000);
    }
  }

  @Test
  void anotherJvmIsExcludedUntilItDiesAndItsFramesAreThere() throws Exception {
    try (ChildJvm child = new ChildJvm(Holder.class, null, fix.sfDir.toString())) {
      child.await("held");
      SfException e = assertThrows(SfException.class, () -> fix.open("s", DiskIo.PRODUCTION));
      assertEquals(ErrorCode.SLOT_LOCKED, e.code());
      assertTrue(e.getMessage().contains("holder=" + child.process.pid()), e::getMessage);
      SlotInfo info = SlotDirectory.inspect(fix.sfDir, "s", DiskIo.PRODUCTION);
      assertTrue(info.locked());
      assertEquals(child.process.pid(), info.holderPid().getAsLong());
      child.process.destroyForcibly().waitFor(); // SIGKILL
    }
    try (Slot slot = fix.open("s", DiskIo.PRODUCTION)) {
      assertEquals(0, slot.ring().publishedFsn());
      byte[] f = new byte[1];
      slot.ring().copyFrame(0, f, 0);
      assertEquals(42, f[0]);
    }
  }

  /** Truncates the segment under its map and goes on. */
  static final class Truncated {
    public static void main(String[] args) throws Exception {
      RingSettings s = new RingSettings(1 << 20, Durability.FLUSH, 1000, 0, 2);
      Slot slot =
          Slot.open(
              Path.of(args[0]),
              "s",
              s,
              new SegmentBudget(8 << 20).open(1 << 20),
              SegmentKeeper.of(EngineContext.shared()),
              DiskIo.PRODUCTION);
      byte[] frame = new byte[9000];
      for (int i = 0; i < 20; i++) {
        slot.ring().append(frame, 0, frame.length, -1, () -> "");
      }
      slot.ring().force();
      try (FileChannel c =
          FileChannel.open(
              slot.directory().resolve(SegmentFormat.fileName(0)), StandardOpenOption.WRITE)) {
        c.truncate(8192);
      }
      int writes = 0;
      try {
        for (; writes < 100; writes++) {
          slot.ring().append(frame, 0, frame.length, -1, () -> "");
        }
        slot.ring().force();
        System.out.println("result: nothing noticed");
      } catch (SfException e) {
        System.out.println("writing: " + writes + " " + e.getMessage());
      }
      try {
        for (long fsn = 0; fsn <= slot.ring().publishedFsn(); fsn++) {
          slot.ring().frameLength(fsn);
          slot.ring().copyFrame(fsn, frame, 0);
        }
        System.out.println("result: lost frames were read");
      } catch (SfException e) {
        System.out.println("reading: " + e.getMessage());
      }
      try {
        slot.close();
      } catch (SfException e) {
        System.out.println("closing: " + e.getMessage());
      }
      System.out.println("result: alive");
    }
  }

  @Test
  void aSegmentTruncatedUnderItsMapEndsInOurErrorAndTheJvmLives() throws Exception {
    try (ChildJvm child = new ChildJvm(Truncated.class, null, fix.sfDir.toString())) {
      String writing = child.await("writing: ");
      assertTrue(writing.contains("DISK_FAILED") && writing.contains("faulted"), writing);
      assertEquals("0", writing.split(" ")[1], "no lost frame is published: " + writing);
      String reading = child.await("reading: ");
      assertTrue(reading.contains("DISK_FAILED") && reading.contains("sf-0000"), reading);
      assertEquals("result: alive", child.await("result: "));
      assertTrue(child.process.waitFor(20, TimeUnit.SECONDS));
      assertEquals(0, child.process.exitValue());
    }
  }

  /** A ring in memory, where there is no JNA. */
  static final class WithoutJna {
    public static void main(String[] args) throws Exception {
      RingSettings s = new RingSettings(4096, Durability.MEMORY, 1000, 0, 2);
      SegmentBudget budget = new SegmentBudget(1 << 20);
      try (SegmentRing ring =
          SegmentRing.memory(s, budget.open(4096), SegmentKeeper.of(EngineContext.shared()))) {
        for (int i = 0; i < 100; i++) {
          ring.append(new byte[1000], 0, 1000, -1, () -> "");
          ring.acknowledge(i);
        }
        ring.force();
      }
      SlotDirectory.list(Path.of(args[0]), DiskIo.PRODUCTION);
      try {
        Slot.open(
            Path.of(args[0]),
            "s",
            s,
            budget.open(4096),
            SegmentKeeper.of(EngineContext.shared()),
            DiskIo.PRODUCTION);
      } catch (SfException e) {
        System.out.println("slot: " + e.getMessage());
      }
    }
  }

  @Test
  void onlySlotsNeedJna() throws Exception {
    try (ChildJvm child = new ChildJvm(WithoutJna.class, "jna", fix.sfDir.toString())) {
      String slot = child.await("slot: ");
      assertTrue(slot.contains("SLOT_FILESYSTEM") && slot.contains("JNA"), slot);
    }
  }
}
