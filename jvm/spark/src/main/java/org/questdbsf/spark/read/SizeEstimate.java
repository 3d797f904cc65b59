package org.questdbsf.spark.read;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.apache.spark.sql.connector.read.Statistics;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StringType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.read.Select;
import org.slf4j.Logger;

/**
 * An upper bound for the size of a scan. Spark broadcasts what seems small, so a size that is not
 * known is left open and never guessed.
 */
record SizeEstimate(OptionalLong sizeInBytes, OptionalLong numRows) implements Statistics {
  private static final Logger LOG = EscapingLogger.of(SizeEstimate.class);

  /** The bytes that Spark's estimates add to each row. A text's offset and length take as many. */
  private static final int OVERHEAD_BYTES = 8;

  /** More rows than this are too many to broadcast by default, so their texts are not measured. */
  static final long MAX_MEASURED_ROWS = 2_000_000;

  /**
   * Estimates a scan, and asks the server for the length of its texts, binaries and arrays.
   *
   * @param rows an upper bound for the rows of the scan
   * @param measurable a part of the table that holds these rows; empty if it is too costly to read
   */
  static SizeEstimate of(
      List<ReadColumn> columns,
      OptionalLong rows,
      Supplier<Optional<Select>> measurable,
      ServerTables server) {
    long width = OVERHEAD_BYTES;
    List<String> sums = new ArrayList<>();
    List<String> varying = new ArrayList<>();
    for (ReadColumn column : columns) {
      Optional<String> length = length(column);
      length.ifPresent(bytes -> sums.add("sum(" + bytes + ")"));
      length.ifPresent(bytes -> varying.add(Sql.identifier(column.name())));
      width += length.isPresent() ? OVERHEAD_BYTES : fixedWidth(column);
    }
    if (rows.isEmpty()) {
      return new SizeEstimate(OptionalLong.empty(), rows);
    }
    long bytes = rows.getAsLong() * width;
    if (!sums.isEmpty() && rows.getAsLong() > 0) {
      long[] measured =
          measurable.get().flatMap(part -> measure(part.with(varying), sums, server)).orElse(null);
      if (measured == null) {
        return new SizeEstimate(OptionalLong.empty(), rows);
      }
      bytes += Arrays.stream(measured).sum();
    }
    return new SizeEstimate(OptionalLong.of(bytes), rows);
  }

  /**
   * Aggregates of some rows, with 0 for null. Empty if the server refuses, since no result needs
   * them.
   */
  static Optional<long[]> measure(Select rows, List<String> functions, ServerTables server) {
    String query =
        rows.limit() < 0 ? rows.aggregated(functions, "").sql() : rows.ofLimited(functions);
    return server.run((sql, host) -> {
      try {
        return sql.queryAside(host, query).rows().stream().findFirst().map(SizeEstimate::numbers);
      } catch (SqlFailure e) {
        LOG.info("Planning goes on without a size: {}", e.describe());
        return Optional.empty();
      }
    });
  }

  private static long[] numbers(List<Object> row) {
    return row.stream().mapToLong(value -> value instanceof Number n ? n.longValue() : 0).toArray();
  }

  private static int fixedWidth(ReadColumn column) {
    return column.dataType() instanceof StringType
        ? OVERHEAD_BYTES + TextVector.maxLength(column.type().orElseThrow())
        : column.dataType().defaultSize();
  }

  /** SQL for at least the bytes of a value, if they vary. The length of a null is -1. */
  static Optional<String> length(ReadColumn column) {
    if (column.dataType() instanceof NumericType || TimeType.step(column.dataType()) > 0) {
      return Optional.empty(); // also an aggregate, whose name is SQL
    }
    String name = Sql.identifier(column.name());
    String ofUtf16 = "3L * (length(" + name + ") + 1)";
    return column
        .type()
        .map(type ->
            switch (type.type()) {
              case VARCHAR ->
                  column.serverType().equals("STRING")
                      ? ofUtf16
                      : "length_bytes(" + name + ") + 1L";
              case SYMBOL -> ofUtf16;
              case BINARY -> "length(" + name + ") + 1L";
              case DOUBLE_ARRAY, LONG_ARRAY -> ofArray(name, type);
              default -> null;
            });
  }

  /** Each inner array has a header of its own, which counts as two more elements. */
  private static String ofArray(String name, ColumnType type) {
    StringBuilder bytes = new StringBuilder("8L");
    for (int dimension = 1; dimension <= type.precision(); dimension++) {
      bytes.append(" * (dim_length(%s, %s) + 2)".formatted(name, dimension));
    }
    return bytes.toString();
  }
}
