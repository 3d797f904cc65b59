package org.questdbsf.spark.read.catalyst;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.expressions.ApplyFunctionExpression;
import org.apache.spark.sql.catalyst.expressions.AttributeReference;
import org.apache.spark.sql.catalyst.expressions.Cast$;
import org.apache.spark.sql.catalyst.expressions.EqualTo;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.IsNull;
import org.apache.spark.sql.catalyst.expressions.KnownNullable;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateExpression;
import org.apache.spark.sql.catalyst.expressions.aggregate.Average;
import org.apache.spark.sql.catalyst.optimizer.PushDownPredicates;
import org.apache.spark.sql.catalyst.plans.InnerLike;
import org.apache.spark.sql.catalyst.plans.LeftSemi$;
import org.apache.spark.sql.catalyst.plans.logical.Aggregate;
import org.apache.spark.sql.catalyst.plans.logical.DeleteFromTable;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.OverwriteByExpression;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.plans.logical.Repartition;
import org.apache.spark.sql.catalyst.plans.logical.Subquery;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2ScanRelation;
import org.apache.spark.sql.execution.datasources.v2.V2ScanRelationPushDown;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.QuestDbRead;
import org.questdbsf.spark.query.QuestDbRead.OfScan;

/**
 * Rewrites the parts of a plan that read from QuestDB, just before Spark pushes work to its scans.
 * Spark's interfaces hide {@code date_trunc} from a scan, turn an average of longs into a sum that
 * can overflow, and do not say whether a scan is in a subquery or among joins.
 *
 * <p>Among joined tables, only the largest from QuestDB gets the keys of a join. A scan gets none
 * if it is small, occurs twice among the joins, or is in a subquery of an expression. A count in a
 * correlated subquery stays in Spark, which would turn a pushed 0 into null.
 */
public final class PushdownRule {
  /** Fewer rows arrive in one batch anyway. */
  private static final long MIN_FILTERED_ROWS = 1_000;

  /** The threads on which the rule builds a scan outside any correlated subquery. */
  private static final PerContext<Set<Thread>> UNCORRELATED =
      PerContext.of(ConcurrentHashMap::newKeySet);

  private PushdownRule() {}

  /** Spark optimizes each subquery by itself, before it may become a part of the outer joins. */
  public static LogicalPlan rewrite(LogicalPlan plan) {
    if (plan instanceof DeleteFromTable) {
      return plan;
    }
    if (plan instanceof OverwriteByExpression) {
      return Trees.mapChildren(plan, PushdownRule::rewrite);
    }
    if (plan instanceof Subquery subquery) {
      return rewrite(plan, subquery.correlated());
    }
    return unshuffled(withRuntimeFilters(rewrite(plan, false)));
  }

  private static LogicalPlan rewrite(LogicalPlan plan, boolean correlated) {
    LogicalPlan node = Trees.mapChildren(plan, child -> rewrite(child, correlated));
    if (node instanceof Filter filter) {
      return timesOf(filter.child())
          .map(times -> Trees.mapExpressions(node, times::asRange))
          .orElse(node);
    }
    if (node instanceof Aggregate aggregate && !correlated) {
      return timesOf(aggregate.child()).map(times -> pushed(aggregate, times)).orElse(node);
    }
    return node;
  }

  /** The plan whose rows this one only selects and filters. */
  private static LogicalPlan sourceOf(LogicalPlan plan) {
    if (plan instanceof Project project) {
      return sourceOf(project.child());
    }
    return plan instanceof Filter filter ? sourceOf(filter.child()) : plan;
  }

  /** Empty unless the plan only selects and filters the rows of a table that takes pushed work. */
  private static Optional<DateTruncs> timesOf(LogicalPlan plan) {
    LogicalPlan source = sourceOf(plan);
    return tableOf(source)
        .map(table ->
            new DateTruncs(c -> source.outputSet().contains(c) && table.isDesignated(c.name())));
  }

  private static Optional<QuestDbRead.OfTable> tableOf(LogicalPlan plan) {
    return plan instanceof DataSourceV2Relation relation
            && relation.table() instanceof QuestDbRead.OfTable reader
        ? Optional.of(reader).filter(table -> table.pushes(relation.options()))
        : Optional.empty();
  }

  /** Spark evaluates a connector's function slowly, so the plan stays as it was if one is left. */
  private static LogicalPlan pushed(LogicalPlan aggregate, DateTruncs times) {
    LogicalPlan marked =
        Trees.mapExpressions(
            Trees.mapChildren(
                aggregate, c -> c instanceof Project ? Trees.mapExpressions(c, times::marked) : c),
            expression -> averagingDoubles(times.marked(expression)));
    Set<Thread> uncorrelated = UNCORRELATED.in(EngineContext.shared());
    uncorrelated.add(Thread.currentThread());
    try {
      LogicalPlan pushed = V2ScanRelationPushDown.apply(marked);
      return hasMark(pushed) ? aggregate : pushed;
    } finally {
      uncorrelated.remove(Thread.currentThread());
    }
  }

  /**
   * Whether the scan that this thread builds may be in a correlated subquery. Without the rule, any
   * may.
   */
  public static boolean mayBeCorrelated() {
    return !UNCORRELATED.in(EngineContext.shared()).contains(Thread.currentThread());
  }

  /**
   * Tells Spark that one task has all groups, which saves it a shuffle and a second job. A plan
   * with several sources keeps its shuffles, because only through them does Spark reuse a scan.
   */
  private static LogicalPlan unshuffled(LogicalPlan plan) {
    if (Trees.children(plan).size() > 1
        || Trees.expressions(plan).stream().anyMatch(SubqueryExpression::hasSubquery)) {
      return plan;
    }
    return plan instanceof DataSourceV2ScanRelation relation
            && relation.scan() instanceof QuestDbRead.OfScan scan
            && scan.isOneTaskOfGroups()
        ? new Repartition(1, false, plan)
        : Trees.mapChildren(plan, PushdownRule::unshuffled);
  }

  /** Spark adds the values of an average as doubles anyway, but finds distinct ones before that. */
  private static Expression averagingDoubles(Expression expression) {
    if (expression instanceof AggregateExpression call
        && !call.isDistinct()
        && call.aggregateFunction() instanceof Average average
        && average.child().dataType().equals(DataTypes.LongType)) {
      Expression ofDoubles =
          Trees.<Expression>mapChildren(
              average, value -> Cast$.MODULE$.apply(value, DataTypes.DoubleType, false));
      return Trees.mapChildren(expression, part -> part instanceof Average ? ofDoubles : part);
    }
    return expression;
  }

  private static boolean hasMark(LogicalPlan plan) {
    return Trees.exists(
        plan,
        node ->
            Trees.expressions(node).stream().anyMatch(e -> Trees.exists(e, PushdownRule::isMark)));
  }

  private static boolean isMark(Expression expression) {
    return expression instanceof ApplyFunctionExpression call
        && call.function() instanceof DateTrunc;
  }

  /**
   * Chooses the scans that take the keys of a join or the value of a subquery as a filter.
   *
   * <p>For each such scan, Spark plans a copy of the join's other side, with the copies that this
   * side already has. So planning can double with each scan that takes filters. A scan cannot see
   * how many others there are, and takes none unless it is chosen here: the largest in each tree of
   * joins.
   */
  private static LogicalPlan withRuntimeFilters(LogicalPlan plan) {
    if (!(plan instanceof Join) && !filtersBySubquery(plan)) {
      return Trees.mapChildren(plan, PushdownRule::withRuntimeFilters);
    }
    LogicalPlan tree = withScans(plan, true);
    List<OfScan> scans = scansIn(tree).toList();
    OfScan largest =
        scans.stream().max(Comparator.comparingLong(OfScan::filterableRows)).orElse(null);
    if (largest == null
        || largest.filterableRows() < MIN_FILTERED_ROWS
        || isReused(largest, scans)) {
      return tree;
    }
    largest.takeRuntimeFilters();
    // Unless pruning must reuse a broadcast, Spark might compute one side of the join twice, and
    // get different keys each time.
    return SQLConf.get().dynamicPartitionPruningReuseBroadcastOnly()
        ? offeringKeys(tree, largest, scans)
        : tree;
  }

  /** Spark runs equal scans once, which a filter on one of them would prevent. */
  private static boolean isReused(OfScan scan, List<OfScan> all) {
    return Collections.frequency(all, scan) > 1;
  }

  private static boolean filtersBySubquery(LogicalPlan plan) {
    return plan instanceof Project project
        ? filtersBySubquery(project.child())
        : plan instanceof Filter filter && SubqueryExpression.hasSubquery(filter.condition());
  }

  /**
   * Builds the scans of tables now, to learn their sizes.
   *
   * @param whole whether the plan's parent has nothing to push into it, as a limit would have
   */
  private static LogicalPlan withScans(LogicalPlan plan, boolean whole) {
    if (tableOf(sourceOf(plan)).isPresent()) {
      return whole ? V2ScanRelationPushDown.apply(plan) : plan;
    }
    return Trees.mapChildren(
        plan, child -> withScans(child, plan instanceof Join || plan instanceof Union));
  }

  private static Stream<OfScan> scansIn(LogicalPlan plan) {
    return plan instanceof DataSourceV2ScanRelation relation
            && relation.scan() instanceof OfScan scan
        ? Stream.of(scan)
        : Trees.children(plan).stream().flatMap(PushdownRule::scansIn);
  }

  /** Spark passes on the keys of a side only if it has a filter, so the scan's partner gets one. */
  private static LogicalPlan offeringKeys(LogicalPlan plan, OfScan scan, List<OfScan> all) {
    if (plan instanceof Join join) {
      boolean inner = join.joinType() instanceof InnerLike;
      if (reads(join.left(), scan) && (inner || join.joinType() instanceof LeftSemi$)) {
        return withFilter(join, join.right(), all);
      }
      if (reads(join.right(), scan) && inner) {
        return withFilter(join, join.left(), all);
      }
    }
    return Trees.mapChildren(plan, child -> offeringKeys(child, scan, all));
  }

  private static boolean reads(LogicalPlan side, OfScan scan) {
    return sourceOf(side) instanceof DataSourceV2ScanRelation relation
        && relation.scan().equals(scan);
  }

  /**
   * Also merges the new filter with its neighbour. Spark copies the side before it would do that,
   * and takes keys only from a broadcast that equals the copy.
   */
  private static LogicalPlan withFilter(LogicalPlan join, LogicalPlan side, List<OfScan> all) {
    if (side.isStreaming() || scansIn(side).anyMatch(scan -> isReused(scan, all))) {
      return join;
    }
    LogicalPlan filtered = PushDownPredicates.apply(filtered(side, columnsIn(join)));
    return Trees.mapChildren(join, child -> child.equals(side) ? filtered : child);
  }

  /**
   * Gives the first source of a plan a filter that keeps every row. It tests only a stored column
   * for null, because a computed key might fail on rows that the query removes first.
   *
   * @param used the columns that the plan's ancestors name, so that no other has to be read
   */
  private static LogicalPlan filtered(LogicalPlan plan, List<AttributeReference> used) {
    List<LogicalPlan> children = Trees.children(plan);
    if (children.isEmpty()) {
      return used.stream()
          .filter(column -> plan.outputSet().contains(column))
          .findFirst()
          .map(column -> new IsNull(new KnownNullable(column))) // neither folded nor pushed
          .<LogicalPlan>map(test -> new Filter(new EqualTo(test, test), plan))
          .orElse(plan);
    }
    LogicalPlan first = children.get(0);
    boolean mayBePushed = !(plan instanceof Project || plan instanceof Filter);
    if (mayBePushed && sourceOf(first) instanceof DataSourceV2Relation) {
      return plan; // a filter would keep this work from its source
    }
    List<AttributeReference> all = Stream.concat(used.stream(), columnsIn(plan).stream()).toList();
    return Trees.mapChildren(plan, child -> child.equals(first) ? filtered(child, all) : child);
  }

  private static List<AttributeReference> columnsIn(LogicalPlan node) {
    return Trees.expressions(node).stream().flatMap(PushdownRule::columnsOf).toList();
  }

  private static Stream<AttributeReference> columnsOf(Expression expression) {
    return expression instanceof AttributeReference column
        ? Stream.of(column)
        : Trees.children(expression).stream().flatMap(PushdownRule::columnsOf);
  }
}
