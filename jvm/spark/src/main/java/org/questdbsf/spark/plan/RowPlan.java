package org.questdbsf.spark.plan;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * How the rows of one query are written: built once by {@link SchemaCheck} on the driver, used by
 * every task.
 *
 * @param table the table, or null if a column names it
 * @param tableOrdinal index of the column that names the table, or −1
 * @param designated the designated timestamp, or null if the server sets it
 * @param columns all others that are written
 * @param skipped columns that are not written, with their types, for display
 */
public record RowPlan(
    String table,
    int tableOrdinal,
    ColumnPlan designated,
    List<ColumnPlan> columns,
    List<String> skipped)
    implements Serializable {

  public RowPlan {
    columns = List.copyOf(columns);
    skipped = List.copyOf(skipped);
  }

  /** All columns that are written, the designated timestamp among them, in the rows' order. */
  public List<ColumnPlan> inOrder() {
    List<ColumnPlan> all = new ArrayList<>(columns);
    if (designated != null) {
      all.add(designated);
    }
    all.sort(Comparator.comparingInt(ColumnPlan::ordinal));
    return all;
  }

  /** Lists the columns and their types in one line. */
  public String describe() {
    return inOrder().stream()
        .map(
            column ->
                column.name()
                    + " "
                    + column.target().ddl()
                    + (column.equals(designated) ? " (designated)" : ""))
        .collect(Collectors.joining(", "));
  }

  /** The names of Long columns that are written as times. */
  public List<String> numbersAsTimes() {
    return inOrder().stream().filter(ColumnPlan::isNumberAsTime).map(ColumnPlan::name).toList();
  }
}
