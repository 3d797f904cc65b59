package org.questdbsf.staged.request;

import java.util.Map;

/**
 * What Spark has computed for a MERGE or an UPDATE. Its staged rows are whole rows, which one
 * upsert stores. That is right only if the upsert replaces the updated rows and no others.
 *
 * @param statement MERGE or UPDATE
 * @param updates how many of the staged rows are new versions of stored rows
 * @param inserts how many of them are meant to replace no row
 * @param keptValues for each column that a read and a write could alter, how many of the updates
 *     must leave it as it is
 */
public record RowMerge(String statement, long updates, long inserts, Map<String, Long> keptValues) {
  /** The advice for a column that a read and a write would alter. */
  public static final String READ_EXACTLY =
      "Use a catalog with record_types=off, and without nanos, ntz_zone and column_types.";

  /** Another writer has changed or added a row that the upsert would replace. */
  public Obstacle conflict() {
    return Obstacle.conflict(
        "another writer has changed a row that this %s would replace".formatted(statement));
  }

  public long rows() {
    return updates + inserts;
  }
}
