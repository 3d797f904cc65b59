package org.questdbsf.net.sql;

import java.util.List;

/**
 * The answer of {@code /exec}.
 *
 * @param columns names of the columns; empty for a statement that returns no rows
 * @param types QuestDB's names of their types, in the same order. With rows of a statement that is
 *     too long for a URL, STRING is called VARCHAR
 * @param rows the values as JSON has them: String, Long (a whole number that fits), Double (any
 *     other number), Boolean, null, List of these for arrays
 * @param updated what the server reports for an UPDATE: a number of rows, or for a WAL table the
 *     number of the transaction. Has no meaning for another statement
 */
public record SqlResult(
    List<String> columns, List<String> types, List<List<Object>> rows, long updated) {
  /** The result of a query. */
  public SqlResult(List<String> columns, List<String> types, List<List<Object>> rows) {
    this(columns, types, rows, 0);
  }

  /**
   * The value in a row of the column with this name.
   *
   * @throws IllegalArgumentException if there is no such column
   */
  public Object value(int row, String column) {
    int i = columns.indexOf(column);
    if (i < 0) {
      throw new IllegalArgumentException("no column " + column + " in " + columns);
    }
    return rows.get(row).get(i);
  }
}
