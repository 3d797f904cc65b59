package org.questdbsf.spark.query;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.InputFileName;
import org.apache.spark.sql.catalyst.expressions.MonotonicallyIncreasingID;
import org.apache.spark.sql.catalyst.expressions.NamedExpression;
import org.apache.spark.sql.catalyst.expressions.SparkPartitionID;
import org.apache.spark.sql.catalyst.parser.CatalystSqlParser$;
import org.apache.spark.sql.catalyst.plans.logical.AppendData;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.plans.logical.RepartitionByExpression$;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.write.RequiresDistributionAndOrdering;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.unsafe.hash.Murmur3_x86_32;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Trees;

/**
 * Shuffles the rows of a stream's many tasks to a few that write them. Each row gains a last column
 * with its source partition, and is distributed by that partition. So a task's rows stay together
 * and in order, also if Spark computes them again with other values. A distribution by columns,
 * which is all that Spark's interface offers, would guarantee neither.
 *
 * <p>A single writer sorts by that column, because Spark reads an executor's own shuffle blocks
 * first, and the others as they arrive. The column then also has the row's position in its task,
 * because Spark's sort does not promise to keep the order of equal values. Several writers run at
 * once, and keep no order of tasks. They get no position, which may differ when Spark recomputes a
 * task; see {@link OwnShuffle}.
 *
 * <p>The rule is added to the stream's own session, and so needs no extension. Thread-safe.
 */
public final class GatherRule extends Rule<LogicalPlan> {
  /** The destination that stands for a stream's own sink. */
  public static final String SINK = "";

  private static final String SOURCE = "questdb_sf_source_partition";

  private static final String FILE = "questdb_sf_source_file";

  /** An evicted destination gets no shuffle until its next choice. */
  private static final int MAX_DESTINATIONS = 256;

  private static final int SHUFFLE_SEED = 42;

  /** {@code monotonically_increasing_id} has the partition above so many bits. */
  private static final int POSITION_BITS = 33;

  private final SparkSession session;
  private final Map<List<String>, Writers> choices =
      Collections.synchronizedMap(new LruMap<>(MAX_DESTINATIONS));

  /** Chooses the shuffle for one destination. */
  public interface Writers {
    /** How many tasks should write the next batch, or 0 for no shuffle. */
    int next();

    /** Learns that the shuffle is in the plan. */
    void planned(int writers);
  }

  private GatherRule(SparkSession session) {
    this.session = session;
  }

  /**
   * The choice for a destination of this thread's stream, or null. Call it within {@link
   * Hook#GATHER}, because even loading this class may fail.
   *
   * @param first makes it if there is none yet; null to leave the session as it is
   */
  public static Writers choice(String destination, Supplier<Writers> first)
      throws ReflectiveOperationException {
    SparkSession session = SparkSession.active();
    String stream = Streams.current(session);
    GatherRule rule = stream == null ? null : of(session, first != null);
    return rule == null
        ? null
        : rule.choices.computeIfAbsent(
            List.of(stream, destination), key -> first == null ? null : first.get());
  }

  /** Whether this thread belongs to a stream whose session has the rule. */
  static boolean isInSession() throws ReflectiveOperationException {
    SparkSession session = SparkSession.active();
    return Streams.current(session) != null && of(session, false) != null;
  }

  private static GatherRule of(SparkSession session, boolean add)
      throws ReflectiveOperationException {
    Object methods = Scala.call(session, "experimental");
    synchronized (methods) {
      List<Object> rules = Scala.list(Scala.call(methods, "extraOptimizations"), Object.class);
      for (Object rule : rules) {
        if (rule instanceof GatherRule known) {
          return known;
        }
      }
      if (!add) {
        return null;
      }
      GatherRule rule = new GatherRule(session);
      rules.add(rule);
      Scala.call(methods, "extraOptimizations_$eq", Scala.sequence(rules));
      return rule;
    }
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    return Hook.GATHER.attempt(() -> gathered(plan)).orElse(plan);
  }

  private LogicalPlan gathered(LogicalPlan write) throws ReflectiveOperationException {
    String destination = destinationOf(write);
    String stream = destination == null ? null : Streams.current(session);
    Writers choice = stream == null ? null : choices.get(List.of(stream, destination));
    if (choice == null) {
      return null;
    }
    LogicalPlan rows = Trees.children(write).get(0);
    if (List.of(rows.schema().fieldNames()).contains(SOURCE)) {
      return null; // Spark repeats a rule until it changes nothing
    }
    int writers = choice.next();
    if (writers == 0) {
      return null;
    }
    NamedExpression source = sourceColumn(writers);
    List<Object> withSource = new ArrayList<>(Trees.output(rows));
    if (writers == 1) { // the table may have keys, and rows have an order only within their file
      withSource.add(column("id AS " + FILE, new InputFileName()));
    }
    withSource.add(source);
    Object marked = Scala.construct(Project.class, Scala.sequence(withSource), rows);
    Object keys = Scala.sequence(List.of(inTurn(source.toAttribute(), writers)));
    LogicalPlan shuffled =
        (LogicalPlan) Scala.call(RepartitionByExpression$.MODULE$, "apply", keys, marked, writers);
    LogicalPlan gathered = writers == 1 ? sorted(shuffled, source.toAttribute()) : shuffled;
    LogicalPlan changed = Trees.mapChildren(write, query -> gathered);
    choice.planned(writers);
    return changed;
  }

  private static NamedExpression sourceColumn(int writers) {
    String sql = writers == 1 ? "id" : "CAST(id AS BIGINT) * %sL".formatted(1L << POSITION_BITS);
    Expression id = writers == 1 ? new MonotonicallyIncreasingID() : new SparkPartitionID();
    return column(sql + " AS " + SOURCE, id);
  }

  /** A column is parsed, because the constructors of its parts differ among Spark's versions. */
  private static NamedExpression column(String sql, Expression id) {
    Expression parsed = CatalystSqlParser$.MODULE$.parseExpression(sql);
    return (NamedExpression) Trees.mapUp(parsed, part -> part instanceof Attribute ? id : part);
  }

  /** The sort is parsed, because its constructors differ among Spark's versions. */
  private static LogicalPlan sorted(LogicalPlan rows, Attribute source) {
    LogicalPlan sort = CatalystSqlParser$.MODULE$.parsePlan("SELECT 0 SORT BY source");
    return Trees.mapExpressions(
        Trees.mapChildren(sort, select -> rows), part -> part instanceof Attribute ? source : part);
  }

  /**
   * A key that deals the sources to the writers in turn. Spark's hash of the sources themselves
   * would give 20 of 32 to one of two.
   */
  private static Expression inTurn(Attribute source, int writers) {
    StringBuilder sql =
        new StringBuilder("CASE (source DIV %sL) %% %sL".formatted(1L << POSITION_BITS, writers));
    for (int writer = 0, key = 0; writer < writers; key++) {
      if (Math.floorMod(Murmur3_x86_32.hashInt(key, SHUFFLE_SEED), writers) == writer) {
        sql.append(" WHEN ").append(writer++).append("L THEN ").append(key);
      }
    }
    Expression parsed = CatalystSqlParser$.MODULE$.parseExpression(sql + " END");
    return Trees.mapUp(parsed, part -> part instanceof Attribute ? source : part);
  }

  /** The partition that a row comes from, given the row's value in the added column. */
  public static int partitionOf(long source) {
    return (int) (source >>> POSITION_BITS);
  }

  /** Whether an expression is a column that this rule adds. */
  static boolean isSource(Expression column) {
    return column instanceof NamedExpression named && List.of(SOURCE, FILE).contains(named.name());
  }

  /** A node above such a write's own shuffle would let Spark give up that distribution. */
  private static boolean requiresOrder(AppendData append) {
    return append.write().isDefined()
        && append.write().get() instanceof RequiresDistributionAndOrdering required
        && required.requiredOrdering().length > 0;
  }

  private static String destinationOf(LogicalPlan write) {
    if (write.nodeName().equals("WriteToDataSourceV2")) {
      return SINK;
    }
    return write instanceof AppendData append
            && !requiresOrder(append)
            && append.table() instanceof DataSourceV2Relation relation
            && WriteTarget.PlannedTable.unwrap(relation.table()) instanceof WriteTarget table
        ? table.destination()
        : null;
  }
}
