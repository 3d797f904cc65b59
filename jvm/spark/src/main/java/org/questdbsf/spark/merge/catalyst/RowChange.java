package org.questdbsf.spark.merge.catalyst;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.MergeIntoTable;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Materialized;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.options.LocalZones;
import org.questdbsf.spark.query.Lineage;
import org.questdbsf.spark.query.QuestDbRead;
import org.questdbsf.spark.read.catalyst.HiddenIds;
import scala.Option;

/**
 * A resolved MERGE, UPDATE, or DELETE with a subquery, and the Spark jobs that compute the rows
 * which it changes.
 */
public final class RowChange {
  /**
   * What the statement must know of its table's columns, by their names.
   *
   * @param time the designated timestamp, which Spark may not see
   * @param keys the deduplication keys, with the timestamp
   * @param withoutNulls those for which a null is rejected
   * @param padded those of the type CHAR(n)
   * @param alterable those whose kept values the commit must verify
   * @param zones converts dates and local times as an append does
   */
  public record Columns(
      String time,
      Set<String> keys,
      Set<String> withoutNulls,
      Set<String> padded,
      List<String> alterable,
      LocalZones zones) {}

  /**
   * A query of the statement that is about to run. Its reads are empty if they are unknown.
   *
   * @param written its plan before the {@link StatementClock} has put in any cached rows
   * @param matches false for the source; see {@link MergeInput}
   */
  public record Query(Dataset<Row> rows, LogicalPlan written, boolean matches) {
    public Optional<List<QuestDbRead>> reads() {
      return Lineage.of(rows.sparkSession(), written, () -> rows);
    }

    /** The reads, with the filters that Spark has pushed into them. */
    public Optional<List<QuestDbRead>> scans() {
      LogicalPlan optimized = rows.queryExecution().optimizedPlan();
      return Hook.LINEAGE.attempt(() -> Lineage.ofOptimized(optimized));
    }
  }

  private final SparkSession session;
  private final LogicalPlan plan;
  private final LogicalPlan statement;
  private final DataSourceV2Relation target;
  private final MergeRejections rejections;
  private final List<Attribute> columns;
  private final List<Clause> clauses;

  /** Takes the statement with its common table expressions. */
  RowChange(
      SparkSession session,
      LogicalPlan plan,
      DataSourceV2Relation target,
      MergeRejections rejections) {
    this.session = session;
    this.plan = plan;
    this.statement = RowChangeRule.statementOf(plan);
    this.target = target;
    this.rejections = rejections;
    this.columns = Trees.output(target);
    this.clauses = Clause.allOf(statement, columns, rejections);
  }

  public SparkSession session() {
    return session;
  }

  public MergeRejections rejections() {
    return rejections;
  }

  /** Does what Spark does after its own writes. A search by name misses a padded table in 3.5. */
  public void refreshCache() {
    if (!session.sparkContext().isStopped()) {
      Object cache = session.sharedState().cacheManager();
      Stream.of(HiddenIds.hidden(target), target)
          .distinct()
          .forEach(
              read -> Hook.CACHE.attempt(() -> Scala.call(cache, "recacheByPlan", session, read)));
    }
  }

  /** False for a MERGE that only inserts. */
  public boolean changesStoredRows() {
    return clauses.stream().anyMatch(clause -> clause.action() != Clause.Action.INSERT);
  }

  /** Whether it has a clause that deletes rows, whatever that will match. */
  public boolean deletes() {
    return clauses.stream().anyMatch(clause -> clause.action() == Clause.Action.DELETE);
  }

  /**
   * Runs the jobs that compute the rows, or rejects the statement.
   *
   * @param stored reads the target. It equals no table in Spark's cache, whose rows may be stale
   * @param beforeEach is called just before each query that may read the target
   */
  public ChangeResult compute(Table stored, Columns facts, Consumer<Query> beforeEach) {
    LogicalPlan source =
        MergeInput.sourceOf(statement).map(own -> RowChangeRule.inScope(plan, own)).orElse(null);
    StatementClock now = new StatementClock(plan, source).stopped(session);
    Optional<Query> ofSource =
        Optional.ofNullable(source)
            .map(written -> new Query(Plans.rows(session, now.source()), written, false));
    return new RowChange(session, now.statement(), target, rejections)
        .computeWith(ofSource, over(stored), facts, beforeEach);
  }

  private ChangeResult computeWith(
      Optional<Query> ofSource, LogicalPlan stored, Columns facts, Consumer<Query> beforeEach) {
    Expression on =
        statement instanceof MergeIntoTable into ? into.mergeCondition() : Plans.truth(true);
    MergeTimes times = new MergeTimes(facts.zones(), rejections, columns, clauses, on);
    if (ofSource.isEmpty()) {
      return computeFrom(MergeInput.filtered(statement, stored), times, facts, beforeEach);
    }
    // The source is used several times, and may give other rows each time.
    try (Materialized source = materialized(ofSource.get(), beforeEach)) {
      MergeInput rows =
          MergeInput.joined(session, statement, times.on(), source, stored, facts.time());
      return computeFrom(rows, times, facts, beforeEach);
    }
  }

  private static Materialized materialized(Query query, Consumer<Query> beforeEach) {
    beforeEach.accept(query);
    return new Materialized(query.rows());
  }

  private ChangeResult computeFrom(
      MergeInput input, MergeTimes times, Columns facts, Consumer<Query> beforeEach) {
    ChangedRows changed = new ChangedRows(columns, facts, rejections, times);
    LogicalPlan query = RowChangeRule.inScope(plan, changed.plan(input, times.clauses()));
    Materialized rows =
        materialized(new Query(Plans.rows(session, query), query, /* matches= */ true), beforeEach);
    ChangeResult result = new ChangeResult(session, rows, columns, this::over);
    try {
      result.count(rejections.statement(), changed, facts.alterable());
      return result;
    } finally {
      if (result.counts() == null) {
        result.close();
      }
    }
  }

  /** The target's columns over another table. Without a name, Spark never loads that again. */
  private LogicalPlan over(Table table) {
    LogicalPlan relation = Trees.replacing(target, target.table(), table);
    relation = Trees.replacing(relation, target.catalog(), Option.empty());
    return Trees.replacing(relation, target.identifier(), Option.empty());
  }
}
