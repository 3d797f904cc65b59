package org.questdbsf.staged.server;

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
 */
public record RowFilter(String sql, String shown, Set<String> columns, List<List<String>> lists) {
  /** A filter that needs no temporary table. */
  public RowFilter(String sql, String shown, Set<String> columns) {
    this(sql, shown, columns, List.of());
  }

  /** The same filter, with its lists in this table. */
  public RowFilter withListsIn(String table) {
    return new RowFilter(ValueLists.bind(sql, table), shown, columns, lists);
  }
}
