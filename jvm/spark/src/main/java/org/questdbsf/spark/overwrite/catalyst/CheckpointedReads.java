package org.questdbsf.spark.overwrite.catalyst;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.ExprId;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.LogicalRDD;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.Lineage;
import org.questdbsf.spark.query.QuestDbRead;
import org.questdbsf.spark.read.catalyst.HiddenIds;

/**
 * Remembers the reads of tables with {@link HiddenIds} whose rows a DataFrame's checkpoint holds.
 * Thread-safe.
 *
 * <p>A checkpoint discards its plan and its RDD's lineage, and keeps only the columns. So the reads
 * of each query are noted under its first column when Spark plans it. Several queries can share
 * that column, as a union does with its first input. Spark numbers RDDs in order, so a checkpoint
 * belongs to the last of them that was planned before its RDD was made.
 */
public final class CheckpointedReads {
  private static final PerContext<CheckpointedReads> SHARED = PerContext.of(CheckpointedReads::new);

  /** A stream may join one DataFrame with a new read in each micro-batch. */
  private static final int MOST_PER_COLUMN = 64;

  /** The inner key is the ID of an RDD. An entry goes with the last plan that has its column. */
  private final Map<ExprId, NavigableMap<Integer, List<QuestDbRead>>> noted = new WeakHashMap<>();

  private CheckpointedReads() {}

  /** Call it for each whole plan, before Spark makes its RDDs. Returns the plan. */
  public static LogicalPlan noted(SparkSession session, LogicalPlan plan) {
    CheckpointedReads shared = SHARED.in(EngineContext.shared());
    ExprId column = firstColumn(plan);
    if (column != null) {
      shared.note(session, column, shared.sourcesOfRows(plan, true).distinct().toList());
    }
    return plan;
  }

  private synchronized void note(SparkSession session, ExprId column, List<QuestDbRead> reads) {
    var history = noted.get(column);
    if (!reads.equals(history == null ? List.of() : history.lastEntry().getValue())) {
      history = noted.computeIfAbsent(column, first -> new TreeMap<>());
      history.put(session.sparkContext().newRddId(), reads);
      if (history.size() > MOST_PER_COLUMN) {
        history.pollFirstEntry();
      }
    }
  }

  /** The reads whose rows may pass through a checkpoint into the result of a query. */
  static List<QuestDbRead> in(LogicalPlan query) {
    return SHARED.in(EngineContext.shared()).sourcesOfRows(query, false).distinct().toList();
  }

  /** A subquery, or the right side of an anti join, only selects rows of another source. */
  private Stream<QuestDbRead> sourcesOfRows(LogicalPlan node, boolean withVisible) {
    if (node instanceof LogicalRDD rows) {
      return heldBy(rows).stream();
    } else if (HiddenIds.areIn(node)) {
      return withVisible ? Lineage.of(node).orElseThrow().stream() : Stream.empty();
    } else if (KeptIdsRule.derives(node)) {
      return Stream.empty();
    }
    List<LogicalPlan> inputs = Trees.children(node);
    boolean onlyLeft = node.nodeName().equals("Join") && !KeptIdsRule.hasRightRows(node);
    return (onlyLeft ? inputs.subList(0, 1) : inputs)
        .stream().flatMap(input -> sourcesOfRows(input, withVisible));
  }

  private synchronized List<QuestDbRead> heldBy(LogicalRDD rows) {
    var history = noted.isEmpty() ? null : noted.get(firstColumn(rows));
    var before = history == null ? null : history.lowerEntry(rows.rdd().id());
    return before == null ? List.of() : before.getValue();
  }

  private static ExprId firstColumn(LogicalPlan plan) {
    return Trees.output(plan).stream().findFirst().map(Attribute::exprId).orElse(null);
  }
}
