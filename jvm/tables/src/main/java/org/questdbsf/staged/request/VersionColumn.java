package org.questdbsf.staged.request;

import java.util.Locale;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;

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
          case "INT", "LONG", "DECIMAL" -> "%s";
          // The server takes numbers within 1e-10 as equal. A power of two scales them exactly.
          case "FLOAT", "DOUBLE" -> "(cast(%s AS double) * " + Math.scalb(1.0, 100) + ")";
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
        .orElseThrow(() ->
            Obstacle.of(
                    ErrorCode.TYPE_UNSUPPORTED,
                    "QuestDB cannot compare version_column '%s', whose stored type is %s"
                        .formatted(name, type))
                .advising("Set version_column to a stored number, timestamp or string."))
        .formatted("s." + Sql.identifier(name));
  }
}
