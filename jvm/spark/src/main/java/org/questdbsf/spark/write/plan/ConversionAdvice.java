package org.questdbsf.spark.write.plan;

import org.apache.spark.sql.types.StructField;

/** Names the functions of Spark that convert a refused column without changing its values. */
final class ConversionAdvice {
  private ConversionAdvice() {}

  /**
   * For a time that is a number with a fraction. A plain cast would take any unit for seconds, and
   * may cut the last microsecond off a DOUBLE.
   */
  static String toTime(StructField field, String unit) {
    String advice = conversion(field, unit);
    return SparkType.of(field.dataType()) == SparkType.FLOAT
        ? advice
            + ". A FLOAT has already rounded a recent timestamp by up to a minute, so if the source"
            + " has more digits, read the column as a DOUBLE instead"
        : advice;
  }

  private static String conversion(StructField field, String unit) {
    String column = "`" + field.name().replace("`", "``") + "`";
    String seconds =
        "convert it with timestamp_seconds(CAST(%s AS DECIMAL(18,6))), which rounds to microseconds"
            + " and needs no timestamp_unit";
    return switch (unit) {
      case "s" -> seconds.formatted(column);
      case "ms" -> seconds.formatted(column + " / 1000");
      case "us", "ns" -> "convert it with try_cast(round(%s) AS LONG)".formatted(column);
      default -> "if it counts seconds, " + seconds.formatted(column);
    };
  }
}
