package org.questdbsf.slot.recovery;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.SegmentFormat;

/**
 * Scans one segment file without changing it. Uses ordinary reads, because a mapping of a truncated
 * or sparse file can fault, while a read only returns an error. Validates every length before use.
 */
public final class SegmentScanner {
  private static final int WINDOW_BYTES = 1 << 18;

  /** Limits the search for a valid frame after a bad one, as a multiple of the remaining bytes. */
  private static final int SEARCH_FACTOR = 8;

  /** No real slot reaches this FSN. Counting up from a higher one could overflow. */
  private static final long MAX_BASE_FSN = 1L << 62;

  /** The classification of a file. */
  enum Kind {
    /** A spare: no frames, and only zeros after the optional header. */
    EMPTY,
    /** A header and valid frames, possibly followed by torn bytes. */
    FRAMES,
    /** A newer version or flag: a newer program must read it. */
    NEWER,
    /** Damage in the header, or in the middle of the frames. */
    DAMAGED
  }

  /**
   * The contents of a segment file.
   *
   * @param flagged whether the header requires a manifest
   * @param baseFsn −1 if there is no valid header
   * @param validEnd offset just after the last valid frame
   * @param tornBytes bytes from there to the end of the file if any is non-zero, otherwise 0
   * @param problem a human-readable clause for NEWER and DAMAGED, otherwise null
   */
  public record Scan(
      Kind kind,
      boolean flagged,
      long fileBytes,
      long baseFsn,
      long frames,
      long validEnd,
      long tornBytes,
      String problem) {

    /** FSN of the last frame; base − 1 when there is none. */
    public long lastFsn() {
      return baseFsn + frames - 1;
    }
  }

  /** Sees each valid frame. */
  @FunctionalInterface
  public interface Frames {
    /** Gets the frame's bytes, or the first 256 KiB of a longer one. They are not to be kept. */
    void frame(long fsn, byte[] bytes, int offset, int length);
  }

  private final Frames visitor; // may be null
  private final DiskIo.Reader reader;
  private final long size;
  private final byte[] window = new byte[WINDOW_BYTES];
  private final ByteBuffer view = ByteBuffer.wrap(window).order(ByteOrder.LITTLE_ENDIAN);
  private final CRC32C crc = new CRC32C();
  private long windowStart;
  private int windowLength;

  private SegmentScanner(DiskIo.Reader reader, Frames visitor) throws IOException {
    this.visitor = visitor;
    this.reader = reader;
    this.size = reader.size();
  }

  /**
   * Scans a file.
   *
   * @throws IOException if the file cannot be read; this does not imply damage
   */
  public static Scan scan(Path file, DiskIo io) throws IOException {
    return scan(file, io, null);
  }

  /** As {@link #scan(Path, DiskIo)}, and shows the frames to a visitor. */
  public static Scan scan(Path file, DiskIo io, Frames visitor) throws IOException {
    try (DiskIo.Reader reader = io.open(file)) {
      return new SegmentScanner(reader, visitor).scan();
    }
  }

  private Scan scan() throws IOException {
    if (size > Integer.MAX_VALUE) { // check first: a sparse file may span terabytes
      return headerFailure(Kind.DAMAGED, "is too large for a segment (" + size + " bytes)");
    }
    if (firstNonZero(0) < 0) {
      return new Scan(
          Kind.EMPTY, false, size, -1, 0, Math.min(size, SegmentFormat.HEADER_BYTES), 0, null);
    }
    if (size < SegmentFormat.HEADER_BYTES) {
      return headerFailure(Kind.DAMAGED, "is shorter than a header");
    }
    int at = load(0, SegmentFormat.HEADER_BYTES);
    int magic = view.getInt(at);
    int version = window[at + SegmentFormat.VERSION_OFFSET] & 0xff;
    int flags = window[at + SegmentFormat.FLAGS_OFFSET] & 0xff;
    int reserved = view.getShort(at + SegmentFormat.RESERVED_OFFSET) & 0xffff;
    final long baseFsn = view.getLong(at + SegmentFormat.BASE_FSN_OFFSET);
    if (magic != SegmentFormat.MAGIC) {
      return headerFailure(Kind.DAMAGED, "has no segment header (magic 0x%08x)".formatted(magic));
    }
    if (version > SegmentFormat.VERSION) {
      return headerFailure(Kind.NEWER, "has version " + version);
    }
    if (version == 0) {
      return headerFailure(Kind.DAMAGED, "has version 0");
    }
    if ((flags & ~SegmentFormat.FLAG_MANIFEST) != 0) {
      return headerFailure(Kind.NEWER, "has flags 0x%02x".formatted(flags));
    }
    if (reserved != 0) {
      return headerFailure(
          Kind.DAMAGED, "has 0x%04x in a reserved header field".formatted(reserved));
    }
    if (baseFsn < 0 || baseFsn > MAX_BASE_FSN) {
      return headerFailure(Kind.DAMAGED, "has invalid base FSN " + baseFsn);
    }
    return frames(baseFsn, flags != 0);
  }

  private Scan headerFailure(Kind kind, String problem) {
    return new Scan(kind, false, size, -1, 0, 0, size, problem);
  }

  private Scan frames(long baseFsn, boolean flagged) throws IOException {
    long at = SegmentFormat.HEADER_BYTES;
    long frames = 0;
    long length;
    while ((length = validFrame(at)) > 0) {
      if (visitor != null) {
        int shown = (int) Math.min(length, WINDOW_BYTES);
        int begin = load(at + SegmentFormat.FRAME_HEADER_BYTES, shown);
        visitor.frame(baseFsn + frames, window, begin, shown);
      }
      at += SegmentFormat.FRAME_HEADER_BYTES + length;
      frames++;
    }
    if (firstNonZero(at) < 0) {
      return new Scan(
          frames == 0 ? Kind.EMPTY : Kind.FRAMES, flagged, size, baseFsn, frames, at, 0, null);
    }
    long next = nextValidFrame(at);
    if (next >= 0) {
      String problem =
          "has a bad frame at offset %s (FSN %s), followed by a valid one at offset %s"
              .formatted(at, baseFsn + frames, next);
      return new Scan(Kind.DAMAGED, flagged, size, baseFsn, frames, at, size - at, problem);
    }
    return new Scan(Kind.FRAMES, flagged, size, baseFsn, frames, at, size - at, null);
  }

  /**
   * Returns the offset of the first valid frame after a bad one, or −1. Such a frame indicates
   * damage in the middle of the log. Without one, the last write was torn. Candidates are found by
   * the message magic that starts every payload. Exceeding the search limit also counts as damage.
   */
  private long nextValidFrame(long bad) throws IOException {
    final long limit = SEARCH_FACTOR * (size - bad);
    long checked = 0;
    for (long at = bad + 1; at + SegmentFormat.FRAME_HEADER_BYTES + 4 <= size; at++) {
      int header = load(at, SegmentFormat.FRAME_HEADER_BYTES + 4);
      if (window[header + SegmentFormat.FRAME_HEADER_BYTES] != 'Q'
          || view.getInt(header + SegmentFormat.FRAME_HEADER_BYTES)
              != SegmentFormat.MESSAGE_MAGIC) {
        continue;
      }
      long length = view.getInt(header + 4);
      checked += length < 1 || length > size - at ? 0 : length;
      if (validFrame(at) > 0 || checked > limit) {
        return at;
      }
    }
    return -1;
  }

  /** Length of the frame at an offset; 0 when there is no valid one. */
  private long validFrame(long at) throws IOException {
    long room = size - at - SegmentFormat.FRAME_HEADER_BYTES;
    if (room < 1) {
      return 0;
    }
    int header = load(at, SegmentFormat.FRAME_HEADER_BYTES);
    int expected = view.getInt(header);
    int length = view.getInt(header + 4);
    if (length < 1 || length > room) {
      return 0;
    }
    crc.reset();
    crc.update(window, header + 4, 4);
    long from = at + SegmentFormat.FRAME_HEADER_BYTES;
    for (long left = length; left > 0; ) {
      int n = (int) Math.min(left, WINDOW_BYTES);
      int begin = load(from, n);
      crc.update(window, begin, n);
      from += n;
      left -= n;
    }
    return (int) crc.getValue() == expected ? length : 0;
  }

  /** Loads a file range into the window if needed and returns its offset in the window. */
  private int load(long at, int bytes) throws IOException {
    if (at < windowStart || at + bytes > windowStart + windowLength) {
      windowStart = at;
      windowLength = (int) Math.min(WINDOW_BYTES, size - at);
      ByteBuffer dst = ByteBuffer.wrap(window, 0, windowLength);
      while (dst.hasRemaining()) {
        if (reader.read(dst, at + dst.position()) < 0) {
          windowLength = 0;
          throw new EOFException("the file became shorter while it was read");
        }
      }
    }
    return (int) (at - windowStart);
  }

  /** Returns the offset of the first non-zero byte at or after {@code from}, or −1. */
  private long firstNonZero(long from) throws IOException {
    for (long at = from; at < size; ) {
      int n = (int) Math.min(WINDOW_BYTES, size - at);
      int begin = load(at, n);
      for (int i = begin; i < begin + n; i++) {
        if (window[i] != 0) {
          return at + i - begin;
        }
      }
      at += n;
    }
    return -1;
  }
}
