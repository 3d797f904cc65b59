package org.questdbsf.spark.write.plan;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.BinaryType;
import org.apache.spark.sql.types.BooleanType;
import org.apache.spark.sql.types.ByteType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DateType;
import org.apache.spark.sql.types.DayTimeIntervalType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.DoubleType;
import org.apache.spark.sql.types.FloatType;
import org.apache.spark.sql.types.IntegerType;
import org.apache.spark.sql.types.LongType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.NullType;
import org.apache.spark.sql.types.ShortType;
import org.apache.spark.sql.types.StringType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.TimestampNTZType;
import org.apache.spark.sql.types.TimestampType;
import org.apache.spark.sql.types.UserDefinedType;
import org.apache.spark.sql.types.YearMonthIntervalType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.query.OutdatedLengths;

/** Classifies Spark types. The engine's {@link ValueKind} says which columns take them. */
public enum SparkType {
  BOOLEAN(BooleanType.class, ValueKind.BOOLEAN),
  BYTE(ByteType.class, ValueKind.INTEGER),
  SHORT(ShortType.class, ValueKind.INTEGER),
  INT(IntegerType.class, ValueKind.INTEGER),
  LONG(LongType.class, ValueKind.INTEGER),
  FLOAT(FloatType.class, ValueKind.FLOAT),
  DOUBLE(DoubleType.class, ValueKind.DOUBLE),
  DECIMAL(DecimalType.class, ValueKind.DECIMAL),
  STRING(StringType.class, ValueKind.TEXT),
  BINARY(BinaryType.class, ValueKind.BINARY),
  TIMESTAMP(TimestampType.class, ValueKind.TIME),
  TIMESTAMP_NTZ(TimestampNTZType.class, ValueKind.TIME),
  /** TIMESTAMP_LTZ(7) to (9) of Spark 4.3 and later. */
  TIMESTAMP_LTZ_NANOS(null, ValueKind.TIME),
  /** TIMESTAMP_NTZ(7) to (9) of Spark 4.3 and later. */
  TIMESTAMP_NTZ_NANOS(null, ValueKind.TIME),
  DATE(DateType.class, ValueKind.TIME),
  /** Spark 4.1 and later; LONG as microseconds since midnight, only on request. */
  TIME(null, null),
  /** LONG as microseconds, only on request. */
  DAY_TIME_INTERVAL(DayTimeIntervalType.class, null),
  YEAR_MONTH_INTERVAL(YearMonthIntervalType.class, null),
  DOUBLE_ARRAY(null, ValueKind.ARRAY),
  /** Arrays of integers. */
  LONG_ARRAY(null, ValueKind.ARRAY),
  OTHER_ARRAY(null, null),
  STRUCT(StructType.class, null),
  MAP(MapType.class, null),
  VARIANT(null, null),
  NULL(NullType.class, null),
  UNKNOWN(null, null);

  private static final List<SparkType> ALL = List.of(values());

  private final Class<?> sparkClass; // null if the class alone does not identify the kind
  private final ValueKind valueKind;

  SparkType(Class<?> sparkClass, ValueKind valueKind) {
    this.sparkClass = sparkClass;
    this.valueKind = valueKind;
  }

  /** The engine's kind for values of this type; null if they have no column type of their own. */
  public ValueKind valueKind() {
    return valueKind;
  }

  /** Whether it is written as microseconds in a LONG column, if that is requested. */
  boolean isDuration() {
    return this == TIME || this == DAY_TIME_INTERVAL;
  }

  /** The kind of a Spark type, or {@link #UNKNOWN}. */
  public static SparkType of(DataType type) {
    for (int i = 0; i < ALL.size(); i++) { // no iterator: JSON columns call this for each value
      SparkType kind = ALL.get(i);
      if (kind.sparkClass != null && kind.sparkClass.isInstance(type)) {
        return kind;
      }
    }
    if (type instanceof ArrayType) {
      return switch (of(leaf(type))) {
        case DOUBLE, FLOAT -> DOUBLE_ARRAY;
        case BYTE, SHORT, INT, LONG -> LONG_ARRAY;
        default -> OTHER_ARRAY;
      };
    }
    if (type instanceof UserDefinedType) {
      return UNKNOWN; // Spark names a TimeUDT "time"
    }
    // Types that not every supported Spark has are recognized by name, without the precision.
    String name = type.typeName();
    return switch (name.split("\\(", 2)[0]) {
      case "variant" -> VARIANT;
      case "time" -> TIME;
      case "timestamp_ltz" -> TIMESTAMP_LTZ_NANOS;
      case "timestamp_ntz" -> TIMESTAMP_NTZ_NANOS;
      case "char", "varchar" -> STRING;
      default -> UNKNOWN;
    };
  }

  /**
   * A column's type as it was declared. In a query, a CHAR(n) or VARCHAR(n) is a String with a
   * note.
   */
  static DataType declared(StructField field) {
    return of(field.dataType()) == STRING && field.metadata().contains(OutdatedLengths.NOTE)
        ? DataType.fromDDL(field.metadata().getString(OutdatedLengths.NOTE))
        : field.dataType();
  }

  /** Names a type for messages. For a UDT, the SQL name alone is the misleading storage type. */
  static String displayName(DataType type) {
    if (type instanceof UserDefinedType<?> udt) {
      String name = udt.pyUDT() == null ? udt.getClass().getName() : udt.pyUDT();
      return name + " (user-defined, stored as " + udt.sqlType().sql() + ")";
    }
    return type.sql();
  }

  /** The element type of nested arrays. */
  public static DataType leaf(DataType type) {
    return type instanceof ArrayType array ? leaf(array.elementType()) : type;
  }

  /** How deep arrays are nested. */
  public static int dimensions(DataType type) {
    return type instanceof ArrayType array ? 1 + dimensions(array.elementType()) : 0;
  }

  /** Whether a value of this kind may be written to a column of that type. */
  public boolean fits(QwpType target) {
    return valueKind == null ? isDuration() && target == QwpType.LONG : valueKind.fits(target);
  }

  /** The allowed target types in DDL form, for messages. */
  List<String> targets() {
    return Stream.of(QwpType.values()).filter(this::fits).map(SparkType::ddl).distinct().toList();
  }

  private static String ddl(QwpType type) {
    return switch (type) {
      case DECIMAL64, DECIMAL128, DECIMAL256 -> "DECIMAL";
      case TIMESTAMP_NANOS -> "TIMESTAMP_NS";
      case DOUBLE_ARRAY, LONG_ARRAY -> "DOUBLE[]";
      default -> type.name();
    };
  }

  /** Finds the first type, at any depth, that cannot be written even as JSON. */
  static Optional<DataType> unknownIn(DataType type) {
    if (type instanceof StructType struct) {
      return Stream.of(struct.fields())
          .map(field -> unknownIn(field.dataType()))
          .flatMap(Optional::stream)
          .findFirst();
    } else if (type instanceof ArrayType array) {
      return unknownIn(array.elementType());
    } else if (type instanceof MapType map) {
      return unknownIn(map.keyType()).or(() -> unknownIn(map.valueType()));
    }
    return of(type) == UNKNOWN ? Optional.of(type) : Optional.empty();
  }

  /**
   * Whether it is a number with a fraction that can be the designated timestamp. A Float is too
   * coarse.
   */
  public boolean isFractionalTime() {
    return this == DOUBLE || this == DECIMAL;
  }

  /** Whether its values have nanoseconds. */
  public boolean isNanos() {
    return this == TIMESTAMP_LTZ_NANOS || this == TIMESTAMP_NTZ_NANOS;
  }

  /** Whether {@code unsupported=json} can write this kind as JSON text. */
  public boolean fitsJson() {
    return switch (this) {
      case STRUCT, MAP, VARIANT, OTHER_ARRAY, LONG_ARRAY, DAY_TIME_INTERVAL, YEAR_MONTH_INTERVAL ->
          true;
      default -> false;
    };
  }
}
