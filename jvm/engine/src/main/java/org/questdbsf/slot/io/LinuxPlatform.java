package org.questdbsf.slot.io;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/** Linux. Its answers come from /proc, and are unknown if that is not mounted. */
final class LinuxPlatform implements Platform {
  private static final Path PROC_LOCKS = Path.of("/proc/locks");

  /** Read when first needed. */
  private static final class Constants {
    static final OptionalInt USER = readUser();
    static final OptionalLong BOOT_ID = readBootId();
  }

  @Override
  public boolean supportsSlots() {
    return true;
  }

  @Override
  public OptionalInt user() {
    return Constants.USER;
  }

  private static OptionalInt readUser() {
    try {
      return OptionalInt.of((Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
    } catch (IOException e) {
      return OptionalInt.empty();
    }
  }

  @Override
  public OptionalLong bootId() {
    return Constants.BOOT_ID;
  }

  private static OptionalLong readBootId() {
    try {
      String id = read(Path.of("/proc/sys/kernel/random/boot_id")).strip();
      CRC32C crc = new CRC32C();
      crc.update(id.getBytes(StandardCharsets.US_ASCII));
      return OptionalLong.of(crc.getValue());
    } catch (IOException e) {
      return OptionalLong.empty();
    }
  }

  private static String read(Path file) throws IOException {
    try (InputStream in = new FileInputStream(file.toFile())) { // not closed by an interrupt
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
    }
  }

  @Override
  public boolean preallocate(Path file, long bytes) throws IOException {
    return LibC.fallocate(file, bytes);
  }

  @Override
  public boolean listsLocks() {
    return Files.exists(PROC_LOCKS);
  }

  /**
   * The recorded pid identifies the holder on file systems whose device number differs between
   * stat(2) and /proc/locks (btrfs, overlay).
   */
  @Override
  public LockHolder holder(Path lockFile, OptionalLong recordedPid) throws IOException {
    if (!listsLocks()) {
      return LockHolder.byRecord(lockFile, recordedPid);
    }
    Map<String, Object> file;
    try {
      file = Files.readAttributes(lockFile, "unix:dev,ino");
    } catch (NoSuchFileException e) {
      return LockHolder.NONE;
    }
    long dev = ((Number) file.get("dev")).longValue();
    return find(read(PROC_LOCKS), dev, ((Number) file.get("ino")).longValue(), recordedPid);
  }

  /**
   * Parses lines of the form {@code 1: FLOCK ADVISORY WRITE <pid> <major>:<minor>:<inode> 0 EOF}.
   */
  static LockHolder find(String locks, long dev, long inode, OptionalLong recordedPid) {
    for (String line : locks.split("\n")) {
      String[] fields = line.trim().split("\\s+");
      if (fields.length < 6 || !fields[1].equals("FLOCK") || !fields[3].equals("WRITE")) {
        continue; // also skips waiters, whose second field is an arrow
      }
      String[] id = fields[5].split(":");
      if (id.length != 3 || Long.parseLong(id[2]) != inode) {
        continue;
      }
      long pid = Long.parseLong(fields[4]);
      boolean sameDevice =
          Long.parseLong(id[0], 16) == major(dev) && Long.parseLong(id[1], 16) == minor(dev);
      if (sameDevice || (recordedPid.isPresent() && recordedPid.getAsLong() == pid)) {
        return pid > 0 ? LockHolder.process(pid) : LockHolder.UNNAMED; // in another container
      }
    }
    return LockHolder.NONE;
  }

  private static long major(long dev) {
    return (dev >>> 8 & 0xfff) | (dev >>> 32 & ~0xfffL);
  }

  private static long minor(long dev) {
    return (dev & 0xff) | (dev >>> 12 & ~0xffL);
  }
}
