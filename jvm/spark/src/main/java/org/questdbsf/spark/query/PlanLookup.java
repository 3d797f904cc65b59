package org.questdbsf.spark.query;

import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.UserDefinedExpression;
import org.apache.spark.sql.catalyst.plans.logical.CreateNamespace;
import org.apache.spark.sql.catalyst.plans.logical.CreateTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Trees;

/** Finds the plan of the write that this thread runs, in a session without the extension. */
public final class PlanLookup {
  /** Operators that run none of the user's code. */
  private static final Pattern PLAIN =
      Pattern.compile(
          "AppendData|Project|Filter|Union|Join|Aggregate|Window|Generate|Expand|Sort"
              + "|(Local|Global)Limit|Repartition(ByExpression)?|RebalancePartitions"
              + "|Range|(Local|OneRow|Logical|DataSourceV2Scan)Relation");

  private PlanLookup() {}

  /** Returns the plan, or an unknown one if Spark does not show it. */
  public static WritePlan of(WriteTarget table, LogicalWriteInfo info) {
    SparkSession session = SparkSession.active();
    Optional<WritePlan> found =
        info.queryId().equals(Streams.current())
            ? Streams.find(table.session(), info.queryId())
                .map(stream -> ofStream(table.session(), stream))
            : Hook.STATEMENT.attempt(() -> ofStatement(session, table));
    return found.orElse(WritePlan.unknown(StreamPlan.unknown()));
  }

  private static WritePlan ofStream(SparkSession session, StreamingQuery stream) {
    StreamPlan known =
        StreamPlan.of(
            Streams.updateMode(stream), Streams.isRealTime(session, stream.id().toString()));
    return Hook.WALK
        .attempt(() -> Streams.plan(stream))
        .map(query -> WritePlan.of(query, known.with(query)))
        .orElseGet(() -> WritePlan.unknown(known));
  }

  private static WritePlan ofStatement(SparkSession session, WriteTarget table) {
    QueryExecution running = Sessions.running(session);
    if (running == null) {
      return null;
    }
    MultiInsert.requireOrdered(running.analyzed());
    return Trees.nodes(running.analyzed()).stream()
        .filter(node -> Targets.targetOf(node).filter(table::equals).isPresent())
        .map(node -> WritePlan.of(session, (V2WriteCommand) node))
        .reduce(WritePlan::or)
        .orElse(null);
  }

  /** Whether this thread's REPLACE was written in SQL. Its first part, the name, keeps the text. */
  public static Answer isSql() {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running == null
              ? null
              : Answer.of(
                  ((LogicalPlan) Scala.arguments(running.logical()).toList().get(0))
                      .origin()
                      .sqlText()
                      .isDefined());
        })
        .orElse(Answer.UNKNOWN);
  }

  /** Whether this thread's statement is known to be an INSERT that was written in SQL. */
  public static boolean isInsertInSql() {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running != null
              && running.analyzed() instanceof V2WriteCommand
              && (running.logical().origin().sqlText().isDefined() || isSql() == Answer.YES);
        })
        .orElse(false);
  }

  /** Whether this thread's CREATE TABLE AS SELECT is known to say IF NOT EXISTS. */
  public static boolean ignoresExisting() {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running != null
              && running.analyzed() instanceof CreateTableAsSelect create
              && create.ignoreIfExists();
        })
        .orElse(false);
  }

  /** Whether this thread's statement is known to create or replace a table with a query's rows. */
  public static boolean createsFromQuery() {
    return isStatement(kind -> kind.endsWith("TableAsSelect"));
  }

  /** Whether this thread's statement is known to create its table, and never to replace one. */
  public static boolean onlyCreates() {
    return isStatement(kind -> kind.startsWith("Create"));
  }

  /** Whether this thread's statement is known to be a CREATE SCHEMA. */
  public static boolean createsSchema() {
    return isStatement(kind -> kind.equals("CreateNamespace"));
  }

  /** Whether this thread's statement is known to be an EXPLAIN, which writes nothing. */
  public static boolean explains() {
    return isStatement(kind -> kind.equals("ExplainCommand"));
  }

  private static boolean isStatement(Predicate<String> ofKind) {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running != null && ofKind.test(running.logical().nodeName());
        })
        .orElse(false);
  }

  /** Whether this thread's CREATE SCHEMA is known to say IF NOT EXISTS. */
  public static boolean ignoresExistingSchema() {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running != null
              && running.logical() instanceof CreateNamespace create
              && create.ifNotExists();
        })
        .orElse(false);
  }

  /** The reads of this thread's statement, with the filters that Spark has pushed into them. */
  public static Optional<List<QuestDbRead>> scans() {
    return Hook.STATEMENT
        .attempt(() -> Sessions.running(SparkSession.active()))
        .flatMap(
            running -> Hook.LINEAGE.attempt(() -> Lineage.ofOptimized(running.optimizedPlan())));
  }

  /**
   * Whether this thread's write is known to have no rows. To find out, it computes the first row,
   * so it asks only a plan that has none of the user's code, and gives the same rows each time.
   */
  public static boolean writesNothing() {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          if (running == null
              || !Trees.nodes(running.optimizedPlan()).stream().allMatch(PlanLookup::isPlain)) {
            return false;
          }
          SparkPlan rows = (SparkPlan) Scala.call(running.executedPlan(), "query");
          try {
            return rows.executeTake(1).length == 0;
          } catch (Exception e) { // Scala throws checked exceptions without declaring them
            if (e instanceof InterruptedException) {
              Thread.currentThread().interrupt();
            }
            return false; // the write's own job will meet the error
          }
        })
        .orElse(false);
  }

  private static boolean isPlain(LogicalPlan node) {
    return PLAIN.matcher(node.nodeName()).matches()
        && Trees.expressions(node).stream()
            .noneMatch(whole ->
                !whole.deterministic() && !GatherRule.isSource(whole)
                    || Trees.exists(whole, part -> part instanceof UserDefinedExpression));
  }

  /** Tells any thread whether this thread's statement still runs; empty if that is unknown. */
  public static Optional<BooleanSupplier> whileRunning() {
    return Hook.STATEMENT.attempt(() -> {
      SparkSession session = SparkSession.active();
      if (Sessions.running(session) == null) {
        return null;
      }
      long id =
          Long.parseLong(session.sparkContext().getLocalProperty(SQLExecution.EXECUTION_ID_KEY()));
      return () -> SQLExecution.getQueryExecution(id) != null;
    });
  }
}
