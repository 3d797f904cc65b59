package org.questdbsf.spark.query;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.Aggregate;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.streaming.OutputMode;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.StreamPlan.Grouping;

/**
 * The rows of a write in {@code foreachBatch}, if they are the results of a stateful query.
 *
 * @param revised whether later micro-batches emit them again, as in update mode and complete mode
 * @param grouping the stream's grouping, traced through the function to the written columns
 */
public record BatchResults(boolean revised, Optional<Grouping> grouping) {

  /** Operators that pass on each row of their one input. */
  private static final Pattern KEEPS_ROWS =
      Pattern.compile(
          "Project|SubqueryAlias|View|Sort|ResolvedHint|CollectMetrics|CTERelation(Def|Ref)|WithCTE"
              + "|Repartition(ByExpression)?|RebalancePartitions");

  /**
   * Returns empty if the stream only passes rows on, if the write has other rows or a summary of
   * the micro-batch, or if Spark does not tell.
   *
   * @param written the write's columns, which the catalog may have renamed by position
   */
  public static Optional<BatchResults> of(
      StreamingQuery stream, WritePlan write, StructType written) {
    OutputMode mode = Streams.outputMode(stream).orElse(OutputMode.Append());
    return Hook.WALK.attempt(() -> {
      LogicalPlan query = Streams.plan(stream);
      Object rows = StreamPlan.revises(query) ? write.rows().get().orElse(null) : null;
      if (rows == null) {
        return null;
      }
      LogicalPlan function = ((QueryExecution) Scala.call(rows, "queryExecution")).analyzed();
      return trace(!mode.equals(OutputMode.Append()), query, function, written).orElse(null);
    });
  }

  /**
   * Follows the micro-batch through the user's function. A filter or a join may leave only one
   * value of a grouping column, as when each ticker has its own table. The deduplication keys then
   * need not include that column, so it counts as a source of every written column.
   */
  static Optional<BatchResults> trace(
      boolean revised, LogicalPlan query, LogicalPlan function, StructType written) {
    Optional<Grouping> ofStream = Grouping.of(StreamPlan.streamingNodes(query), query);
    Map<Expression, Set<String>> traced = new HashMap<>();
    Set<String> narrowed = new HashSet<>();
    List<LogicalPlan> results = new ArrayList<>();
    Set<Long> definitions = new HashSet<>();
    for (LogicalPlan node : Trees.nodes(function)) {
      if (holdsBatch(query, node)) {
        results.add(node);
        for (Attribute column : Trees.output(node)) {
          ofStream.ifPresent(
              known -> traced.put(column.canonicalized(), known.sourcesOf(column.name())));
        }
      } else if (node instanceof CTERelationRef use
          ? definitions.contains(use.cteId())
          : !(node instanceof Aggregate) && hasInputAmong(node, results)) {
        results.add(node);
        Grouping.traceAliases(node, traced);
        if (node instanceof CTERelationDef definition) {
          definitions.add(definition.id());
        } else if (node instanceof Filter filter) {
          narrowed.addAll(Grouping.trace(filter.condition(), traced));
        } else if (!KEEPS_ROWS.matcher(node.nodeName()).matches()) {
          narrowed.add(Grouping.UNTRACED);
        }
      }
    }
    if (!results.contains(function)) {
      return Optional.empty();
    }
    narrowed.removeAll(Set.of(Grouping.CHANGING, Grouping.AGGREGATED));
    Map<String, Set<String>> sources = new HashMap<>();
    List<Attribute> columns = Trees.output(function);
    for (int i = 0; i < Math.min(columns.size(), written.length()); i++) {
      Set<String> own = new HashSet<>(narrowed);
      own.addAll(Grouping.trace(columns.get(i), traced));
      sources.put(Names.fold(written.fields()[i].name()), own);
    }
    return Optional.of(
        new BatchResults(
            revised,
            ofStream.map(known -> new Grouping(known.groups(), sources, known.dropsGroups()))));
  }

  /** A checkpoint or pandas hides where rows come from, so only their columns can tell. */
  private static boolean holdsBatch(LogicalPlan query, LogicalPlan node) {
    return node.nodeName().matches("LogicalRDD|LocalRelation")
        && List.of(node.schema().fieldNames()).containsAll(List.of(query.schema().fieldNames()));
  }

  /** The last input of a WITH is its query, and the others are its definitions. */
  private static boolean hasInputAmong(LogicalPlan node, List<LogicalPlan> results) {
    List<LogicalPlan> inputs = Trees.children(node);
    return node.nodeName().equals("WithCTE")
        ? results.contains(inputs.get(inputs.size() - 1))
        : inputs.stream().anyMatch(results::contains);
  }
}
