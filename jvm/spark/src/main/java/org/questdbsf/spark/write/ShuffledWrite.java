package org.questdbsf.spark.write;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.distributions.Distribution;
import org.apache.spark.sql.connector.distributions.Distributions;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.SortDirection;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.RequiresDistributionAndOrdering;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.read.OwnReads;
import org.questdbsf.spark.write.gather.TinyTasks;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.spark.write.rowid.RandomColumns;
import org.questdbsf.spark.write.rowid.RowIdOrder;

/**
 * A write whose rows Spark shuffles first. All reads then end before the first row is written, so
 * an append never sees its own rows.
 *
 * @param keys what the rows are distributed by
 * @param order what each task's rows are sorted by
 */
public record ShuffledWrite(
    Write write, List<Expression> keys, List<Expression> order, int requiredNumPartitions)
    implements RequiresDistributionAndOrdering {

  /**
   * Adds a shuffle and a sort on which the write's result depends, and which its tasks check.
   *
   * <p>Spark leaves out a shuffle that a join has made already, and adaptive execution may then
   * change that join. Spark restores the distribution only at the root of the plan, and Spark 3.5
   * does so after the sort. So nothing may be put above this shuffle, and its keys end with a null,
   * which no join has and which changes no hash.
   *
   * @param keys empty to bring all rows to one task
   */
  static Write arranged(
      SinkWrite write,
      SfTable table,
      StructType frame,
      List<NamedReference> keys,
      List<NamedReference> order,
      RandomColumns random) {
    List<List<Integer>> paths =
        keys.stream().map(key -> Arrangement.ordinalsOf(key, frame)).toList();
    if (keys.isEmpty()) {
      write.expect(new Arrangement(paths, 1, random));
      return new ShuffledWrite(write, List.of(Expressions.literal(0)), List.copyOf(order), 1);
    }
    int parallelism = table.session().sparkContext().defaultParallelism();
    write.expect(new Arrangement(paths, parallelism, random));
    int tasks = TinyTasks.writersOfOwnShuffle(table.options()).orElse(parallelism);
    List<Expression> unlikeAnyJoin = new ArrayList<>(keys);
    unlikeAnyJoin.add(Expressions.literal(null));
    return new ShuffledWrite(write, unlikeAnyJoin, List.copyOf(order), tasks);
  }

  /**
   * Adds the shuffle and the sort of {@code exactly_once}.
   *
   * @param rows the frame's columns under their names in the table
   */
  public static Write inRowIdOrder(
      SinkWrite write, SfTable table, LogicalWriteInfo info, StructType rows, WritePlan plan) {
    RowIdOrder order = RowIdOrder.of(new FlatSchema(table.options(), rows), info.schema(), plan);
    if (order.sorted().isEmpty()) {
      return write; // its checks refuse a write without a timestamp
    }
    table.readsIn(plan).forbidRecomputation(table.session().sparkContext(), info.queryId());
    return arranged(write, table, info.schema(), order.keys(), order.sorted(), order.random());
  }

  /**
   * Adds the shuffle to an append that needs one.
   *
   * @param column names a column in which rows with equal keys are equal, or gives null
   */
  public static Write ifItReadsItsTable(
      Write write,
      SparkSession session,
      LogicalWriteInfo info,
      OwnReads reads,
      Supplier<String> column) {
    if (!reads.mayExist()) {
      return write;
    }
    reads.forbidRecomputation(session.sparkContext(), info.queryId());
    return new ShuffledWrite(
        write,
        List.of(keyOf(info.schema().fields(), column.get())),
        List.of(),
        session.sparkContext().defaultParallelism());
  }

  /** The designated timestamp, or a key in place of the hidden constant; null if there is none. */
  public static String sharedByEqualKeys(TableDescription table) {
    return HiddenTime.isConstantIn(table)
        ? HiddenTime.visibleKeys(table).stream().findFirst().orElse(null)
        : table.designated().orElse(null);
  }

  /**
   * Chooses the shuffle key. Rows with the same timestamp stay together. Spark's own shuffle keeps
   * the order of those from one task, so deduplication still keeps the last one. No column holds
   * that order, so the writer cannot check it; {@code version_column} does not depend on it.
   */
  private static Expression keyOf(StructField[] fields, String timestamp) {
    List<String> names = Stream.of(fields).map(field -> Names.fold(field.name())).toList();
    return Stream.of(fields)
        .filter(field -> Collections.frequency(names, Names.fold(field.name())) == 1)
        .filter(field -> kindOf(field) != null)
        .min(
            Comparator.comparing((StructField field) -> !field.name().equalsIgnoreCase(timestamp))
                .thenComparing(field -> kindOf(field) != ValueKind.TIME))
        .<Expression>map(field -> Expressions.column("`" + field.name().replace("`", "``") + "`"))
        .orElse(Expressions.literal(0));
  }

  private static ValueKind kindOf(StructField field) {
    return SparkType.of(field.dataType()).valueKind();
  }

  @Override
  public Distribution requiredDistribution() {
    return Distributions.clustered(keys.toArray(Expression[]::new));
  }

  @Override
  public SortOrder[] requiredOrdering() {
    return order.stream()
        .map(by -> Expressions.sort(by, SortDirection.ASCENDING))
        .toArray(SortOrder[]::new);
  }

  @Override
  public String description() {
    return write.description();
  }

  @Override
  public BatchWrite toBatch() {
    return write.toBatch();
  }

  @Override
  public StreamingWrite toStreaming() {
    return write.toStreaming();
  }

  @Override
  public CustomMetric[] supportedCustomMetrics() {
    return write.supportedCustomMetrics();
  }
}
