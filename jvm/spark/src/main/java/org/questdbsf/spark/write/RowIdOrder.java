package org.questdbsf.spark.write;

import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.NamedReference;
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
      SinkWrite write, SfTable table, LogicalWriteInfo info, StructType rows, WritePlan plan) {
    FlatSchema flat = new FlatSchema(table.options(), rows);
    RandomColumns random =
        RandomColumns.of(flat, info.schema(), plan.randomness().get().orElse(null));
    IdColumns columns = new IdColumns(flat, random.names());
    List<NamedReference> order =
        columns.sorted().stream()
            .map(column -> Expressions.column(column.path().apply(info.schema())))
            .toList();
    if (order.isEmpty()) {
      return write; // its checks refuse a write without a timestamp
    }
    SparkContext context = table.session().sparkContext();
    table.readsIn(plan).forbidRecomputation(context, info.queryId());
    return ShuffledWrite.arranged(
        write, table, info.schema(), order.subList(0, columns.group().size()), order, random);
  }
}
