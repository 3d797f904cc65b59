package org.questdbsf.slot.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The only place that opens, maps, forces, renames, deletes or lists files, so that tests can fail
 * each call. An interrupt closes the file and fails the call, so slots use threads that are never
 * interrupted. New files get mode 0600, new directories 0700.
 *
 * <p>Each call that creates, writes or renames throws {@link DiskFullException} if space is
 * lacking. A force never does: after its failure the state of the unwritten pages is unknown.
 */
public interface DiskIo {
  /** The real disk. */
  DiskIo PRODUCTION = on(Platform.HOST);

  /** Ends the name of a file that {@link #replace} has not yet renamed. */
  String TEMPORARY_SUFFIX = ".tmp";

  /** Returns the real disk, used as the given system requires. */
  static DiskIo on(Platform platform) {
    return new FileDiskIo(platform);
  }

  /** The operating system. */
  default Platform platform() {
    return Platform.HOST;
  }

  /** A file open for reading. */
  interface Reader extends Closeable {
    long size() throws IOException;

    /** Reads at a position; −1 at the end of the file. */
    int read(ByteBuffer dst, long at) throws IOException;
  }

  /** A file mapped for reading and writing. */
  interface Region {
    ByteBuffer bytes();

    /** Forces the data and the metadata needed to read it back. */
    void force() throws IOException;

    /** Unmaps the file. Any later access to {@link #bytes} crashes the JVM. Idempotent. */
    void unmap();
  }

  /** A lock, held until closed. */
  interface Lock extends Closeable {}

  /** Lists the names in a directory, unordered. Throws instead of returning a partial list. */
  List<String> list(Path directory) throws IOException;

  boolean exists(Path path) throws IOException;

  boolean isDirectory(Path path) throws IOException;

  /** Creates a directory. Its parent must exist. */
  void createDirectory(Path directory) throws IOException;

  /** Reads up to {@code limit} bytes from the start of a file. Unaffected by interrupts. */
  byte[] readHead(Path file, int limit) throws IOException;

  /** Reads a file of at most {@code limit} bytes; a larger one is an error. */
  byte[] read(Path file, int limit) throws IOException;

  Reader open(Path file) throws IOException;

  /** Writes at a position, creating the file if needed. */
  void write(Path file, long at, byte[] bytes) throws IOException;

  /** Creates or truncates a file, then writes it. */
  void rewrite(Path file, byte[] bytes) throws IOException;

  /**
   * Creates a zero-filled file with all its blocks allocated.
   *
   * @throws DiskFullException if the disk is full; an incomplete file may be left
   */
  void create(Path file, long bytes) throws IOException;

  /**
   * Allocates disk blocks for the first {@code bytes} bytes of an existing file.
   *
   * @throws DiskFullException if the disk is full
   */
  void reserve(Path file, long bytes) throws IOException;

  Region map(Path file, int bytes) throws IOException;

  /** Forces a file's bytes. */
  void force(Path file) throws IOException;

  /** Forces a directory's entries. */
  void forceDirectory(Path directory) throws IOException;

  void rename(Path from, Path to) throws IOException;

  /**
   * Writes a file atomically. For durability, set {@code force} and then force the directory. A
   * full disk leaves the directory as it was.
   */
  static void replace(DiskIo io, Path file, byte[] bytes, boolean force) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + TEMPORARY_SUFFIX);
    try {
      io.rewrite(temporary, bytes);
      if (force) {
        io.force(temporary);
      }
      io.rename(temporary, file);
    } catch (DiskFullException e) {
      cleanUp(e, () -> io.delete(temporary));
      throw e;
    }
  }

  /** Runs a cleanup after a failure. An I/O error in the cleanup does not hide that failure. */
  static void cleanUp(Throwable failure, Closeable cleanup) {
    try {
      cleanup.close();
    } catch (IOException suppressed) {
      failure.addSuppressed(suppressed);
    }
  }

  /** Deletes a file if it exists. */
  void delete(Path file) throws IOException;

  /** Bytes that this process may still write to the file system of a directory. */
  long usableBytes(Path directory) throws IOException;

  /** Returns the type of a path's file system, as listed in the mount table. */
  String fileSystemType(Path path) throws IOException;

  /**
   * Takes the exclusive flock of a file, creating the file if needed. Returns null if the lock is
   * already held. On success, the path still refers to the locked file.
   */
  Lock lock(Path file) throws IOException;

  /** Returns an id that stays the same until the host reboots, or 0 if unknown. */
  long boot();

  /**
   * Throws the {@link InternalError} of a fault in this thread's last access to a mapping. Call it
   * after each access, or the JVM throws that error later, in unrelated code.
   */
  void fence();
}
