package org.questdbsf.spark.read;

import java.io.Serializable;
import java.math.BigDecimal;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StringType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.read.ServerColumn;
import org.questdbsf.spark.read.catalyst.DateTrunc;

/**
 * A column of a table or query, and how Spark sees it.
 *
 * @param name the column's name on the server
 * @param serverType its type as the server spells it, for example {@code DECIMAL(9,3)}
 * @param label its name in Spark, which a user's schema may spell in another case
 * @param dataType its type in Spark; Binary if it cannot be read
 * @param zone the zone whose wall clock shows its times; UTC for all but timestamps without a zone
 * @param truncates whether digits that the Spark type lacks are dropped instead of refused
 * @param dateTrunc what Spark sees of each time; null for the time itself
 */
public record ReadColumn(
    String name,
    String serverType,
    String label,
    DataType dataType,
    ZoneId zone,
    boolean truncates,
    DateTrunc dateTrunc)
    implements ServerColumn, Serializable {
  private static final String TYPE_METADATA = "questdb.type";
  private static final String UNIT_METADATA = "questdb.unit";

  /** How a TIMESTAMP_NS is read if nothing else says so. Spark's Timestamp has microseconds. */
  public enum Nanos {
    /** As a Long of nanoseconds since 1970, which loses nothing. The default. */
    LONG,
    /** As a Timestamp; a value with digits below a microsecond fails the read. */
    TIMESTAMP,
    /** As a Timestamp, rounded down to microseconds. */
    TRUNCATE;

    /** The mode that a valid value of the option {@code nanos} names. */
    public static Nanos of(String option) {
      return valueOf(option.toUpperCase(Locale.ROOT));
    }
  }

  /** A column with its default Spark type. One that cannot be read fails only when it is used. */
  public static ReadColumn of(String name, String serverType, Nanos nanos) {
    Optional<ColumnType> type = ColumnType.find(serverType);
    DataType dataType = type.map(known -> byDefault(known, nanos)).orElse(DataTypes.BinaryType);
    boolean truncates =
        nanos == Nanos.TRUNCATE && type.equals(Optional.of(ColumnType.of(QwpType.TIMESTAMP_NANOS)));
    return new ReadColumn(name, serverType, name, dataType, ZoneOffset.UTC, truncates, null);
  }

  /** A column whose nanoseconds, if any, are read as a Long. */
  public static ReadColumn of(String name, String serverType) {
    return of(name, serverType, Nanos.LONG);
  }

  private static DataType byDefault(ColumnType type, Nanos nanos) {
    return switch (type.type()) {
      case BOOLEAN -> DataTypes.BooleanType;
      case BYTE -> DataTypes.ByteType;
      case SHORT -> DataTypes.ShortType;
      case INT -> DataTypes.IntegerType;
      case LONG -> DataTypes.LongType;
      case FLOAT -> DataTypes.FloatType;
      case DOUBLE -> DataTypes.DoubleType;
      case TIMESTAMP, DATE -> DataTypes.TimestampType;
      case TIMESTAMP_NANOS -> nanos == Nanos.LONG ? DataTypes.LongType : DataTypes.TimestampType;
      case DECIMAL64, DECIMAL128 -> DataTypes.createDecimalType(type.precision(), type.scale());
      case BINARY -> DataTypes.BinaryType;
      case DOUBLE_ARRAY, LONG_ARRAY -> arrayType(type.precision());
      case SYMBOL, VARCHAR, CHAR, UUID, LONG256, IPV4, GEOHASH, DECIMAL256 -> DataTypes.StringType;
    };
  }

  private static DataType arrayType(int dimensions) {
    return dimensions == 0
        ? DataTypes.DoubleType
        : DataTypes.createArrayType(arrayType(dimensions - 1));
  }

  /** The same column with another Spark type; the zone counts only for wall-clock times. */
  public ReadColumn as(DataType wanted, ZoneId wallClock) {
    ZoneId shown = TimeType.isWallClock(wanted) ? wallClock.normalized() : ZoneOffset.UTC;
    boolean cuts = truncates && !wanted.equals(DataTypes.DateType);
    return new ReadColumn(name, serverType, label, wanted, shown, cuts, dateTrunc);
  }

  /** The same column under another name in Spark. */
  ReadColumn labelled(String other) {
    return new ReadColumn(name, serverType, other, dataType, zone, truncates, dateTrunc);
  }

  /** An SQL expression whose values are read like those of this column. */
  ReadColumn computedBy(String sql) {
    return new ReadColumn(sql, serverType, sql, dataType, zone, truncates, dateTrunc);
  }

  /** The same times, as a function gives them. */
  ReadColumn through(DateTrunc function) {
    return new ReadColumn(name, serverType, label, dataType, zone, truncates, function);
  }

  /** Whether Spark compares its texts by a collation, which no server knows. */
  boolean isCollated() {
    return dataType instanceof StringType && !dataType.equals(DataTypes.StringType);
  }

  /** Whether the column is a number that is read as another type of number. */
  boolean isConvertedNumber() {
    return type()
        .filter(type ->
            !type.isTime() && !type.isText() && !dataType.equals(byDefault(type, Nanos.LONG)))
        .isPresent();
  }

  /** The Spark column, with {@code questdb.type} so that the sink writes the same type. */
  public StructField field() {
    MetadataBuilder metadata = new MetadataBuilder().putString(TYPE_METADATA, serverType);
    if (dataType.equals(DataTypes.LongType) && type().filter(ColumnType::isTime).isPresent()) {
      metadata.putString(
          UNIT_METADATA, is(QwpType.DATE) ? "ms" : is(QwpType.TIMESTAMP) ? "us" : "ns");
    }
    return DataTypes.createStructField(label, dataType, true, metadata.build());
  }

  @Override
  public long stepNanos() {
    return TimeType.step(dataType);
  }

  @Override
  public BigDecimal numberOf(Object value) {
    if (stepNanos() > 0) {
      return new BigDecimal(TimeType.nanosOf(value, dataType));
    }
    if (value instanceof Decimal decimal) {
      return decimal.toJavaBigDecimal();
    }
    return BigDecimal.valueOf(((Number) value).longValue());
  }

  @Override
  public boolean isValidText(Object value) {
    return UTF8String.fromString(value.toString()).equals(value);
  }
}
