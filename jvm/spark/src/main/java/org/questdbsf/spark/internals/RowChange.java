package org.questdbsf.spark.internals;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.Inner$;
import org.apache.spark.sql.catalyst.plans.JoinType;
import org.apache.spark.sql.catalyst.plans.LeftOuter$;
import org.apache.spark.sql.catalyst.plans.logical.AppendData$;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.JoinHint;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.MergeIntoTable;
import org.apache.spark.sql.catalyst.plans.logical.UpdateTable;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.questdbsf.spark.options.LocalZones;
import org.questdbsf.staged.request.RowMerge;
import scala.Option;

/** A resolved MERGE or UPDATE, and the Spark jobs that compute the rows which it stores. */
public final class RowChange {
  /**
   * Without adaptive execution, a join leaves hundreds of tiny tasks, and each is a transaction.
   */
  private static final long ROWS_OF_TASK = 50_000;

  /**
   * What the statement must know of its table's columns, by their names.
   *
   * @param time the designated timestamp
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
   * @param matches false for the source of a MERGE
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

  /** The rows to store, which stay on the executors until this is closed. */
  public final class Result implements AutoCloseable {
    private final Materialized all;
    private final RowMerge counts;

    private Result(Materialized all, RowMerge counts) {
      this.all = all;
      this.counts = counts;
    }

    public RowMerge counts() {
      return counts;
    }

    /** Appends the rows, with the table's columns in their order. */
    public void appendTo(WriteTarget sink) {
      int tasks = (int) Math.min(Integer.MAX_VALUE, counts.rows() / ROWS_OF_TASK + 1);
      String[] values = numbered("c%s", columns.size()).toArray(String[]::new);
      LogicalPlan rows =
          all.rows()
              .where("updates IS NOT NULL")
              .selectExpr(values)
              .coalesce(tasks)
              .queryExecution()
              .analyzed();
      Plans.rows(session, append(over(sink), rows)).queryExecution().assertCommandExecuted();
    }

    @Override
    public void close() {
      all.close();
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
    this.clauses =
        statement instanceof UpdateTable
            ? List.of(
                new Clause(
                    true, Plans.truth(true), Clause.valuesOf(statement, columns, rejections)))
            : RowChangeRule.actionsOf(statement).stream()
                .map(action -> Clause.of(action, columns, rejections))
                .toList();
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
  public boolean updates() {
    return clauses.stream().anyMatch(Clause::updates);
  }

  /**
   * Runs the jobs that compute the rows, or rejects the statement.
   *
   * @param stored reads the target. It equals no table in Spark's cache, whose rows may be stale
   * @param beforeEach is called just before each query that may read the target
   */
  public Result compute(Table stored, Columns facts, Consumer<Query> beforeEach) {
    LogicalPlan source =
        statement instanceof MergeIntoTable merge
            ? RowChangeRule.inScope(plan, merge.sourceTable())
            : null;
    StatementClock now = new StatementClock(plan, source).stopped(session);
    Supplier<Query> ofSource =
        () -> new Query(Plans.rows(session, now.source()), source, /* matches= */ false);
    return new RowChange(session, now.statement(), target, rejections)
        .computeWith(ofSource, stored, facts, beforeEach);
  }

  private Result computeWith(
      Supplier<Query> ofSource, Table stored, Columns facts, Consumer<Query> beforeEach) {
    Attribute time = columns.stream().filter(c -> c.name().equals(facts.time())).toList().get(0);
    Expression on =
        statement instanceof MergeIntoTable into ? into.mergeCondition() : Plans.truth(true);
    MergeTimes times = new MergeTimes(facts.zones(), rejections, columns, clauses, on);
    if (!(statement instanceof MergeIntoTable merge)) {
      Option<Expression> where = ((UpdateTable) statement).condition();
      LogicalPlan rows = where.isDefined() ? new Filter(where.get(), over(stored)) : over(stored);
      return computeFrom(rows, time, times, facts, beforeEach);
    }
    // The source is used several times, and may give other rows each time.
    try (Materialized source = materialized(ofSource.get(), beforeEach)) {
      LogicalPlan rows = joined(merge, times.on(), source, over(stored), time);
      return computeFrom(rows, time, times, facts, beforeEach);
    }
  }

  private static Materialized materialized(Query query, Consumer<Query> beforeEach) {
    beforeEach.accept(query);
    return new Materialized(query.rows());
  }

  /** The source's rows, each with the stored rows that it matches. */
  private LogicalPlan joined(
      MergeIntoTable merge,
      Expression condition,
      Materialized rows,
      LogicalPlan stored,
      Attribute time) {
    long count = rows.compute();
    LogicalPlan source = withColumnsOf(merge.sourceTable(), rows.plan());
    Option<Expression> on = Option.apply(condition);
    LogicalPlan candidates =
        new MatchBounds(session, source, count).candidates(condition, stored, time);
    boolean inserts = !clauses.stream().allMatch(Clause::updates);
    JoinType type = inserts ? LeftOuter$.MODULE$ : Inner$.MODULE$;
    return new Join(source, candidates, type, on, JoinHint.NONE());
  }

  /** The rest of the analysis may give columns new identities, as when it pads a CHAR(n). */
  private static LogicalPlan withColumnsOf(LogicalPlan original, LogicalPlan rows) {
    List<Attribute> wanted = Trees.output(original);
    List<Attribute> given = Trees.output(rows);
    List<Expression> named = new ArrayList<>();
    for (int i = 0; i < wanted.size(); i++) {
      boolean isSame = given.get(i).exprId().equals(wanted.get(i).exprId());
      named.add(isSame ? given.get(i) : Plans.aliasAs(given.get(i), wanted.get(i)));
    }
    return Plans.project(named, rows);
  }

  private Result computeFrom(
      LogicalPlan input,
      Attribute time,
      MergeTimes times,
      Columns facts,
      Consumer<Query> beforeEach) {
    ChangedRows changed = new ChangedRows(columns, facts, rejections, times);
    LogicalPlan query = RowChangeRule.inScope(plan, changed.plan(input, times.clauses(), time));
    Materialized rows =
        materialized(new Query(Plans.rows(session, query), query, /* matches= */ true), beforeEach);
    Result result = null;
    try {
      result = new Result(rows, count(rows, changed, facts.alterable()));
      return result;
    } finally {
      if (result == null) {
        rows.close();
      }
    }
  }

  private RowMerge count(Materialized rows, ChangedRows changed, List<String> alterable) {
    String[] aggregates =
        Stream.concat(
                Stream.of("min(fault)", "count_if(updates)", "count_if(NOT updates)"),
                numbered("count_if(kept%s)", alterable.size()))
            .toArray(String[]::new);
    InternalRow counts = Sessions.onlyRow(rows.rows().selectExpr(aggregates));
    if (!counts.isNullAt(0)) {
      throw changed.fault(counts.getInt(0));
    }
    Map<String, Long> kept = new LinkedHashMap<>();
    alterable.forEach(column -> kept.put(column, counts.getLong(3 + kept.size())));
    kept.values().removeIf(count -> count == 0);
    return new RowMerge(rejections.statement(), counts.getLong(1), counts.getLong(2), kept);
  }

  private static Stream<String> numbered(String format, int count) {
    return IntStream.range(0, count).mapToObj(format::formatted);
  }

  /** The target's columns over another table. Without a name, Spark never loads that again. */
  private LogicalPlan over(Table table) {
    LogicalPlan relation = Trees.replacing(target, target.table(), table);
    relation = Trees.replacing(relation, target.catalog(), Option.empty());
    return Trees.replacing(relation, target.identifier(), Option.empty());
  }

  private static LogicalPlan append(LogicalPlan table, LogicalPlan rows) {
    List<Object> arguments = new ArrayList<>(List.of(table, rows));
    for (int i = 3; Scala.has(AppendData$.MODULE$, "byName$default$" + i); i++) {
      arguments.add(Plans.call(AppendData$.MODULE$, "byName$default$" + i));
    }
    return (LogicalPlan) Plans.call(AppendData$.MODULE$, "byName", arguments.toArray());
  }
}
