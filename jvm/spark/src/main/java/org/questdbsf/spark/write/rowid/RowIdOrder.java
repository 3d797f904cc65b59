package org.questdbsf.spark.write.rowid;

import java.util.List;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * The shuffle and the sort of {@code exactly_once}. One task gets all rows of a group of {@link
 * IdColumns}, sorted by every column that is written. So each row has the same position among them
 * in every attempt, however the source was split and however many tasks there are. {@link
 * OrderedWriter} adds the columns that Spark cannot sort.
 *
 * @param keys the columns that Spark distributes the rows by
 * @param sorted the columns that Spark sorts by; empty without a designated timestamp
 */
public record RowIdOrder(
    List<NamedReference> keys, List<NamedReference> sorted, RandomColumns random) {
  /**
   * Chooses the order of a frame's rows.
   *
   * @param flat the frame's columns under their names in the table
   */
  public static RowIdOrder of(FlatSchema flat, StructType frame, WritePlan plan) {
    RandomColumns random = RandomColumns.of(flat, frame, plan.randomness().get().orElse(null));
    IdColumns columns = new IdColumns(flat, random.names());
    List<NamedReference> order =
        columns.sorted().stream()
            .map(column -> Expressions.column(column.path().apply(frame)))
            .toList();
    return new RowIdOrder(order.subList(0, columns.group().size()), order, random);
  }
}
