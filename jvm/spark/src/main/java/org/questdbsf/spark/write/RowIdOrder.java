package org.questdbsf.spark.write;

import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.internals.WritePlan;
import org.questdbsf.spark.plan.FlatSchema;

/**
 * The shuffle and the sort of {@code exactly_once}. One task gets all rows of a group of {@link
 * IdColumns}, sorted by every column that is written. So each row has the same position among them
 * in every attempt, however the source was split and however many tasks there are. {@link
 * OrderedWriter} adds the columns that Spark cannot sort.
 */
public final class RowIdOrder {
  private RowIdOrder() {}

  /**
   * Adds the shuffle and the sort.
   *
   * @param rows the frame's columns under their names in the table
   */
  public static Write of(
      Write write, SfTable table, LogicalWriteInfo info, StructType rows, WritePlan plan) {
    IdColumns columns = new IdColumns(new FlatSchema(table.options(), rows));
    List<Expression> order =
        columns.sorted().stream()
            .<Expression>map(column -> Expressions.column(column.path().apply(info.schema())))
            .toList();
    if (order.isEmpty()) {
      return write; // its checks refuse a write without a timestamp
    }
    SparkContext context = table.session().sparkContext();
    table.readsIn(plan).forbidRecomputation(context, info.queryId());
    return new ShuffledWrite(
        write, order.subList(0, columns.group().size()), order, context.defaultParallelism());
  }
}
