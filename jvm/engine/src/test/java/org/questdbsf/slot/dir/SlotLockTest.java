package org.questdbsf.slot.dir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.jna.Function;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.FaultyDiskIo;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.io.LibC;
import org.questdbsf.slot.io.Platform;

class SlotLockTest {
  private final SlotFixture fix = new SlotFixture();

  @AfterEach
  void cleanUp() {
    fix.close();
  }

  /** As a child process has one until it runs its program. */
  @Test
  void aCopyOfTheDescriptorKeepsNoLock() throws Exception {
    Assumptions.assumeTrue(Files.exists(Path.of("/proc/self/fd")), "no /proc");
    Path file = Files.createFile(fix.sfDir.resolve("copied.lock"));
    DiskIo.Lock lock = DiskIo.PRODUCTION.lock(file);
    int copy = Function.getFunction("c", "dup").invokeInt(new Object[] {descriptorOf(file)});
    try {
      lock.close();
      DiskIo.Lock again = DiskIo.PRODUCTION.lock(file);
      assertNotNull(again);
      again.close();
    } finally {
      LibC.closeDescriptor(copy, file);
    }
  }

  @Test
  void aFullDiskOfAMacDoesNotFailTheRelease() throws Exception {
    FaultyDiskIo io =
        new FaultyDiskIo() {
          @Override
          public Platform platform() {
            return Platform.named("Mac OS X");
          }
        };
    io.copyOnWrite(true);
    Files.createDirectory(fix.slot("s"));
    try (SlotLock lock = SlotLock.acquire(fix.sfDir, "s", io)) {
      lock.writePid();
      io.refuseAllocations(1, 1);
    }
    assertEquals(1, io.allocations());
    SlotLock.acquire(fix.sfDir, "s", io).close();
  }

  private static int descriptorOf(Path file) throws IOException {
    try (DirectoryStream<Path> open = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : open) {
        if (Files.exists(descriptor) && Files.isSameFile(descriptor, file)) {
          return Integer.parseInt(descriptor.getFileName().toString());
        }
      }
    }
    throw new AssertionError(file + " is not open");
  }

  @Test
  void theFlockCommandIsExcludedOnBothFilesAndExcludesUs() throws Exception {
    Assumptions.assumeTrue(Files.isExecutable(Path.of("/usr/bin/flock")), "no flock command");
    Path inner = fix.slot("s").resolve(".lock");
    Path outer = fix.sfDir.resolve(".slot-locks/s.lock");
    try (Slot slot = fix.open("s", DiskIo.PRODUCTION)) {
      assertEquals(1, flock(inner));
      assertEquals(1, flock(outer));
    }
    for (Path file : List.of(inner, outer)) {
      Process other =
          new ProcessBuilder("flock", file.toString(), "-c", "echo locked; read line").start();
      try {
        assertEquals("locked", other.inputReader().readLine());
        SfException e = assertThrows(SfException.class, () -> fix.open("s", DiskIo.PRODUCTION));
        assertEquals(ErrorCode.SLOT_LOCKED, e.code());
        assertTrue(SlotDirectory.inspect(fix.sfDir, "s", DiskIo.PRODUCTION).locked());
      } finally {
        other.outputWriter().close();
        assertTrue(other.waitFor(20, TimeUnit.SECONDS));
      }
    }
    assertFalse(SlotDirectory.inspect(fix.sfDir, "s", DiskIo.PRODUCTION).locked());
    fix.open("s", DiskIo.PRODUCTION).close();
  }

  private static int flock(Path file) throws Exception {
    return new ProcessBuilder("flock", "-n", file.toString(), "true").start().waitFor();
  }

  @Test
  void aLockFileThatWasReplacedIsNotTakenForTheOldOne() throws Exception {
    Path file = fix.sfDir.resolve("lock");
    try (DiskIo.Lock old = DiskIo.PRODUCTION.lock(file)) {
      Files.delete(file);
      try (DiskIo.Lock fresh = DiskIo.PRODUCTION.lock(file)) {
        assertEquals(null, DiskIo.PRODUCTION.lock(file));
        assertFalse(fresh == old);
      }
    }
  }

  @Test
  void inspectingNeverTakesTheLock() throws Exception {
    fix.open("s", DiskIo.PRODUCTION).close();
    FaultyDiskIo io = new FaultyDiskIo();
    SlotDirectory.list(fix.sfDir, io);
    SlotDirectory.firstFreeName(fix.sfDir, "s", 0, io);
    assertTrue(io.log().stream().noneMatch(c -> c.startsWith("lock ")), io.log()::toString);
  }

  @Test
  void aProbeOfTheLockIsWaitedOut() throws Exception {
    Path inner = Files.createDirectories(fix.slot("s")).resolve(".lock");
    DiskIo.Lock probe = DiskIo.PRODUCTION.lock(inner);
    DiskIo io =
        new FaultyDiskIo() {
          @Override
          public Lock lock(Path file) throws IOException {
            Lock lock = super.lock(file);
            if (lock == null) {
              probe.close();
            }
            return lock;
          }
        };
    try (SlotLock lock = SlotLock.acquire(fix.sfDir, "s", io)) {
      assertEquals(null, DiskIo.PRODUCTION.lock(inner));
    }
  }

  @Test
  void aSlotOfTheNodeClientIsLeftAlone() throws Exception {
    Files.createDirectories(fix.slot("s").resolve(".lock.owner"));
    SfException e = assertThrows(SfException.class, () -> fix.open("s", DiskIo.PRODUCTION));
    assertEquals(ErrorCode.SLOT_LOCKED, e.code());
    assertTrue(SlotDirectory.inspect(fix.sfDir, "s", DiskIo.PRODUCTION).locked());
    assertEquals(List.of(".lock.owner"), DiskIo.PRODUCTION.list(fix.slot("s")));
  }

  /** The loser of the lock gets an error, whatever the owner writes or deletes meanwhile. */
  @Test
  void theLoserOfARaceGetsSlotLocked() throws Exception {
    Files.createDirectories(fix.slot("s"));
    CyclicBarrier start = new CyclicBarrier(2);
    Callable<Integer> work =
        () -> {
          int taken = 0;
          for (int round = 0; round < 2_000; round++) {
            start.await(20, TimeUnit.SECONDS);
            try (SlotLock lock = SlotLock.acquire(fix.sfDir, "s", DiskIo.PRODUCTION)) {
              taken++;
              if (round % 2 == 0) {
                lock.writePid();
              }
            } catch (SfException e) {
              assertEquals(ErrorCode.SLOT_LOCKED, e.code());
            }
          }
          return taken;
        };
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try {
      int taken = 0;
      for (Future<Integer> each : List.of(threads.submit(work), threads.submit(work))) {
        taken += each.get();
      }
      assertTrue(taken >= 2_000, "each round has a winner: " + taken);
    } finally {
      threads.shutdownNow();
    }
  }
}
