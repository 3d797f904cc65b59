package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;

/**
 * A small file that records a slot's progress. Each write is one call within one sector. Not
 * thread-safe: the keeper is the only writer.
 */
final class MarkFile {
  private final Path directory;
  private final Path file;
  private final DiskIo io;
  private byte[] content; // null if unknown
  private boolean exists;
  private boolean contentForced;
  private boolean nameForced;

  MarkFile(Path directory, String name, DiskIo io) {
    this.directory = directory;
    this.file = directory.resolve(name);
    this.io = io;
  }

  /**
   * Sets the file's contents and optionally forces the file and its directory entry. Skips
   * redundant writes and forces. Exception messages start with the file name.
   */
  void write(byte[] bytes, boolean force) throws IOException {
    try {
      if (!Arrays.equals(bytes, content)) {
        put(bytes);
      }
      if (force) {
        force();
      }
    } catch (IOException e) {
      throw DiskFullException.naming(file.getFileName().toString(), e);
    }
  }

  private void put(byte[] bytes) throws IOException {
    content = null;
    contentForced = false;
    // In place if possible: a crash after a truncation would leave an empty file.
    if (exists || (io.exists(file) && io.readHead(file, bytes.length + 1).length == bytes.length)) {
      io.write(file, 0, bytes);
    } else {
      DiskIo.replace(io, file, bytes, false); // recovery takes even an empty file as evidence
    }
    exists = true;
    content = bytes;
  }

  private void force() throws IOException {
    if (!contentForced) {
      io.force(file);
      contentForced = true;
    }
    if (!nameForced) {
      io.forceDirectory(directory);
      nameForced = true;
    }
  }
}
