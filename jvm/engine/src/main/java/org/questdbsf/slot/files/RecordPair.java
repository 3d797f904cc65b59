package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;

/**
 * The layout of the manifest and the watermark in format 2: two records in separate pages, written
 * in turn, so that a torn write leaves the previous one.
 *
 * <pre>
 *  0  u32  magic      4  u32  version, 1     8  i64  generation, above 0
 * 16  i64  first     24  i64  second        60  u32  CRC-32C of the preceding bytes
 * </pre>
 */
final class RecordPair {
  static final int FILE_BYTES = 8192;

  private static final int VERSION = 1;
  private static final int RECORD_BYTES = 64;
  private static final int CRC_OFFSET = 60;

  /** One of the two records. */
  record Entry(int magic, long generation, long first, long second) {
    int offset() {
      return (int) (generation & 1) * (FILE_BYTES / 2);
    }

    Entry next(long nextFirst, long nextSecond) {
      return new Entry(magic, generation + 1, nextFirst, nextSecond);
    }

    byte[] encode() {
      ByteBuffer bytes = ByteBuffer.allocate(RECORD_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      bytes.putInt(magic).putInt(VERSION).putLong(generation).putLong(first).putLong(second);
      return bytes.putInt(CRC_OFFSET, crc(bytes.array(), 0)).array();
    }
  }

  private RecordPair() {}

  /** Returns the valid record with the higher generation. */
  static Optional<Entry> newest(byte[] file, int magic, Predicate<Entry> valid) {
    Entry newest = null;
    ByteBuffer bytes = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = 0; file.length == FILE_BYTES && at < FILE_BYTES; at += FILE_BYTES / 2) {
      Entry found =
          new Entry(
              bytes.getInt(at),
              bytes.getLong(at + 8),
              bytes.getLong(at + 16),
              bytes.getLong(at + 24));
      boolean whole =
          found.magic == magic
              && bytes.getInt(at + 4) == VERSION
              && bytes.getInt(at + CRC_OFFSET) == crc(file, at);
      if (whole
          && found.generation >= (newest == null ? 1 : newest.generation)
          && valid.test(found)) {
        newest = found;
      }
    }
    return Optional.ofNullable(newest);
  }

  /**
   * Replaces a file atomically by one whose records both have these values. The caller forces the
   * directory. On a full disk, an existing file is overwritten instead.
   *
   * @return the newer record
   */
  static Entry create(Path file, Entry older, DiskIo io) throws IOException {
    Entry newer = older.next(older.first, older.second);
    ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
    bytes.put(older.offset(), older.encode()).put(newer.offset(), newer.encode());
    try {
      DiskIo.replace(io, file, bytes.array(), true);
      return newer;
    } catch (DiskFullException e) {
      byte[] existing = io.exists(file) ? io.readHead(file, FILE_BYTES + 1) : new byte[0];
      if (existing.length != FILE_BYTES) {
        throw e;
      }
      long last = newest(existing, older.magic, any -> true).map(Entry::generation).orElse(0L);
      return overwrite(file, older, last, io);
    }
  }

  /** Writes both records in turn, the one that counts last, so that one is always valid. */
  private static Entry overwrite(Path file, Entry values, long lastGeneration, DiskIo io)
      throws IOException {
    long generation = Math.max(lastGeneration + 1, values.generation);
    if (generation % 2 == lastGeneration % 2) {
      generation++;
    }
    Entry older = new Entry(values.magic, generation, values.first, values.second);
    Entry newer = older.next(values.first, values.second);
    for (Entry entry : List.of(older, newer)) {
      io.write(file, entry.offset(), entry.encode());
      io.force(file);
    }
    return newer;
  }

  private static int crc(byte[] bytes, int at) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, at, CRC_OFFSET);
    return (int) crc.getValue();
  }
}
