package org.questdbsf.arrow;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.NestedLists;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.SourceRows;
import org.questdbsf.qwp.encode.SourceSpans;

/** Reads a column value by value, for a {@link Conversion}. */
record ArrowValues(ValueKind kind, Reader reader) {
  /** Passes one value to the converter. Called once for each value that is not null, in order. */
  interface Reader {
    void put(int index, ColumnConverter converter, ColumnBuffer out);
  }

  static ArrowValues numbers(QwpType type, ArrowNumbers numbers) {
    return new ArrowValues(
        ValueKind.of(type), (index, converter, out) -> put(numbers.get(index), converter, out));
  }

  private static void put(Number number, ColumnConverter converter, ColumnBuffer out) {
    if (number instanceof Long whole) {
      converter.putInteger(whole, out);
    } else if (number instanceof Float single) {
      converter.putFloat(single, out);
    } else if (number instanceof BigDecimal decimal) {
      converter.putDecimal(decimal, out);
    } else {
      converter.putDouble(number.doubleValue(), out);
    }
  }

  /** Integers, or times that are in the unit of {@code type} once multiplied by the factor. */
  static ArrowValues integers(QwpType type, ArrowNumbers numbers, long factor) {
    if (ValueKind.of(type) != ValueKind.TIME) {
      return numbers(type, numbers);
    }
    return new ArrowValues(
        ValueKind.TIME,
        (index, converter, out) -> {
          long time = numbers.get(index).longValue();
          if (Math.multiplyHigh(time, factor) != time * factor >> 63) {
            throw ColumnConverter.invalid("time " + time + " is out of range in microseconds");
          }
          converter.putTime(time * factor, type, out);
        });
  }

  static ArrowValues bits(ByteBuffer bits) {
    return new ArrowValues(
        ValueKind.BOOLEAN,
        (index, converter, out) ->
            converter.putBoolean((bits.get(index >> 3) >> (index & 7) & 1) != 0, out));
  }

  static ArrowValues uuids(ByteBuffer values) {
    ByteBuffer in = values.duplicate().order(ByteOrder.BIG_ENDIAN);
    return new ArrowValues(
        ValueKind.UUID,
        (index, converter, out) ->
            converter.putUuid(in.getLong(index * 16), in.getLong(index * 16 + 8), out));
  }

  static ArrowValues spans(QwpType type, SourceSpans spans) {
    return new ArrowValues(
        ValueKind.of(type),
        (index, converter, out) -> {
          byte[] bytes = spans.value(index);
          if (type == QwpType.BINARY) {
            converter.putBinary(bytes, out);
          } else {
            converter.putText(bytes, 0, bytes.length, out);
          }
        });
  }

  /** See {@link ArrowBatch#arrays}. */
  static ArrowValues arrays(ByteBuffer[] lengths, SourceRows elements, ArrowNumbers numbers) {
    Unnested lists = new Unnested(lengths, elements, numbers);
    return new ArrowValues(
        ValueKind.ARRAY,
        (index, converter, out) ->
            NestedLists.put(lists.row(index), lengths.length, converter, out));
  }

  /** Rebuilds lists from their lengths. A null list has no entries in the next level. */
  private static final class Unnested {
    private final List<ByteBuffer> lengths = new ArrayList<>();
    private final SourceRows elements;
    private final ArrowNumbers numbers;
    private final int[] next; // for each level, and for the elements

    Unnested(ByteBuffer[] levels, SourceRows elements, ArrowNumbers numbers) {
      for (ByteBuffer level : levels) {
        lengths.add(level.duplicate().order(ByteOrder.LITTLE_ENDIAN));
      }
      this.elements = elements;
      this.numbers = numbers;
      this.next = new int[levels.length + 1];
    }

    List<?> row(int index) {
      next[0] = index;
      return (List<?>) read(0);
    }

    private Object read(int level) {
      int at = next[level]++;
      if (level == lengths.size()) {
        return elements.isNull(at) ? null : numbers.get(elements.from() + at);
      }
      long length = lengths.get(level).getLong(at * Long.BYTES);
      List<Object> list = new ArrayList<>();
      for (long i = 0; i < length; i++) {
        list.add(read(level + 1));
      }
      return length < 0 ? null : list;
    }
  }
}
