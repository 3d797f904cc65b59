package org.questdbsf.spark.write.encode;

import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.PackedColumns;
import org.questdbsf.spark.internals.RowMemory;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Creates the {@link FieldWriter} that reads a column's values from Spark for its {@link
 * ColumnConverter}.
 */
public final class FieldWriters {
  private static final int MAX_LONG_DIGITS = 18;

  private FieldWriters() {}

  /** Reads a time. */
  @FunctionalInterface
  interface LongReader {
    long read(SpecializedGetters row, int ordinal);
  }

  /** The writer of a column; the pair of types was checked by {@code TypeChoice}. */
  static FieldWriter of(ColumnPlan column, ColumnConverter converter, SfOptions options) {
    SparkType kind = SparkType.of(column.source());
    if (kind.fitsJson() && column.target().type() == QwpType.VARCHAR) {
      return new JsonText(column.source(), converter);
    }
    if (column.cast() != null && column.target().isTime()) {
      TimeWriters.InstantReader reader = TimeWriters.cast(kind, column.cast(), TimeWriters.IGNORED);
      return (row, i, out) -> converter.putTime(reader.read(row, i), out);
    }
    if (column.isUnchecked()) {
      return switch (kind) {
        case BOOLEAN -> (row, i, out) -> out.putBoolean(row.getBoolean(i));
        case INT -> (row, i, out) -> out.putUnchecked(row.getInt(i));
        default -> (row, i, out) -> out.putUnchecked(row.getLong(i));
      };
    }
    return switch (kind) {
      case BOOLEAN -> (row, i, out) -> converter.putBoolean(row.getBoolean(i), out);
      case BYTE -> (row, i, out) -> converter.putInteger(row.getByte(i), out);
      case SHORT -> (row, i, out) -> converter.putInteger(row.getShort(i), out);
      case INT -> (row, i, out) -> converter.putInteger(row.getInt(i), out);
      case LONG, DAY_TIME_INTERVAL -> (row, i, out) -> converter.putInteger(row.getLong(i), out);
      case FLOAT -> (row, i, out) -> converter.putFloat(row.getFloat(i), out);
      case DOUBLE -> (row, i, out) -> converter.putDouble(row.getDouble(i), out);
      case DECIMAL -> decimal((DecimalType) column.source(), converter);
      case STRING -> new TextWriter(converter);
      case BINARY -> (row, i, out) -> converter.putBinary(row.getBinary(i), out);
      case DOUBLE_ARRAY, LONG_ARRAY -> new ArrayWriter(column, converter);
      case DATE, TIME, TIMESTAMP, TIMESTAMP_NTZ, TIMESTAMP_LTZ_NANOS, TIMESTAMP_NTZ_NANOS ->
          TimeWriters.of(kind, converter, options);
      // No value gets here: such a column is JSON, is refused by the plan, or has only nulls.
      case YEAR_MONTH_INTERVAL, OTHER_ARRAY, STRUCT, MAP, VARIANT, NULL, UNKNOWN ->
          TimeWriters.of(kind, converter, options);
    };
  }

  /**
   * Describes a column for {@link PackedColumns}, if its values are stored as Spark holds them or
   * multiplied by a constant. Otherwise returns null.
   */
  static PackedColumns.Field packed(ColumnPlan column, ColumnBuffer out, SfOptions options) {
    SparkType kind = SparkType.of(column.source());
    ValueKind target = ValueKind.of(out.type());
    if (column.cast() != null) {
      return null;
    } else if (column.source() instanceof DecimalType source && target == ValueKind.DECIMAL) {
      int digits = Math.min(source.precision(), column.target().precision());
      return source.scale() == column.target().scale()
          ? new PackedColumns.Field(
              out,
              column.ordinal(),
              source.precision() > MAX_LONG_DIGITS ? 2 * Long.BYTES : Long.BYTES,
              1,
              digits,
              source.scale())
          : null;
    } else if (kind == SparkType.DOUBLE_ARRAY && out.type() == QwpType.DOUBLE_ARRAY) {
      int dimensions = SparkType.dimensions(column.source());
      return SparkType.of(SparkType.leaf(column.source())) == SparkType.DOUBLE
              && dimensions == column.target().precision()
              && dimensions <= PackedColumns.MAX_DIMENSIONS
          ? new PackedColumns.Field(out, column.ordinal(), Long.BYTES, 1, 0, dimensions)
          : null;
    }
    long factor =
        switch (kind) {
          case BOOLEAN, BYTE, SHORT, INT, LONG, FLOAT, DOUBLE, STRING, BINARY ->
              kind.valueKind() == target ? 1 : 0;
          default -> TimeWriters.factor(kind, out.type(), options);
        };
    int bytes = column.source().defaultSize();
    return factor == 0 ? null : new PackedColumns.Field(out, column.ordinal(), bytes, factor);
  }

  private static FieldWriter decimal(DecimalType source, ColumnConverter converter) {
    int precision = source.precision();
    int scale = source.scale();
    return (row, i, out) -> {
      if (precision <= MAX_LONG_DIGITS && row instanceof UnsafeRow) {
        converter.putDecimal(row.getLong(i), scale, out); // how UnsafeRow keeps up to 18 digits
      } else {
        converter.putDecimal(row.getDecimal(i, precision, scale).toJavaBigDecimal(), out);
      }
    };
  }

  public static SfException invalid(String message) {
    return ColumnConverter.invalid(message);
  }

  /**
   * Writes one non-null field to its column. Created once per column and lane, so an instance may
   * keep scratch space. Not thread-safe.
   */
  @FunctionalInterface
  interface FieldWriter {
    /**
     * Sets the column's value of the current row, or leaves it unset for null.
     *
     * @throws SfException VALUE_INVALID, if QuestDB cannot hold the value
     */
    void write(SpecializedGetters row, int ordinal, ColumnBuffer out);
  }

  /** Reads the bytes of a {@link UTF8String} in place, copying only those that are off the heap. */
  private static final class TextWriter implements FieldWriter {
    private final ColumnConverter converter;
    private final boolean inPlace = RowMemory.isReadable();
    private byte[] scratch = new byte[0];

    TextWriter(ColumnConverter converter) {
      this.converter = converter;
    }

    @Override
    public void write(SpecializedGetters row, int ordinal, ColumnBuffer out) {
      UTF8String text = row.getUTF8String(ordinal);
      if (!inPlace) {
        byte[] copy = text.getBytes();
        converter.putText(copy, 0, copy.length, out);
        return;
      }
      int length = RowMemory.size(text);
      if (RowMemory.base(text) instanceof byte[] bytes) {
        converter.putText(
            bytes, (int) (RowMemory.offset(text) - RowMemory.arrayOffset()), length, out);
        return;
      }
      if (scratch.length < length) {
        scratch = new byte[Math.max(length, 2 * scratch.length)];
      }
      RowMemory.copy(text, scratch);
      converter.putText(scratch, 0, length, out);
    }
  }
}
