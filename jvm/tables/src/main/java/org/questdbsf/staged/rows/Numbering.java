package org.questdbsf.staged.rows;

import java.util.Collection;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;

/**
 * How Spark tasks number the rows that they send to a staging table, so that retries cause no
 * duplicates. A staging table holds a write's rows until all are there. The numbers go to an extra
 * LONG column, {@link #COLUMN}, which never reaches the user's table.
 *
 * <p>The upper 32 bits are the task attempt, so that rows of failed attempts can be left out. The
 * lower 32 bits are the row's number. The column is a deduplication key, so that a resent row
 * replaces itself. That key costs the server most where millions of rows have the same timestamp.
 * The numbers also keep rows with equal user keys apart, so that every row can be counted. They
 * rise in the order of a task's rows, with gaps where the task has rejected a row.
 */
public enum Numbering {
  /** The lower half counts the attempt's rows. */
  ROWS,
  /**
   * Rows are not numbered, because the column does not fit into the table, as with 2,048 columns.
   * Duplicates cannot be left out then, so a surplus of rows fails the write.
   */
  NONE;

  public static final String COLUMN = "_staged_row";

  /** The attempt of the survivors: the target's own rows, which a rewrite inserts again. */
  public static final long SURVIVORS = -1;

  /** The attempt of a row, in SQL. */
  static final String ATTEMPT = COLUMN + " / " + (1L << Integer.SIZE);

  /**
   * Returns a supplier of the column's value for each successive row of the Spark task attempt with
   * this id.
   */
  public LongSupplier of(long taskId) {
    long[] next = {attempt(taskId) << Integer.SIZE};
    return () -> next[0]++;
  }

  /** The survivors of some times in a staging table. */
  public static RowSet survivorsIn(TimeRanges times) {
    String marked = COLUMN + " < 0";
    return RowSet.of(times, new RowFilter(marked, marked, Set.of(COLUMN)));
  }

  /** Cuts Spark's id to 31 bits, so that the column's values are never negative. */
  static long attempt(long taskId) {
    return taskId & Integer.MAX_VALUE;
  }

  /**
   * Whether {@link #COLUMN} can be added beside the table's columns and those that the rows bring.
   */
  public static boolean fits(TableDescription table, Collection<String> rowColumns) {
    Set<String> all =
        Stream.concat(table.columns().keySet().stream(), rowColumns.stream())
            .map(Names::fold)
            .collect(Collectors.toSet());
    return all.size() < QwpLimits.MAX_COLUMNS && !all.contains(COLUMN);
  }
}
