package org.questdbsf.qwp.frame;

import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;

/**
 * A hash of rows. The hashes of frames add up, so the sum does not depend on the order of the rows,
 * or on how they are split into frames. A null counts as a missing column.
 *
 * <p>Marker tables store these hashes, so they must never change.
 *
 * @param all of the whole rows
 * @param stable without floating-point and other varying columns; 0 if no value is left
 * @param columns of the values of each column, by its name in lower case
 */
public record FrameHash(long all, long stable, SortedMap<String, Long> columns)
    implements Serializable {
  public static final FrameHash NONE = new FrameHash(0, 0, Collections.emptySortedMap());

  /** The name of the designated timestamp in a frame. */
  public static final String TIME = "";

  private static final Set<QwpType> FLOATING =
      Set.of(QwpType.FLOAT, QwpType.DOUBLE, QwpType.DOUBLE_ARRAY);

  public FrameHash plus(FrameHash other) {
    SortedMap<String, Long> sums = new TreeMap<>(columns);
    other.columns.forEach((name, hash) -> sums.merge(name, hash, Long::sum));
    return new FrameHash(all + other.all, stable + other.stable, sums);
  }

  /**
   * Hashes a frame's rows.
   *
   * @param varying the columns that a retry computes anew, in lower case
   */
  public static FrameHash of(StoredFrame frame, Set<String> varying) {
    long[] symbols = new long[frame.symbolEnd()];
    Arrays.setAll(symbols, id -> of(frame.symbol(id)));
    long[] ofStable = new long[frame.rows()];
    long[] ofOthers = new long[frame.rows()];
    SortedMap<String, Long> columns = new TreeMap<>();
    for (StoredColumn column : frame.columns()) {
      String name = Names.fold(column.name());
      long[] rows =
          varying.contains(name) || FLOATING.contains(column.type()) ? ofOthers : ofStable;
      long ofName = of(name);
      long sum = 0;
      for (int row = 0; row < rows.length; row++) {
        if (!column.isNull(row)) {
          long hash = mix(ofName + value(column, row, symbols));
          rows[row] += hash;
          sum += hash;
        }
      }
      if (sum != 0) {
        columns.put(name, sum);
      }
    }
    long all = 0;
    long stable = 0;
    for (int row = 0; row < ofStable.length; row++) {
      all += mix(ofStable[row] + ofOthers[row] + 1);
      stable += mix(ofStable[row]); // 0 for a row without such values
    }
    return new FrameHash(all, stable, columns);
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
