package org.questdbsf.spark.encode;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.QuestDbType;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SparkType;

/** Creates the {@link FieldWriter} for a column. Implements the numeric and binary writers. */
public final class FieldWriters {
  private static final int UUID_BYTES = 16;
  private static final int LONG256_BYTES = 32;
  private static final int MAX_LONG_DIGITS = 18;

  private FieldWriters() {}

  /** Reads an integer of any width, or a time. */
  @FunctionalInterface
  interface LongReader {
    long read(SpecializedGetters row, int ordinal);
  }

  /** Reads a float or a double. */
  @FunctionalInterface
  private interface DoubleReader {
    double read(SpecializedGetters row, int ordinal);
  }

  /** The writer of a column; the pair of types was checked by {@code ColumnTypes}. */
  static FieldWriter of(ColumnPlan column, SfOptions options) {
    SparkType kind = SparkType.of(column.source());
    QwpType target = column.target().type();
    boolean sentinelIsNull = options.is(SfOption.SENTINEL_VALUES, "null");
    if (kind.fitsJson() && target == QwpType.VARCHAR) {
      return new JsonText(column.source());
    }
    if (column.target().isTime()) {
      return TimeWriters.of(column, options);
    }
    return switch (kind) {
      case BOOLEAN -> (row, i, out) -> out.putBoolean(row.getBoolean(i));
      case BYTE -> integer((row, i) -> row.getByte(i), column.target(), sentinelIsNull);
      case SHORT -> integer((row, i) -> row.getShort(i), column.target(), sentinelIsNull);
      case INT -> integer((row, i) -> row.getInt(i), column.target(), sentinelIsNull);
      case LONG -> integer((row, i) -> row.getLong(i), column.target(), sentinelIsNull);
      case FLOAT -> floating((row, i) -> row.getFloat(i), target, sentinelIsNull);
      case DOUBLE -> floating((row, i) -> row.getDouble(i), target, sentinelIsNull);
      case DECIMAL -> decimal((DecimalType) column.source(), target);
      case STRING -> TextWriters.of(column.target(), sentinelIsNull);
      case BINARY -> binary(target);
      case TIME, DAY_TIME_INTERVAL -> TimeWriters.of(column, options);
      case DOUBLE_ARRAY, LONG_ARRAY -> new ArrayWriter(column);
      default ->
          throw new IllegalStateException("no writer for " + kind + " to " + column.target());
    };
  }

  private static FieldWriter integer(
      LongReader reader, QuestDbType target, boolean sentinelIsNull) {
    return switch (target.type()) {
      case INT -> ranged(reader, Integer.MIN_VALUE, Integer.MAX_VALUE, "INT", sentinelIsNull);
      case LONG -> ranged(reader, Long.MIN_VALUE, Long.MAX_VALUE, "LONG", sentinelIsNull);
      case FLOAT -> (row, i, out) -> putExactFloat(reader.read(row, i), out);
      case DOUBLE -> (row, i, out) -> putExactDouble(reader.read(row, i), out);
      case DECIMAL64, DECIMAL128, DECIMAL256 -> integerAsDecimal(reader, target);
      default -> (row, i, out) -> out.putLong(reader.read(row, i)); // putLong checks BYTE, SHORT
    };
  }

  private static FieldWriter integerAsDecimal(LongReader reader, QuestDbType target) {
    int digits = target.precision() - target.scale();
    if (digits > MAX_LONG_DIGITS) {
      return (row, i, out) -> out.putDecimal(reader.read(row, i), 0);
    }
    long bound = BigInteger.TEN.pow(digits).longValueExact();
    return (row, i, out) -> {
      long value = reader.read(row, i);
      if (value <= -bound || value >= bound) {
        throw invalid("value " + value + " does not fit " + target.ddl());
      }
      out.putDecimal(value, 0);
    };
  }

  private static FieldWriter floating(DoubleReader reader, QwpType target, boolean sentinelIsNull) {
    return (row, i, out) -> {
      double value = reader.read(row, i);
      if (Double.isInfinite(value)) {
        if (!sentinelIsNull) {
          throw sentinel(value, target.name());
        }
      } else if (target == QwpType.DOUBLE) {
        out.putDouble(value);
      } else {
        narrow(value, out);
      }
    };
  }

  private static FieldWriter ranged(
      LongReader reader, long min, long max, String type, boolean sentinelIsNull) {
    return (row, i, out) -> {
      long value = reader.read(row, i);
      if (value > min && value <= max) {
        out.putLong(value);
      } else if (value != min) {
        throw invalid("value " + value + " does not fit " + type);
      } else if (!sentinelIsNull) {
        throw sentinel(value, type);
      }
    };
  }

  /** The error for a value that QuestDB would read back as null. */
  static SfException sentinel(Object value, String type) {
    return invalid(
        "value %s is read by QuestDB as a null %s; set sentinel_values=null to write null"
            .formatted(value, type));
  }

  private static void putExactFloat(long value, ColumnBuffer out) {
    float rounded = value;
    if (rounded >= 0x1p63f || (long) rounded != value) {
      throw invalid("value " + value + " has more digits than FLOAT holds");
    }
    out.putFloat(rounded);
  }

  private static void putExactDouble(long value, ColumnBuffer out) {
    double rounded = value;
    if (rounded >= 0x1p63 || (long) rounded != value) {
      throw invalid("value " + value + " has more digits than DOUBLE holds");
    }
    out.putDouble(rounded);
  }

  private static void narrow(double value, ColumnBuffer out) {
    float narrow = (float) value;
    if (narrow != value && !Double.isNaN(value)) {
      throw invalid("value " + value + " has more digits than FLOAT holds");
    }
    out.putFloat(narrow);
  }

  private static FieldWriter decimal(DecimalType source, QwpType target) {
    int precision = source.precision();
    int scale = source.scale();
    if (target == QwpType.DOUBLE) {
      return (row, i, out) ->
          out.putDouble(row.getDecimal(i, precision, scale).toJavaBigDecimal().doubleValue());
    }
    if (precision > MAX_LONG_DIGITS) {
      return (row, i, out) ->
          out.putDecimal(rescaled(row.getDecimal(i, precision, scale).toJavaBigDecimal(), scale));
    }
    return (row, i, out) -> {
      if (row instanceof UnsafeRow) {
        out.putDecimal(row.getLong(i), scale); // how UnsafeRow keeps up to 18 digits
      } else {
        Decimal value = row.getDecimal(i, precision, scale);
        if (value.scale() == scale) {
          out.putDecimal(value.toUnscaledLong(), scale);
        } else { // generic rows do not rescale 1.5 for a DECIMAL(10,2) column
          out.putDecimal(rescaled(value.toJavaBigDecimal(), scale));
        }
      }
    };
  }

  private static BigDecimal rescaled(BigDecimal value, int scale) {
    try {
      return value.setScale(scale, RoundingMode.UNNECESSARY);
    } catch (ArithmeticException e) {
      throw invalid("decimal " + value + " has more than " + scale + " decimal places");
    }
  }

  public static SfException invalid(String message) {
    return new SfException(ErrorCode.VALUE_INVALID, message);
  }

  /** Writes Spark's binary to BINARY, UUID (16 bytes) or LONG256 (32 bytes), big-endian. */
  private static FieldWriter binary(QwpType target) {
    return switch (target) {
      case UUID ->
          (row, i, out) -> {
            ByteBuffer bytes = sized(row.getBinary(i), UUID_BYTES, "UUID");
            out.putUuid(bytes.getLong(0), bytes.getLong(8));
          };
      case LONG256 ->
          (row, i, out) -> {
            ByteBuffer bytes = sized(row.getBinary(i), LONG256_BYTES, "LONG256");
            out.putLong256(
                bytes.getLong(24), bytes.getLong(16), bytes.getLong(8), bytes.getLong(0));
          };
      default ->
          (row, i, out) -> {
            byte[] bytes = row.getBinary(i);
            out.putBytes(bytes, 0, bytes.length);
          };
    };
  }

  private static ByteBuffer sized(byte[] bytes, int size, String type) {
    if (bytes.length != size) {
      throw invalid(
          "%s needs %s bytes, but the value has %s bytes".formatted(type, size, bytes.length));
    }
    return ByteBuffer.wrap(bytes);
  }

  /**
   * Writes one non-null field to its column. Created once per column and task, so an instance may
   * keep scratch space. Not thread-safe.
   */
  @FunctionalInterface
  interface FieldWriter {
    /**
     * Sets the column's value of the current row, or leaves it unset for null.
     *
     * @throws org.questdbsf.error.SfException VALUE_INVALID, if QuestDB cannot hold the value
     */
    void write(SpecializedGetters row, int ordinal, ColumnBuffer out);
  }
}
