package org.questdbsf.read;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.questdbsf.net.sql.SqlResult;

/**
 * How a table is stored, as far as that changes the way in which a server evaluates a filter.
 *
 * @param parquet whether a partition is stored as Parquet, as one in cold storage is
 * @param unknown whether the server reports something about the table with which no filter was
 *     tested, such as a new kind of index
 */
public record TableFeatures(boolean parquet, boolean unknown) {
  /** The features of something that is not examined. */
  public static final TableFeatures UNKNOWN = new TableFeatures(false, true);

  /**
   * A posting index may also cover other columns, which {@link Select} tells servers not to use.
   */
  private static final Set<String> INDEXES =
      Set.of("BITMAP", "POSTING", "POSTING DELTA", "POSTING EF");

  private static final Set<String> OF_COLUMNS =
      Set.of(
          ("column type indexed indexBlockCapacity symbolCached symbolCapacity symbolTableSize"
                  + " designated upsertKey indexType indexInclude")
              .split(" "));

  private static final Set<String> OF_PARTITIONS =
      Set.of(
          "readOnly active attached detached attachable hasParquetGenerated isParquet isRemotelyServed"
              .split(" "));

  /** Reads the result of {@code table_columns()}. */
  static TableFeatures ofColumns(SqlResult columns) {
    boolean unknown = !OF_COLUMNS.containsAll(inUse(columns, TableFeatures::isSet));
    for (int row = 0; row < columns.rows().size(); row++) {
      unknown |=
          isSet(columns, row, "indexType") && !INDEXES.contains(columns.value(row, "indexType"));
    }
    return new TableFeatures(false, unknown);
  }

  /**
   * Reads fields of {@code table_partitions()}. Only a flag counts, because new counters and times
   * say nothing about how rows are stored.
   */
  static TableFeatures ofPartitions(SqlResult partitions) {
    return ofFlags(inUse(partitions, Boolean.TRUE::equals));
  }

  /** The features of a partition that has these flags set. */
  static TableFeatures ofFlags(List<String> flags) {
    return new TableFeatures(
        flags.contains("isParquet") || flags.contains("isRemotelyServed"),
        !OF_PARTITIONS.containsAll(flags));
  }

  TableFeatures or(TableFeatures other) {
    return new TableFeatures(parquet || other.parquet, unknown || other.unknown);
  }

  private static List<String> inUse(SqlResult result, Predicate<Object> counts) {
    return IntStream.range(0, result.columns().size())
        .filter(i -> result.rows().stream().anyMatch(row -> counts.test(row.get(i))))
        .mapToObj(result.columns()::get)
        .toList();
  }

  private static boolean isSet(SqlResult result, int row, String field) {
    return result.columns().contains(field) && isSet(result.value(row, field));
  }

  private static boolean isSet(Object value) {
    return Boolean.TRUE.equals(value) || (value instanceof String text && !text.isEmpty());
  }
}
