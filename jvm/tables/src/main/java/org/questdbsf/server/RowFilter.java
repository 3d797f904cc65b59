package org.questdbsf.server;

import java.util.List;
import java.util.Set;
import org.questdbsf.filter.ValueLists;

/**
 * A condition on the columns of a table.
 *
 * @param sql QuestDB's SQL with unqualified column names, true exactly for the matching rows
 * @param shown the condition as the user would recognize it, for messages
 * @param columns the names of the columns that the condition reads
 * @param lists the values that the SQL looks up in a temporary table; see {@link ValueLists}
 * @param join brings in further columns that the SQL reads
 */
public record RowFilter(
    String sql, String shown, Set<String> columns, List<List<String>> lists, Join join) {
  /** A LEFT JOIN that follows the table {@code s}, and gives each of its rows one match at most. */
  public interface Join {
    Join NONE = times -> "";

    /** The SQL, after a space, for the rows of these times. */
    String sql(TimeRanges times);
  }

  /** A filter of the table's own columns. */
  public RowFilter(String sql, String shown, Set<String> columns, List<List<String>> lists) {
    this(sql, shown, columns, lists, Join.NONE);
  }

  /** A filter that needs no temporary table. */
  public RowFilter(String sql, String shown, Set<String> columns) {
    this(sql, shown, columns, List.of());
  }

  /** The same filter, with its lists in this table. */
  public RowFilter withListsIn(String table) {
    return new RowFilter(ValueLists.bind(sql, table), shown, columns, lists, join);
  }
}
