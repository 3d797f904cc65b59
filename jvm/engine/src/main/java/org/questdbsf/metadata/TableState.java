package org.questdbsf.metadata;

import java.util.Map;
import org.questdbsf.net.sql.SqlFailure;

/**
 * A table with all that decides how rows are written to it.
 *
 * @param table null if it does not exist, or SQL cannot tell
 * @param recorded its Spark types; null if the record was not asked, had changes in its log or
 *     could not be read, or if the table may inherit some
 * @param newestMicros the time of its newest row, if its rows may expire; else the smallest long
 * @param settled whether neither the table nor the record had changes in its log
 * @param failure why the server does not describe the table, or null
 */
public record TableState(
    TableDescription table,
    Map<String, RecordedType> recorded,
    ReadOnlyPartitions readOnly,
    long newestMicros,
    boolean settled,
    SqlFailure failure) {
  public static final TableState MISSING = of(null, null);

  /** A state with nothing but a description or a failure. */
  public static TableState of(TableDescription table, SqlFailure failure) {
    return new TableState(table, Map.of(), ReadOnlyPartitions.NONE, Long.MIN_VALUE, true, failure);
  }

  /** Returns this state, or throws its failure. */
  public TableState orThrow() throws SqlFailure {
    if (failure != null) {
      throw failure;
    }
    return this;
  }

  /** Whether the server has a record of types, and this state does not tell what that says. */
  public boolean lacksRecord() {
    return recorded == null && table != null && table.besideRecord();
  }

  /** Returns a copy with these recorded types. */
  public TableState with(Map<String, RecordedType> types) {
    return new TableState(table, types, readOnly, newestMicros, settled, failure);
  }

  /** Returns a copy with these read-only partitions. */
  public TableState with(ReadOnlyPartitions partitions) {
    return new TableState(table, recorded, partitions, newestMicros, settled, failure);
  }

  /**
   * A number by which two processes can compare the table, its columns and their recorded types.
   */
  public long digest() {
    return CacheEntry.hash(table + " " + recorded);
  }
}
