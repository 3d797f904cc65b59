package org.questdbsf.spark.plan;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.sql.types.DataType;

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
        .map(c -> c.name() + " " + c.target().ddl() + (c.equals(designated) ? " (designated)" : ""))
        .collect(Collectors.joining(", "));
  }

  /** The names of Long columns that are written as times. */
  public List<String> numbersAsTimes() {
    return inOrder().stream().filter(ColumnPlan::isNumberAsTime).map(ColumnPlan::name).toList();
  }

  /**
   * How one column of the rows is written.
   *
   * @param ordinal its index in the row
   * @param name its name in QuestDB
   * @param source its type in Spark
   * @param target its type in QuestDB
   */
  public record ColumnPlan(int ordinal, String name, DataType source, QuestDbType target)
      implements Serializable {

    /** Whether a Long is written as a time, in the unit of {@code timestamp_unit}. */
    boolean isNumberAsTime() {
      return SparkType.of(source) == SparkType.LONG && target.isTime();
    }
  }
}
