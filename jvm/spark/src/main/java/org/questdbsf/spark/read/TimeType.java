package org.questdbsf.spark.read;

import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.spark.internals.NanosTimestamps;

/**
 * Spark's types for times, measured in nanoseconds. Those with 7 to 9 digits exist since Spark 4.3,
 * so they are known by name and reached by reflection.
 */
public final class TimeType {
  public static final long MICRO = 1_000;
  static final long DAY = 86_400_000_000_000L;

  private static final Pattern NANOS = Pattern.compile("(?i)timestamp_[ln]tz\\(([789])\\)");

  private TimeType() {}

  /** The nanoseconds between two neighbouring values of a Spark type; 0 if it is no time. */
  public static long step(DataType type) {
    Matcher nanos = NANOS.matcher(type.typeName());
    if (nanos.matches()) {
      return (long) Math.pow(10, 9 - Integer.parseInt(nanos.group(1)));
    }
    if (type.equals(DataTypes.DateType)) {
      return DAY;
    }
    return type.equals(DataTypes.TimestampType) || type.equals(DataTypes.TimestampNTZType)
        ? MICRO
        : 0;
  }

  public static boolean isWallClock(DataType type) {
    return type.typeName().startsWith("timestamp_ntz");
  }

  /** The nanoseconds since 1970 of a literal of Spark. */
  public static BigInteger nanosOf(Object value, DataType type) {
    if (value instanceof Number number) {
      return BigInteger.valueOf(number.longValue()).multiply(BigInteger.valueOf(step(type)));
    }
    NanosTimestamps.requireKnown();
    return BigInteger.valueOf(NanosTimestamps.micros(value))
        .multiply(BigInteger.valueOf(MICRO))
        .add(BigInteger.valueOf(NanosTimestamps.nanosInMicro(value)));
  }
}
