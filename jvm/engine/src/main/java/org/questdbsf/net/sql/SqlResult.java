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
 */
public record SqlResult(List<String> columns, List<String> types, List<List<Object>> rows) {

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
