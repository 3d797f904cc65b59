package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;

/** Writes the times of a result column: as deltas of deltas where that is shorter, else raw. */
final class GorillaWriter {
  private static final int[] WIDTHS = {7, 9, 12, 32};

  private final ByteBuf out;
  private long pending;
  private int pendingBits;

  private GorillaWriter(ByteBuf out) {
    this.out = out;
  }

  /** Writes the encoding byte and the values. {@code times} holds little-endian longs. */
  static void write(ByteBuf times, ByteBuf out) {
    int start = out.writerIndex();
    int size = times.readableBytes();
    if (size <= 2 * Long.BYTES || !new GorillaWriter(out.writeByte(1)).encode(times)) {
      out.writerIndex(start).writeByte(0).writeBytes(times, 0, size);
    }
  }

  private boolean encode(ByteBuf times) {
    out.writeBytes(times, 0, 2 * Long.BYTES);
    for (int at = 2 * Long.BYTES; at < times.readableBytes(); at += Long.BYTES) {
      long previous = times.getLongLE(at - Long.BYTES);
      long change = times.getLongLE(at) - 2 * previous + times.getLongLE(at - 2 * Long.BYTES);
      if (change != (int) change) {
        return false;
      }
      put(change);
    }
    bits(0, -pendingBits & 7);
    return true;
  }

  private void put(long change) {
    if (change == 0) {
      bits(0, 1);
      return;
    }
    int kind = 0;
    while (change < -(1L << WIDTHS[kind] - 1) || change >= 1L << WIDTHS[kind] - 1) {
      kind++;
    }
    // One bit set for each width up to this one, then a zero unless it is the widest.
    bits((1L << kind + 1) - 1, Math.min(kind + 2, WIDTHS.length));
    bits(change & (1L << WIDTHS[kind]) - 1, WIDTHS[kind]);
  }

  private void bits(long value, int count) {
    pending |= value << pendingBits;
    for (pendingBits += count; pendingBits >= 8; pendingBits -= 8) {
      out.writeByte((int) pending);
      pending >>>= 8;
    }
  }
}
