package org.questdbsf.spark.checks;

import java.time.Instant;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.MapData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.spark.internals.RowMemory;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Hashes some columns of a row to 64 bits, alike in each of Spark's forms of a row. Not
 * thread-safe.
 */
final class ValueHash {
  private static final long ODD = 0x9E3779B97F4A7C15L;
  private static final long NULL = 0x5851F42D4C957F2DL;

  private final int[] ordinals;
  private final DataType[] types;
  private final SparkType[] kinds;
  private final int maxParts;
  private final boolean inPlace = RowMemory.isReadable();
  private long[] starts = {};

  /** Reads at most {@code maxParts} elements of an array, and as many words of a text. */
  ValueHash(List<ColumnPlan> columns, int maxParts) {
    this.ordinals = columns.stream().mapToInt(ColumnPlan::ordinal).toArray();
    this.types = columns.stream().map(ColumnPlan::source).toArray(DataType[]::new);
    this.kinds = columns.stream().map(one -> SparkType.of(one.source())).toArray(SparkType[]::new);
    this.maxParts = maxParts;
  }

  /** Adds a word to a hash, whose high bits are the best. */
  static long mix(long hash, long word) {
    return (Long.rotateLeft(hash, 29) ^ word) * ODD;
  }

  long of(InternalRow row, long seed) {
    long hash = seed;
    for (int i = 0; i < ordinals.length; i++) {
      hash = mix(hash, word(row, i));
    }
    return hash;
  }

  private long word(InternalRow row, int column) {
    int at = ordinals[column];
    if (row.isNullAt(at)) {
      return NULL;
    }
    return switch (kinds[column]) {
      case STRING -> ofText(row.getUTF8String(at));
      case LONG -> row.getLong(at);
      case INT -> row.getInt(at);
      case DOUBLE -> Double.doubleToLongBits(row.getDouble(at));
      default -> ofAny(row, at, types[column]);
    };
  }

  /**
   * Replaces the seeds of a run's leading rows with their hashes, as {@link #of} gives them. It
   * reads the usual types of keys by column from the run's bytes, which is faster.
   */
  void ofRun(RowRun run, int count, long[] hashes) {
    starts = starts.length < count ? new long[count] : starts;
    for (int row = 0; row < count; row++) {
      starts[row] = RowMemory.offset((UnsafeRow) run.get(row));
    }
    UnsafeRow first = (UnsafeRow) run.get(0);
    byte[] bytes = (byte[]) RowMemory.base(first);
    int header = RowMemory.headerBytes(RowMemory.fields(first));
    for (int i = 0; i < ordinals.length; i++) {
      if (kinds[i] == SparkType.STRING || kinds[i] == SparkType.LONG || kinds[i] == SparkType.INT) {
        mixColumn(bytes, header, i, count, hashes);
      } else {
        for (int row = 0; row < count; row++) {
          hashes[row] = mix(hashes[row], word(run.get(row), i));
        }
      }
    }
  }

  /**
   * A row has its null bits, then a word for each field. A text's word is its offset and length.
   */
  private void mixColumn(byte[] bytes, int header, int column, int count, long[] hashes) {
    int at = ordinals[column];
    int nulls = at / Long.SIZE * Long.BYTES;
    long field = header + (long) at * Long.BYTES;
    SparkType kind = kinds[column];
    for (int row = 0; row < count; row++) {
      long start = starts[row];
      long word = RowMemory.longAt(bytes, start + field);
      if ((RowMemory.longAt(bytes, start + nulls) & (1L << at)) != 0) {
        word = NULL;
      } else if (kind == SparkType.STRING) {
        word = ofPadded(bytes, start + (word >>> Integer.SIZE), (int) word);
      } else if (kind == SparkType.INT) {
        word = RowMemory.intAt(bytes, start + field);
      }
      hashes[row] = mix(hashes[row], word);
    }
  }

  /** As {@link #ofBytes}, without a loop for short texts. Spark pads a text to whole words. */
  private long ofPadded(byte[] bytes, long offset, int length) {
    if (length == 0 || length > 2 * Long.BYTES) {
      return ofBytes(bytes, offset, length);
    }
    long head = RowMemory.longAt(bytes, offset);
    return length <= Long.BYTES
        ? mix(length * ODD, head & (-1L >>> (Long.SIZE - Byte.SIZE * length)))
        : mix(mix(length * ODD, head), RowMemory.longAt(bytes, offset + length - Long.BYTES));
  }

  private long ofText(UTF8String text) {
    return inPlace
        ? ofBytes(RowMemory.base(text), RowMemory.offset(text), RowMemory.size(text))
        : ofEachByte(text.getBytes());
  }

  private static long ofEachByte(byte[] bytes) {
    long hash = bytes.length * ODD;
    for (byte one : bytes) {
      hash = mix(hash, one);
    }
    return hash;
  }

  private long ofBytes(Object base, long offset, int length) {
    long hash = length * ODD;
    if (length < Long.BYTES) {
      long word = 0;
      for (int i = length - 1; i >= 0; i--) {
        word = (word << Byte.SIZE) | (RowMemory.byteAt(base, offset + i) & 0xFF);
      }
      return mix(hash, word);
    }
    int words = Math.min((length - 1) / Long.BYTES, maxParts);
    for (int i = 0; i < words; i++) {
      hash = mix(hash, RowMemory.longAt(base, offset + (long) i * Long.BYTES));
    }
    return mix(hash, RowMemory.longAt(base, offset + length - Long.BYTES));
  }

  private long ofAny(SpecializedGetters holder, int at, DataType type) {
    Object value = holder.isNullAt(at) ? null : holder.get(at, type);
    if (value == null) {
      return NULL;
    } else if (value instanceof Long number) {
      return number;
    } else if (value instanceof UTF8String text) {
      return ofText(text);
    } else if (value instanceof byte[] bytes) {
      return inPlace ? ofBytes(bytes, RowMemory.arrayOffset(), bytes.length) : ofEachByte(bytes);
    } else if (value instanceof ArrayData elements && type instanceof ArrayType array) {
      return ofArray(elements, array.elementType());
    } else if (value instanceof MapData entries && type instanceof MapType map) {
      return mix(
          ofArray(entries.keyArray(), map.keyType()),
          ofArray(entries.valueArray(), map.valueType()));
    } else if (value instanceof InternalRow fields && type instanceof StructType struct) {
      long hash = 0;
      for (int i = 0; i < struct.fields().length; i++) {
        hash = mix(hash, ofAny(fields, i, struct.fields()[i].dataType()));
      }
      return hash;
    } else if (value instanceof Decimal decimal) {
      return decimal.precision() <= Decimal.MAX_LONG_DIGITS()
          ? decimal.toUnscaledLong()
          : decimal.toJavaBigDecimal().unscaledValue().longValue();
    } else if (value instanceof Instant time) {
      return time.getEpochSecond() * 1_000_000_000 + time.getNano();
    }
    return value.hashCode();
  }

  private long ofArray(ArrayData elements, DataType type) {
    long hash = elements.numElements();
    for (int i = 0; i < Math.min(elements.numElements(), maxParts); i++) {
      hash = mix(hash, ofAny(elements, i, type));
    }
    return hash;
  }
}
