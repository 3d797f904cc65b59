package org.questdbsf.read;

import java.util.List;
import java.util.Set;
import org.questdbsf.net.sql.SqlResult;

/**
 * How a table is stored, as far as that changes the way in which a server evaluates a filter.
 *
 * @param parquet whether a partition is stored as Parquet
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
          ("index partitionBy name minTimestamp maxTimestamp numRows diskSize diskSizeHuman"
                  + " readOnly active attached detached attachable hasParquetGenerated isParquet"
                  + " parquetFileSize")
              .split(" "));

  /** Reads the results of {@code table_columns()} and {@code table_partitions()}. */
  static TableFeatures of(SqlResult columns, SqlResult partitions) {
    boolean unknown =
        hasUnknown(columns, OF_COLUMNS, false) || hasUnknown(partitions, OF_PARTITIONS, true);
    for (int row = 0; row < columns.rows().size(); row++) {
      unknown |=
          isSet(columns, row, "indexType") && !INDEXES.contains(columns.value(row, "indexType"));
    }
    boolean parquet = false;
    for (int row = 0; row < partitions.rows().size(); row++) {
      parquet |= isSet(partitions, row, "isParquet");
    }
    return new TableFeatures(parquet, unknown);
  }

  /**
   * Whether a field that this version does not know is in use.
   *
   * @param flagsOnly whether only a flag counts, because new counters and times say nothing about
   *     how rows are stored
   */
  private static boolean hasUnknown(SqlResult result, Set<String> known, boolean flagsOnly) {
    for (List<Object> row : result.rows()) {
      for (int i = 0; i < row.size(); i++) {
        boolean counts = flagsOnly ? Boolean.TRUE.equals(row.get(i)) : isSet(row.get(i));
        if (counts && !known.contains(result.columns().get(i))) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isSet(SqlResult result, int row, String field) {
    return result.columns().contains(field) && isSet(result.value(row, field));
  }

  private static boolean isSet(Object value) {
    return Boolean.TRUE.equals(value) || (value instanceof String text && !text.isEmpty());
  }
}
