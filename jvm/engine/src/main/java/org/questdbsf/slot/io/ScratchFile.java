package org.questdbsf.slot.io;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file that no other process needs. It has no name where the system allows that, so even a killed
 * process leaves nothing. Unlike a channel, it survives an interrupt. Thread-safe.
 */
public final class ScratchFile implements AutoCloseable {
  private final Path path;
  private final RandomAccessFile file;
  private long end;

  /** Creates an empty file in a folder. */
  public ScratchFile(Path folder) throws IOException {
    path = Files.createTempFile(folder, "questdb-sf-", ".tmp");
    try {
      file = new RandomAccessFile(path.toFile(), "rw");
    } finally {
      delete();
    }
  }

  /** Returns the position of a new range. The range takes no space until it is written. */
  public synchronized long allocate(long bytes) {
    end += bytes;
    return end - bytes;
  }

  public synchronized void write(long position, byte[] bytes, int offset, int length)
      throws IOException {
    file.seek(position);
    file.write(bytes, offset, length);
  }

  public synchronized void read(long position, byte[] bytes, int offset, int length)
      throws IOException {
    file.seek(position);
    file.readFully(bytes, offset, length);
  }

  /** Frees the space. Later reads and writes fail. */
  @Override
  public synchronized void close() {
    try {
      file.close();
    } catch (IOException ignored) {
      // Nobody needs the bytes any more.
    }
    delete();
  }

  private void delete() {
    try {
      Files.deleteIfExists(path);
    } catch (IOException ignored) {
      // Windows deletes a file only after it is closed.
    }
  }
}
