package org.questdbsf.staged.request;

import java.util.Locale;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.Sql;

/**
 * The column by which an append leaves out its <i>outdated</i> rows: those whose stored row has a
 * higher version. Null is the lowest version.
 *
 * @param outdated takes the number of such rows in each transaction, on any thread
 */
public record VersionColumn(String name, LongConsumer outdated) {
  /** Whether the server can compare values of this type, in the order that Spark gives them. */
  public static boolean isComparable(String type) {
    return conversion(type).isPresent();
  }

  private static Optional<String> conversion(String type) {
    return Optional.ofNullable(
        switch (type.toUpperCase(Locale.ROOT).replaceFirst("\\(.*", "")) {
          case "INT", "LONG", "FLOAT", "DOUBLE", "DECIMAL" -> "%s";
          case "DATE", "TIMESTAMP", "TIMESTAMP_NS" -> "cast(%s AS long)";
          case "BOOLEAN", "BYTE", "SHORT" -> "cast(%s AS int)";
          // Only VARCHAR is compared by its UTF-8 bytes, as Spark's strings are.
          case "VARCHAR", "STRING", "SYMBOL", "CHAR", "UUID" -> "cast(%s AS varchar)";
          default -> null;
        });
  }

  /** The SQL for the version of a row of this table, which has the alias {@code s}. */
  public String sql(TableDescription table) {
    String type = table.columnType(name).orElse("none");
    return conversion(type)
        .orElseThrow(
            () ->
                Obstacle.of(
                        ErrorCode.TYPE_UNSUPPORTED,
                        "QuestDB cannot compare version_column '%s', whose stored type is %s"
                            .formatted(name, type))
                    .advising("Set version_column to a stored number, timestamp or string."))
        .formatted("s." + Sql.identifier(name));
  }

  /** The condition that one result of {@link #sql} is higher than another. */
  public String isHigher(TableDescription table, String one, String other) {
    // The server's operators take floating-point numbers within 1e-10 of each other as equal.
    boolean isFloat = table.columnType(name).orElseThrow().matches("FLOAT|DOUBLE");
    return ("%1$s IS NOT NULL AND (%2$s IS NULL OR "
            + (isFloat ? "sign(%1$s - %2$s) > 0)" : "%1$s > %2$s)"))
        .formatted(one, other);
  }
}
