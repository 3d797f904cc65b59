package org.questdbsf.slot.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * What differs between operating systems. Any answer may be "unknown", which is the default.
 * Choosing a platform touches no file and loads no native code.
 */
public interface Platform {
  /** The system that this process runs on. */
  Platform HOST = named(System.getProperty("os.name"));

  /** Returns the platform for a value of {@code os.name}. */
  static Platform named(String osName) {
    String name = osName.toLowerCase(Locale.ROOT);
    if (name.startsWith("linux")) {
      return new LinuxPlatform();
    }
    if (name.startsWith("mac")) {
      return new MacPlatform();
    }
    return () -> !name.startsWith("windows");
  }

  /** Whether slots on disk work here. They need flock(2) and POSIX file modes. */
  boolean supportsSlots();

  /** Whether {@link #holder} asks the kernel. If not, a holder must clear its pid file. */
  default boolean listsLocks() {
    return false;
  }

  /**
   * Finds who holds a file's flock. Never tries the lock: holding it even briefly could turn away a
   * process that needs it.
   *
   * @param recordedPid the content of the lock's pid file
   */
  default LockHolder holder(Path lockFile, OptionalLong recordedPid) throws IOException {
    return LockHolder.byRecord(lockFile, recordedPid);
  }

  /** An id that stays the same until the host reboots. */
  default OptionalLong bootId() {
    return OptionalLong.empty();
  }

  /** The user id of this process. */
  default OptionalInt user() {
    return OptionalInt.empty();
  }

  /** Follows a sync of a file or directory: empties the drive's cache, if the sync does not. */
  default void fullSync(Path path) throws IOException {}

  /**
   * Allocates the disk blocks of an existing file.
   *
   * @return false if the system or the file system cannot
   * @throws DiskFullException if the disk is full
   */
  default boolean preallocate(Path file, long bytes) throws IOException {
    return false;
  }
}
