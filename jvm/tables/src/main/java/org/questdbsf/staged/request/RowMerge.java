package org.questdbsf.staged.request;

import java.util.Map;

/**
 * What Spark has computed for a MERGE, an UPDATE, or a DELETE with a subquery. It stages a whole
 * row for each update and insert, and the keys of each row to delete. Storing them is right only if
 * those keys select the updated and deleted rows, and no others.
 *
 * <p>If an insert has the keys of a deleted row, only the insert is staged, and replaces that row
 * as an update would. So the staged keys stay distinct, which the commit and its recovery rely on.
 *
 * @param statement MERGE, UPDATE or DELETE
 * @param updates how many of the staged rows are new versions of stored rows
 * @param inserts how many of them are new rows, which may replace only a deleted row
 * @param keptValues for each column that a read and a write could alter, how many of the new rows
 *     must have the value of the row that they replace
 */
public record RowMerge(
    String statement, long updates, long inserts, Deletes deletes, Map<String, Long> keptValues) {
  /** The advice for a column that a read and a write would alter. */
  public static final String READ_EXACTLY =
      "Use a catalog with record_types=off, and without nanos, ntz_zone and column_types.";

  /**
   * The rows to delete.
   *
   * @param rows those for which a staged row only names the keys
   * @param tasks how many tasks send these. They are the job's last ones, and send no other row
   * @param reinserted the others, whose keys an insert has
   */
  public record Deletes(long rows, int tasks, long reinserted) {
    public static final Deletes NONE = new Deletes(0, 0, 0);

    public long total() {
      return rows + reinserted;
    }
  }

  /** Another writer has changed or added a row that the statement would replace. */
  public Obstacle conflict() {
    return Obstacle.conflict(
        "another writer has changed a row that this %s would replace".formatted(statement));
  }

  /** How many rows the table gets. */
  public long newRows() {
    return updates + inserts;
  }

  /** How many rows the table loses. */
  public long oldRows() {
    return updates + deletes.total();
  }

  /** How many rows are staged. */
  public long rows() {
    return newRows() + deletes.rows;
  }
}
