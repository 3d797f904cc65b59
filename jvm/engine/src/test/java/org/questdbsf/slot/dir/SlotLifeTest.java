package org.questdbsf.slot.dir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.FaultyDiskIo;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.SegmentBudget;

class SlotLifeTest {
  private final SlotFixture fix = SlotFixture.inMemory();

  @AfterEach
  void cleanUp() {
    fix.close();
  }

  private static void append(Slot slot, int length) throws InterruptedException {
    slot.ring().append(new byte[length], 0, length, 20_000, () -> "");
  }

  @Test
  void anOutageIsNotedUntilItIsOverOrSomebodyElseHasTheSlot() throws Exception {
    Path note = fix.slot("s").resolve(".outage");
    try (Slot slot = fix.open("s", DiskIo.PRODUCTION)) {
      append(slot, 3000);
      slot.noteOutage(Map.of("cause", "one\ntwo"));
      assertTrueEventually(() -> Files.exists(note), "noted");
      assertEquals("cause=one\\ntwo\n", Files.readString(note));
      assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(note)));
      slot.noteOutage(Map.of());
      assertTrueEventually(() -> !Files.exists(note), "over");
      slot.noteOutage(Map.of("cause", "three"));
      assertTrueEventually(() -> Files.exists(note), "noted again");
    }
    assertTrue(Files.exists(note), "why the owner before could not send");
    fix.open("s", DiskIo.PRODUCTION).close();
    assertFalse(Files.exists(note));
  }

  @Test
  void onlyASlotWithoutOwnerAndContentIsRemoved() throws Exception {
    fix.open("empty", DiskIo.PRODUCTION).close();
    fix.open("marked", DiskIo.PRODUCTION).close();
    Files.writeString(fix.slot("marked").resolve(".failed"), "");
    try (Slot full = fix.open("full", DiskIo.PRODUCTION)) {
      append(full, 3000);
    }
    try (Slot held =
        Slot.openReadOnly(
            fix.sfDir,
            "held",
            SlotFixture.settings(SlotFixture.SEGMENT, Durability.MEMORY),
            fix.budget.open(SlotFixture.SEGMENT),
            fix.keeper,
            DiskIo.PRODUCTION)) {
      for (String name : List.of("empty", "marked", "full", held.name(), "missing")) {
        SlotDirectory.removeIfEmpty(fix.sfDir, name, DiskIo.PRODUCTION);
      }
      assertEquals(
          List.of("full", "held", "marked"),
          SlotDirectory.list(fix.sfDir, DiskIo.PRODUCTION).stream().map(SlotInfo::name).toList());
    }
    assertFalse(fix.files(".slot-locks").stream().anyMatch(name -> name.startsWith("empty")));
  }

  @Test
  void aSlotOpensAlthoughItIsRemovedJustBeforeItIsLocked() throws Exception {
    fix.open("s", DiskIo.PRODUCTION).close();
    DiskIo racing =
        new FaultyDiskIo() {
          private boolean raced;

          @Override
          public Lock lock(Path file) throws IOException {
            if (!raced) {
              raced = true;
              SlotDirectory.removeIfEmpty(fix.sfDir, "s", DiskIo.PRODUCTION);
              assertFalse(Files.exists(fix.slot("s")));
            }
            return super.lock(file);
          }
        };
    try (Slot slot = fix.open("s", racing)) {
      append(slot, 3000);
      assertTrue(slot.info().locked());
    }
  }

  @Test
  void anInterruptedForceAndAppendLeaveTheRingUsable() throws Exception {
    fix.budget = new SegmentBudget(2 * SlotFixture.SEGMENT);
    try (Slot slot = fix.open("s", DiskIo.PRODUCTION)) {
      append(slot, 3000);
      append(slot, 3000);
      Thread.currentThread().interrupt();
      assertThrows(InterruptedException.class, () -> append(slot, 3000));
      Thread.currentThread().interrupt();
      try {
        slot.ring().force();
        assertTrue(Thread.interrupted(), "forced before it had to wait");
      } catch (InterruptedException e) {
        assertFalse(Thread.currentThread().isInterrupted());
      }
      slot.ring().acknowledge(0);
      append(slot, 3000);
      slot.ring().force();
      assertEquals(2, slot.ring().publishedFsn());
      assertTrue(slot.ring().failure().isEmpty());
    }
  }

  @Test
  void anInterruptedOpenGivesTheLockAndTheBudgetBack() throws Exception {
    CountDownLatch inLock = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    DiskIo slow =
        new FaultyDiskIo() {
          @Override
          public Lock lock(Path file) throws IOException {
            inLock.countDown();
            try {
              goOn.await();
            } catch (InterruptedException e) {
              throw new IOException(e);
            }
            return super.lock(file);
          }
        };
    AtomicReference<Throwable> seen = new AtomicReference<>();
    Thread caller =
        new Thread(() -> {
          try {
            fix.open("s", slow);
          } catch (Throwable e) {
            seen.set(e);
          }
        });
    caller.start();
    inLock.await();
    caller.interrupt();
    caller.join();
    assertEquals(InterruptedException.class, seen.get().getClass());
    goOn.countDown();
    while (true) { // ended by the time-out of the test
      try {
        fix.open("s", DiskIo.PRODUCTION).close();
        break;
      } catch (SfException e) {
        assertEquals(ErrorCode.SLOT_LOCKED, e.code());
        Thread.sleep(2);
      }
    }
    while (fix.budget.usedBytes() != 0) {
      Thread.sleep(2);
    }
  }

  @Test
  void closingIsNotEndedByAnInterrupt() throws Exception {
    Slot slot = fix.open("s", DiskIo.PRODUCTION);
    append(slot, 10);
    Thread.currentThread().interrupt();
    slot.close();
    assertTrue(Thread.interrupted());
    assertFalse(SlotDirectory.inspect(fix.sfDir, "s", DiskIo.PRODUCTION).locked());
    assertEquals(
        ErrorCode.SENDER_CLOSED, assertThrows(SfException.class, () -> append(slot, 1)).code());
    assertEquals(
        ErrorCode.SENDER_CLOSED,
        assertThrows(SfException.class, () -> slot.ring().frameLength(0)).code());
    slot.close();
  }

  @Test
  void networkFileSystemsAreRefusedByName() {
    for (String type : new String[] {"nfs4", "cifs", "fuse.sshfs"}) {
      DiskIo io =
          new FaultyDiskIo() {
            @Override
            public String fileSystemType(Path path) {
              return type;
            }
          };
      SfException e = assertThrows(SfException.class, () -> fix.open("s", io));
      assertEquals(ErrorCode.SLOT_FILESYSTEM, e.code());
      assertTrue(e.getMessage().contains(type), e::getMessage);
      assertFalse(Files.exists(fix.slot("s")));
    }
  }

  @Test
  void aDirectoryThatCannotBeIsNamed() throws Exception {
    Path file = Files.createFile(fix.sfDir.resolve("file"));
    for (Path dir : List.of(file, file.resolve("below"), Path.of("/proc/slots"))) {
      SfException e =
          assertThrows(
              SfException.class,
              () ->
                  SlotDirectory.prepare(dir, DiskIo.PRODUCTION, EngineContext.shared().warnOnce()));
      assertEquals(ErrorCode.DISK_FAILED, e.code());
      assertTrue(e.getMessage().contains("sf_dir=" + dir + " cannot be used"), e::getMessage);
    }
  }

  @Test
  void namesThatAreNoDirectoryNamesAreRefused() {
    for (String name : new String[] {"", "..", ".x", "a/b", "a\0b", "ä", "a".repeat(201)}) {
      SfException e = assertThrows(SfException.class, () -> fix.open(name, DiskIo.PRODUCTION));
      assertEquals(ErrorCode.CONFIG_INVALID_VALUE, e.code(), name);
    }
    assertEquals(0, fix.budget.usedBytes());
  }

  @Test
  void theFreeNameIsTheLowestThatHoldsNothing() throws Exception {
    fix.open("l-0", DiskIo.PRODUCTION).close(); // drained
    try (Slot slot = fix.open("l-1", DiskIo.PRODUCTION)) {
      append(slot, 1);
    }
    try (Slot slot = fix.open("l-2", DiskIo.PRODUCTION)) {
      slot.writeFailed("poison");
    }
    assertEquals("l-0", SlotDirectory.firstFreeName(fix.sfDir, "l", 0, DiskIo.PRODUCTION));
    try (Slot slot = fix.open("l-0", DiskIo.PRODUCTION)) {
      assertEquals("l-3", SlotDirectory.firstFreeName(fix.sfDir, "l", 0, DiskIo.PRODUCTION));
    }
    Thread.currentThread().interrupt();
    assertEquals("l-0", SlotDirectory.firstFreeName(fix.sfDir, "l", 0, DiskIo.PRODUCTION));
    assertEquals(3, SlotDirectory.list(fix.sfDir, DiskIo.PRODUCTION).size());
    assertTrue(Thread.interrupted(), "looking is not disturbed by an interrupt");
    SlotInfo failed = SlotDirectory.inspect(fix.sfDir, "l-2", DiskIo.PRODUCTION);
    assertTrue(failed.failed());
    assertFalse(failed.hasSegments());
  }
}
