package org.questdbsf.slot.io;

import com.sun.jna.LastErrorException;
import com.sun.jna.Native;
import com.sun.jna.Platform;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;

/**
 * The system calls that Java does not offer. Loads JNA when first used, which is when the first
 * slot is opened. Constants are those of Linux on x86-64 and aarch64, and of macOS.
 *
 * <p>{@code open} and {@code fcntl} are variadic, and must get only their fixed arguments. On
 * Apple's ARM a further argument belongs on the stack, but a mapped method passes it in a register.
 */
public final class LibC {
  private static final int O_RDONLY = 0;
  private static final int O_RDWR = 2;
  private static final int O_CLOEXEC = Platform.isMac() ? 0x1000000 : 0x80000;
  private static final int LOCK_EX = 2;
  private static final int LOCK_NB = 4;
  private static final int LOCK_UN = 8;
  private static final int ENOENT = 2;
  private static final int EINTR = 4;
  private static final int EWOULDBLOCK = Platform.isMac() ? 35 : 11;
  private static final int ENOSPC = 28;
  private static final int EDQUOT = Platform.isMac() ? 69 : 122;
  private static final int F_FULLFSYNC = 51; // macOS only

  /** EINVAL, ENOTTY and macOS's ENOTSUP: the file system lacks a command. */
  private static final Set<Integer> UNSUPPORTED = Set.of(22, 25, 45);

  static {
    Native.register(LibC.class, "c");
  }

  private LibC() {}

  private static native int open(byte[] path, int flags) throws LastErrorException;

  private static native int close(int fd) throws LastErrorException;

  private static native int flock(int fd, int operation) throws LastErrorException;

  private static native int fcntl(int fd, int command) throws LastErrorException;

  private static native int getpid();

  static native int geteuid();

  /** A separate class, because macOS lacks this function and JNA registration is all or nothing. */
  private static final class Linux {
    static {
      Native.register(Linux.class, "c");
    }

    static native int posix_fallocate(int fd, long offset, long bytes);
  }

  /**
   * Opens an existing file for reading and writing. Returns a descriptor that child processes do
   * not inherit, or −1 if the file does not exist.
   */
  static int openExisting(Path file) throws IOException {
    return openExisting(file, O_RDWR);
  }

  private static int openExisting(Path file, int mode) throws IOException {
    byte[] path = file.toString().getBytes(Charset.forName(System.getProperty("sun.jnu.encoding")));
    try {
      return open(Arrays.copyOf(path, path.length + 1), mode | O_CLOEXEC);
    } catch (LastErrorException e) {
      if (e.getErrorCode() == ENOENT) {
        return -1;
      }
      throw failure("open", file, e);
    }
  }

  /** Closes a descriptor from {@code openExisting}. */
  public static void closeDescriptor(int fd, Path file) throws IOException {
    try {
      close(fd);
    } catch (LastErrorException e) {
      throw failure("close", file, e);
    }
  }

  /** Takes an exclusive flock; false when another open file holds it. */
  static boolean tryFlock(int fd, Path file) throws IOException {
    while (true) {
      try {
        flock(fd, LOCK_EX | LOCK_NB);
        return true;
      } catch (LastErrorException e) {
        if (e.getErrorCode() == EWOULDBLOCK) {
          return false;
        }
        if (e.getErrorCode() != EINTR) {
          throw failure("flock", file, e);
        }
      }
    }
  }

  /**
   * Releases a flock and closes its descriptor. Closing is not enough: a child process holds a copy
   * of every descriptor between fork and exec.
   */
  static void unlockAndClose(int fd, Path file) throws IOException {
    try {
      flock(fd, LOCK_UN);
    } catch (LastErrorException e) {
      throw failure("flock", file, e);
    } finally {
      closeDescriptor(fd, file);
    }
  }

  /**
   * Allocates disk blocks. Linux only.
   *
   * @return false if the file system cannot preallocate
   * @throws DiskFullException if the disk is full
   */
  static boolean fallocate(Path file, long bytes) throws IOException {
    int fd = openExisting(file);
    if (fd < 0) {
      throw new NoSuchFileException(file.toString());
    }
    int error;
    try {
      do {
        error = Linux.posix_fallocate(fd, 0, bytes);
      } while (error == EINTR);
    } finally {
      closeDescriptor(fd, file);
    }
    if (error == ENOSPC || error == EDQUOT) {
      throw new DiskFullException(
          "no space for " + bytes + " bytes of " + file + " (errno " + error + ")", null);
    }
    return error == 0;
  }

  /** Forces a file or directory through the drive's cache, if its file system can. macOS only. */
  static void fullSync(Path path) throws IOException {
    int fd = openExisting(path, O_RDONLY);
    if (fd < 0) {
      throw new NoSuchFileException(path.toString());
    }
    try {
      fcntl(fd, F_FULLFSYNC);
    } catch (LastErrorException e) {
      if (!UNSUPPORTED.contains(e.getErrorCode())) {
        throw failure("F_FULLFSYNC", path, e);
      }
    } finally {
      closeDescriptor(fd, path);
    }
  }

  /** The cheapest system call; see {@link DiskIo#fence}. */
  static int fence() {
    return getpid();
  }

  private static IOException failure(String call, Path file, LastErrorException e) {
    return new IOException(call + " of " + file + " failed with errno " + e.getErrorCode(), e);
  }
}
