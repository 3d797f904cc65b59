package org.questdbsf.spark.read;

import java.io.Serializable;
import java.util.Locale;
import java.util.Optional;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fit.ColumnType;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;

/**
 * A column of a table or query, and how Spark sees it.
 *
 * @param name the column's name
 * @param serverType its type as the server spells it, for example {@code DECIMAL(9,3)}
 * @param nanos how it is read if it is a TIMESTAMP_NS
 */
public record ReadColumn(String name, String serverType, Nanos nanos) implements Serializable {
  private static final String TYPE_METADATA = "questdb.type";
  private static final String UNIT_METADATA = "questdb.unit";

  /** A server cannot send decimals of up to this many digits. */
  private static final int MAX_SMALL_DIGITS = 9;

  /** How a TIMESTAMP_NS is read. Spark's Timestamp has microseconds. */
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

  /** A column of any type; one that cannot be read fails only {@link #requireReadable}. */
  public static ReadColumn of(String name, String serverType, Nanos nanos) {
    return new ReadColumn(name, serverType, nanos);
  }

  /** A column whose nanoseconds, if any, are read as a Long. */
  public static ReadColumn of(String name, String serverType) {
    return of(name, serverType, Nanos.LONG);
  }

  /** The parsed type, in which STRING is VARCHAR; empty if the column cannot be read. */
  public Optional<ColumnType> type() {
    return ColumnType.find(serverType);
  }

  /**
   * Returns the type of a column that can be read.
   *
   * @throws SfException TYPE_UNSUPPORTED for any other column
   */
  public ColumnType requireReadable() {
    String message =
        "column '%s' of type %s cannot be read. Select the other columns, or cast it in the option"
            + " query; see `questdb-sf manual reading`.";
    return type()
        .orElseThrow(
            () -> new SfException(ErrorCode.TYPE_UNSUPPORTED, message.formatted(name, serverType)));
  }

  /** The Spark column, with {@code questdb.type} so that the sink writes the same type. */
  public StructField field() {
    MetadataBuilder metadata = new MetadataBuilder().putString(TYPE_METADATA, serverType);
    if (nanos == Nanos.LONG && type().equals(Optional.of(ColumnType.of(QwpType.TIMESTAMP_NANOS)))) {
      metadata.putString(UNIT_METADATA, "ns");
    }
    return DataTypes.createStructField(name, dataType(), true, metadata.build());
  }

  /** The Spark type. A column that cannot be read is listed as Binary. */
  public DataType dataType() {
    return type().map(this::dataType).orElse(DataTypes.BinaryType);
  }

  private DataType dataType(ColumnType type) {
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

  /** The column in a select list. */
  public String expression() {
    return expression(Sql.identifier(name));
  }

  /** An SQL expression of this column's type, in a form that a server can send. */
  public String expression(String value) {
    return type()
        .filter(type -> type.type() == QwpType.DECIMAL64 && type.precision() <= MAX_SMALL_DIGITS)
        .map(type -> "cast(" + value + " AS DECIMAL(18," + type.scale() + "))")
        .orElse(value);
  }
}
