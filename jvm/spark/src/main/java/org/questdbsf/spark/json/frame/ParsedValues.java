package org.questdbsf.spark.json.frame;

import java.time.Instant;
import java.time.temporal.ChronoField;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.util.ArrayBasedMapData;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.catalyst.util.MapData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.CharType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.VarcharType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.SparkType;

/** Gives the values of one field the form that a DataFrame can hold. */
final class ParsedValues {
  private final String name;
  private final DataType type;
  private final ColumnBuffer cell; // null if the sink would not write the field
  private final Object absent;
  private final boolean nested;
  private final boolean cutsTimes;

  ParsedValues(StructField field, ColumnBuffer cell, ConversionRules rules) {
    this.name = field.name();
    this.type = plain(field.dataType());
    this.cell = cell;
    this.absent = cell == null || ColumnType.of(cell.type()).hasNull() ? null : zero(type);
    this.nested =
        type instanceof StructType || type instanceof ArrayType || type instanceof MapType;
    this.cutsTimes = rules.cutsTimes() || hasNanos();
  }

  String name() {
    return name;
  }

  DataType type() {
    return type;
  }

  /** Whether the table keeps nanoseconds that the field's Spark type cannot hold. */
  boolean hasNanos() {
    return cell != null
        && cell.type() == QwpType.TIMESTAMP_NANOS
        && List.of(DataTypes.TimestampType, DataTypes.TimestampNTZType).contains(type);
  }

  /** The last encoded time in nanoseconds since 1970, or null. */
  Long nanos() {
    return cell.hasValue() ? cell.timeAt(0) : null;
  }

  /** The value of the last encoded row, with the null or zero that options put in its place. */
  Object read(InternalRow row, int ordinal) {
    if (cell != null && !cell.hasValue()) {
      return absent;
    }
    Object value = row.get(ordinal, type);
    return nested || value instanceof Instant ? forSpark(value) : withoutNaN(value);
  }

  /** The parser gives a time with nanoseconds as an {@link Instant}, at any depth. */
  private Object forSpark(Object value) {
    if (value instanceof Instant time) {
      if (!cutsTimes) {
        String reason =
            "field '%s': time %s would lose precision in Spark's microseconds; set time_precision=truncate to cut the digits, or declare the time as STRING"
                .formatted(name, time);
        throw new RowFault(ErrorCode.VALUE_INVALID, null, name, reason, null);
      }
      return time.getEpochSecond() * 1_000_000 + time.get(ChronoField.MICRO_OF_SECOND);
    } else if (value instanceof GenericInternalRow struct) {
      return new GenericInternalRow(allForSpark(struct.values()));
    } else if (value instanceof GenericArrayData array) {
      return new GenericArrayData(allForSpark(array.array()));
    } else if (value instanceof MapData map) {
      return new ArrayBasedMapData(map.keyArray(), (ArrayData) forSpark(map.valueArray()));
    }
    return withoutNaN(value);
  }

  /** QuestDB reads NaN as null, while Spark would take NaN for the largest number. */
  private static Object withoutNaN(Object value) {
    boolean isNaN =
        (value instanceof Double wide && wide.isNaN())
            || (value instanceof Float narrow && narrow.isNaN());
    return isNaN ? null : value;
  }

  private Object[] allForSpark(Object[] values) {
    Object[] copy = new Object[values.length];
    Arrays.setAll(copy, i -> forSpark(values[i]));
    return copy;
  }

  private static Object zero(DataType type) {
    return switch (SparkType.of(type)) {
      case BOOLEAN -> (Object) false;
      case BYTE -> (Object) (byte) 0;
      case SHORT -> (Object) (short) 0;
      case INT -> (Object) 0;
      case LONG -> (Object) 0L;
      case FLOAT -> (Object) 0f;
      case DOUBLE -> (Object) 0d;
      case DECIMAL -> Decimal.apply(0);
      default -> null;
    };
  }

  /** Makes all parts nullable, and removes the lengths of texts, which a plan must not have. */
  private static DataType plain(DataType type) {
    if (type instanceof StructType struct) {
      return new StructType(
          Stream.of(struct.fields())
              .map(
                  field -> DataTypes.createStructField(field.name(), plain(field.dataType()), true))
              .toArray(StructField[]::new));
    } else if (type instanceof ArrayType array) {
      return DataTypes.createArrayType(plain(array.elementType()));
    } else if (type instanceof MapType map) {
      return DataTypes.createMapType(plain(map.keyType()), plain(map.valueType()));
    }
    return type instanceof CharType || type instanceof VarcharType ? DataTypes.StringType : type;
  }
}
