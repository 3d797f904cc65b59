package org.questdbsf.spark.write.encode;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Base64;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.MapData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.net.JsonString;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.spark.internals.NanosTimestamps;
import org.questdbsf.spark.write.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Writes values as JSON text ({@code unsupported=json}, and rows that go to the dead letters).
 * Times are in ISO form, UTC; binary is base64; NaN and infinities are strings, since JSON has no
 * such numbers. A Time is its nanoseconds since midnight, a DayTimeInterval its microseconds, a
 * YearMonthInterval its months.
 */
public final class JsonText implements FieldWriter {
  /** How to handle invalid UTF-8, which Spark allows. */
  public enum Invalid {
    /** Refuse the value, as a text column does. */
    REFUSED,
    /** Write the bytes as an object: {@code {"not_utf8_base64":"…"}}. */
    SHOWN
  }

  private final DataType type;
  private final ColumnConverter converter;
  private final StringBuilder text = new StringBuilder();

  JsonText(DataType type, ColumnConverter converter) {
    this.converter = converter;
    this.type = type;
  }

  @Override
  public void write(SpecializedGetters row, int ordinal, ColumnBuffer out) {
    text.setLength(0);
    append(text, row, ordinal, type, Invalid.REFUSED);
    converter.putText(text, out);
  }

  /** Appends one field, {@code null} included. */
  private static void append(
      StringBuilder to, SpecializedGetters row, int i, DataType type, Invalid invalid) {
    if (row.isNullAt(i)) {
      to.append("null");
      return;
    }
    SparkType kind = SparkType.of(type);
    switch (kind) {
      case BOOLEAN -> to.append(row.getBoolean(i));
      case BYTE -> to.append(row.getByte(i));
      case SHORT -> to.append(row.getShort(i));
      case INT, YEAR_MONTH_INTERVAL -> to.append(row.getInt(i));
      case LONG, DAY_TIME_INTERVAL, TIME -> to.append(row.getLong(i));
      case FLOAT -> number(to, row.getFloat(i), Float.toString(row.getFloat(i)));
      case DOUBLE -> number(to, row.getDouble(i), Double.toString(row.getDouble(i)));
      case DECIMAL -> {
        DecimalType decimal = (DecimalType) type;
        var value = row.getDecimal(i, decimal.precision(), decimal.scale());
        to.append(value.toJavaBigDecimal().toPlainString());
      }
      case STRING -> text(to, row.getUTF8String(i), invalid);
      case BINARY -> JsonString.quote(to, Base64.getEncoder().encodeToString(row.getBinary(i)));
      case DATE -> JsonString.quote(to, LocalDate.ofEpochDay(row.getInt(i)).toString());
      case TIMESTAMP -> JsonString.quote(to, TimeWriters.instant(row, i).toString());
      case TIMESTAMP_NTZ -> JsonString.quote(to, wallClock(TimeWriters.instant(row, i)).toString());
      case TIMESTAMP_LTZ_NANOS -> JsonString.quote(to, instantOf(kind, row, i).toString());
      case TIMESTAMP_NTZ_NANOS ->
          JsonString.quote(to, wallClock(instantOf(kind, row, i)).toString());
      case STRUCT -> {
        StructType struct = (StructType) type;
        struct(to, row.getStruct(i, struct.fields().length), struct, invalid);
      }
      case MAP -> map(to, row.getMap(i), (MapType) type, invalid);
      case DOUBLE_ARRAY, LONG_ARRAY, OTHER_ARRAY ->
          array(to, row.getArray(i), ((ArrayType) type).elementType(), invalid);
      case VARIANT -> to.append(row.get(i, type)); // its text is JSON
      case NULL, UNKNOWN -> JsonString.quote(to, String.valueOf(row.get(i, type)));
    }
  }

  /** Appends a row as an object. */
  public static void struct(StringBuilder to, InternalRow row, StructType type, Invalid invalid) {
    StructField[] fields = type.fields();
    to.append('{');
    for (int i = 0; i < fields.length; i++) {
      to.append(i == 0 ? "" : ",");
      JsonString.quote(to, fields[i].name());
      to.append(':');
      append(to, row, i, fields[i].dataType(), invalid);
    }
    to.append('}');
  }

  private static void array(StringBuilder to, ArrayData array, DataType element, Invalid invalid) {
    to.append('[');
    for (int i = 0; i < array.numElements(); i++) {
      to.append(i == 0 ? "" : ",");
      append(to, array, i, element, invalid);
    }
    to.append(']');
  }

  private static void map(StringBuilder to, MapData map, MapType type, Invalid invalid) {
    ArrayData keys = map.keyArray();
    ArrayData values = map.valueArray();
    StringBuilder key = new StringBuilder();
    to.append('{');
    for (int i = 0; i < map.numElements(); i++) {
      to.append(i == 0 ? "" : ",");
      key.setLength(0);
      append(key, keys, i, type.keyType(), invalid);
      if (key.charAt(0) == '"') {
        to.append(key);
      } else {
        JsonString.quote(to, key.toString());
      }
      to.append(':');
      append(to, values, i, type.valueType(), invalid);
    }
    to.append('}');
  }

  /** Invalid UTF-8 would become replacement characters and change the text. */
  private static void text(StringBuilder to, UTF8String value, Invalid invalid) {
    String text = value.toString();
    if (text.indexOf('\ufffd') < 0 || UTF8String.fromString(text).equals(value)) {
      JsonString.quote(to, text);
    } else if (invalid == Invalid.SHOWN) {
      to.append("{\"not_utf8_base64\":\"");
      to.append(Base64.getEncoder().encodeToString(value.getBytes())).append("\"}");
    } else {
      throw FieldWriters.invalid("nested text '" + text + "' is not UTF-8");
    }
  }

  private static void number(StringBuilder to, double value, String text) {
    if (Double.isFinite(value)) {
      to.append(text);
    } else {
      JsonString.quote(to, text);
    }
  }

  private static Instant instantOf(SparkType kind, SpecializedGetters row, int i) {
    return NanosTimestamps.instant(
        NanosTimestamps.getter(kind == SparkType.TIMESTAMP_NTZ_NANOS).get(row, i));
  }

  private static LocalDateTime wallClock(Instant asInUtc) {
    return LocalDateTime.ofInstant(asInUtc, ZoneOffset.UTC);
  }
}
