package org.questdbsf.slot.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotDirectory;

/** Runs the code for other systems on this one. */
class PlatformTest {
  private static final Platform MAC = Platform.named("Mac OS X");
  private static final OptionalLong SELF = OptionalLong.of(ProcessHandle.current().pid());

  private final SlotFixture fix = new SlotFixture();

  @AfterEach
  void cleanUp() {
    fix.close();
  }

  @Test
  void holdersAreFoundByDeviceAndInodeOrByTheirRecord() {
    String locks =
        "1: POSIX  ADVISORY  WRITE 10 08:01:77 0 EOF\n"
            + "2: FLOCK  ADVISORY  WRITE 11 08:01:78 0 EOF\n"
            + "2: -> FLOCK  ADVISORY  WRITE 12 08:01:79 0 EOF\n"
            + "3: FLOCK  ADVISORY  WRITE 13 00:2a:80 0 EOF\n"
            + "4: FLOCK  ADVISORY  WRITE 0 08:01:81 0 EOF\n";
    long dev = 0x801;
    OptionalLong none = OptionalLong.empty();
    assertFalse(LinuxPlatform.find(locks, dev, 77, none).held(), "fcntl locks exclude nobody");
    assertEquals(11, LinuxPlatform.find(locks, dev, 78, none).pid().getAsLong());
    assertFalse(LinuxPlatform.find(locks, dev, 79, none).held(), "only waits");
    assertFalse(LinuxPlatform.find(locks, dev, 80, none).held(), "another device");
    assertTrue(
        LinuxPlatform.find(locks, dev, 80, OptionalLong.of(13)).held(), "but its record fits");
    assertEquals(
        LockHolder.UNNAMED,
        LinuxPlatform.find(locks, dev, 81, none),
        "in a container we cannot see");
  }

  @Test
  void onMacOsASlotLooksHeldExactlyWhileItIsOpen() throws Exception {
    DiskIo io = DiskIo.on(MAC);
    try (Slot slot = fix.open("s", io)) {
      assertTrue(SlotDirectory.inspect(fix.sfDir, "s", io).locked());
      assertEquals(SELF, SlotDirectory.inspect(fix.sfDir, "s", io).holderPid());
    }
    assertFalse(SlotDirectory.inspect(fix.sfDir, "s", io).locked());
  }

  @Test
  void aRecordedPidCountsOnlyIfItsProcessRunsAndIsOlder() throws Exception {
    Path lock = fix.sfDir.resolve(".lock");
    assertEquals(LockHolder.NONE, MAC.holder(lock, OptionalLong.empty()));
    Files.createFile(lock);
    assertEquals(LockHolder.UNKNOWN, MAC.holder(lock, OptionalLong.empty()));
    Path record = Files.createFile(LockHolder.pidFile(lock));
    assertTrue(MAC.holder(lock, SELF).held());
    assertEquals(LockHolder.NONE, MAC.holder(lock, OptionalLong.of(Integer.MAX_VALUE)));
    Files.setLastModifiedTime(record, FileTime.fromMillis(0));
    assertEquals(LockHolder.UNKNOWN, MAC.holder(lock, SELF));
  }

  @Test
  void everyKindOfForceEndsInAFullSync() throws Exception {
    List<Path> synced = new ArrayList<>();
    DiskIo io =
        DiskIo.on(
            new Platform() {
              @Override
              public boolean supportsSlots() {
                return true;
              }

              @Override
              public void fullSync(Path path) throws IOException {
                MAC.fullSync(path);
                synced.add(path);
              }
            });
    Path file = fix.sfDir.resolve("file");
    io.create(file, 4096);
    io.force(file);
    io.forceDirectory(fix.sfDir);
    DiskIo.Region region = io.map(file, 4096);
    region.force();
    io.rename(file, fix.sfDir.resolve("renamed"));
    region.force();
    region.unmap();
    assertEquals(List.of(file, fix.sfDir, file, fix.sfDir), synced);
  }

  @Test
  void onWindowsSfDirIsRefusedBeforeAnythingIsCreated() {
    DiskIo io = DiskIo.on(Platform.named("Windows 11"));
    SfException e = assertThrows(SfException.class, () -> fix.open("s", io));
    assertEquals(ErrorCode.SLOT_FILESYSTEM, e.code());
    assertFalse(Files.exists(fix.slot("s")));
  }

  @Test
  void aRefusalToUnmapIsNoError() {
    ByteBuffer direct = ByteBuffer.allocateDirect(8);
    assertFalse(Unmapper.unmap(direct.slice()), "the JVM refuses a slice");
    assertTrue(Unmapper.unmap(direct));
  }
}
