package org.questdbsf.qwp.frame;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.Names;

/**
 * A hash of rows. The hashes of frames add up, so the sum does not depend on the order of the rows,
 * or on how they are split into frames. A null counts as a missing column.
 *
 * <p>Marker tables store this hash, so it must never change.
 */
public final class FrameHash {
  private FrameHash() {}

  /** The sum of the hashes of a frame's rows. */
  public static long of(StoredFrame frame) {
    long[] symbols = new long[frame.symbolEnd()];
    Arrays.setAll(symbols, id -> of(frame.symbol(id)));
    long[] rows = new long[frame.rows()];
    for (StoredColumn column : frame.columns()) {
      long name = of(Names.fold(column.name()));
      for (int row = 0; row < rows.length; row++) {
        if (!column.isNull(row)) {
          rows[row] += mix(name + value(column, row, symbols));
        }
      }
    }
    long sum = 0;
    for (long row : rows) {
      sum += mix(row + 1);
    }
    return sum;
  }

  /** The hash of a text. */
  public static long of(String text) {
    return of(text.getBytes(StandardCharsets.UTF_8));
  }

  private static long of(byte[] bytes) {
    long hash = mix(bytes.length + 1L);
    int at = 0;
    for (; at + Long.BYTES <= bytes.length; at += Long.BYTES) {
      hash = mix(hash ^ LittleEndian.getLong(bytes, at));
    }
    long rest = 0;
    for (; at < bytes.length; at++) {
      rest = rest << Byte.SIZE | (bytes[at] & 0xFF);
    }
    return mix(hash ^ rest);
  }

  private static long value(StoredColumn column, int row, long[] symbols) {
    return switch (column.type()) {
      case SYMBOL -> symbols[(int) column.integer(row)];
      case VARCHAR, BINARY -> of(column.span(row));
      case DECIMAL64, DECIMAL128, DECIMAL256 ->
          of(column.decimal(row).stripTrailingZeros().toString());
      case UUID, LONG256 ->
          chain(
              IntStream.range(0, column.type().width() / Long.BYTES)
                  .mapToLong(limb -> column.limb(row, limb)));
      case DOUBLE_ARRAY, LONG_ARRAY ->
          chain(
              LongStream.concat(
                  Arrays.stream(column.shape(row)).asLongStream(),
                  Arrays.stream(column.elements(row)).mapToLong(Double::doubleToLongBits)));
      case BOOLEAN,
          BYTE,
          SHORT,
          INT,
          LONG,
          FLOAT,
          DOUBLE,
          DATE,
          TIMESTAMP,
          TIMESTAMP_NANOS,
          CHAR,
          IPV4,
          GEOHASH ->
          column.integer(row);
    };
  }

  private static long chain(LongStream values) {
    return values.reduce(1, (hash, value) -> mix(hash) ^ value);
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long bits = (value ^ value >>> 30) * 0xBF58476D1CE4E5B9L;
    bits = (bits ^ bits >>> 27) * 0x94D049BB133111EBL;
    return bits ^ bits >>> 31;
  }
}
