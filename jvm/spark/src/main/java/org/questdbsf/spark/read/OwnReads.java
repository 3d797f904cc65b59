package org.questdbsf.spark.read;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.spark.Dependency;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.execution.ExternalRDD;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.datasources.v2.DataSourceRDD;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.internal.SQLConf;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.ReadSource;

/**
 * Finds the reads of a table in the plan of a write to that table. QuestDB has no snapshot across
 * queries, so such reads must end before the first row is written.
 *
 * <p>Spark's interfaces do not show a write its plan. This uses internals that exist in Spark 3.5
 * to 4.3.
 */
public final class OwnReads {
  /** A job property: the id of an SQL execution, and the sources that it both reads and writes. */
  private static final String PROPERTY = "questdb-sf.own-reads";

  /** The job property that the sink sets for the job that writes. */
  private static final String WRITE_ID = "questdb-sf.write";

  /** A Spark table that reads from QuestDB. */
  public interface Reader {
    /** Its side that reads. */
    ReadTable readTable();
  }

  private record Read(ReadSource source, ConnectSettings servers) {}

  private OwnReads() {}

  /**
   * Whether a plan reads the target of a write. If so, its tasks are told, so call this on the
   * thread that will start them.
   *
   * @param table the target; null if the rows name their tables
   */
  public static boolean exist(
      SparkContext context, LogicalPlan plan, String table, Supplier<ConnectSettings> target) {
    StringBuilder own = new StringBuilder();
    for (Read read : readsIn(plan)) {
      if (isOwn(read, table, target.get())) {
        own.append(keyOf(read.source()));
      }
    }
    if (!own.isEmpty()) {
      context.setLocalProperty(
          PROPERTY, context.getLocalProperty(ReaderFactory.EXECUTION_ID) + own);
    }
    return !own.isEmpty();
  }

  private static String keyOf(ReadSource source) {
    return " " + source.from().hashCode() + ";";
  }

  /**
   * Refuses to read again what Spark has lost with an executor, because the write may have begun.
   * With adaptive execution all reads are done before the job that writes; without it, they are the
   * first attempt of a stage of that job.
   */
  static void refuseRecomputation(TaskContext task, ReadSource source) {
    String own = task.getLocalProperty(PROPERTY);
    if (own != null
        && own.startsWith(task.getLocalProperty(ReaderFactory.EXECUTION_ID) + " ")
        && own.contains(keyOf(source))
        && task.getLocalProperty(WRITE_ID) != null
        && (SQLConf.get().adaptiveExecutionEnabled() || task.stageAttemptNumber() > 0)) {
      throw new SfException(
          ErrorCode.READ_INTERRUPTED,
          ("Spark has lost rows that it read from the %s, and a second read could see what this"
                  + " statement has written since. Part of the write may be in the table; check"
                  + " that before you run the statement again.")
              .formatted(source));
    }
  }

  private static boolean isOwn(Read read, String table, ConnectSettings target) {
    ServerTables server = new ServerTables(read.servers());
    try {
      if (table != null && !server.run(read.source()::throughViews).contains(Names.fold(table))) {
        return false;
      }
      // Other addresses may still be the same server; the table's identity tells.
      return table == null
          || !Collections.disjoint(read.servers().endpoints(), target.endpoints())
          || server
              .describe(table)
              .map(TableDescription::identity)
              .equals(new ServerTables(target).describe(table).map(TableDescription::identity));
    } catch (SfException e) {
      return true; // the read or the write will report it; a barrier too many does no harm
    }
  }

  private static Set<Read> readsIn(LogicalPlan plan) {
    Set<Read> reads = new LinkedHashSet<>();
    Object node = plan;
    for (int i = 1; node != null; node = plan.apply(i++)) { // subqueries are numbered too
      if (node instanceof DataSourceV2Relation relation
          && relation.table() instanceof Reader table) {
        reads.add(new Read(table.readTable().source(), table.readTable().servers()));
      } else if (node instanceof LogicalRDD rows) {
        addLineage(rows.rdd(), reads);
      } else if (node instanceof ExternalRDD<?> objects) {
        addLineage(objects.rdd(), reads);
      }
    }
    return reads;
  }

  /** A DataFrame that was made from an RDD has its reads among that RDD's ancestors. */
  private static void addLineage(RDD<?> last, Set<Read> reads) {
    Set<RDD<?>> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<RDD<?>> open = new ArrayDeque<>(List.of(last));
    try {
      while (!open.isEmpty()) {
        RDD<?> rdd = open.pop();
        if (seen.add(rdd)) {
          if (rdd instanceof DataSourceRDD && factoryOf(rdd) instanceof ReaderFactory readers) {
            reads.add(new Read(readers.source(), readers.server().config().connectSettings()));
          }
          open.addAll(parentsOf(rdd));
        }
      }
    } catch (ReflectiveOperationException e) {
      throw new SfException(
          ErrorCode.SPARK_UNSUPPORTED,
          "cannot tell on this Spark version whether the write reads its own table; call"
              + " localCheckpoint() on the DataFrame first.",
          e);
    }
  }

  private static Object factoryOf(RDD<?> rdd) throws IllegalAccessException {
    for (Field field : DataSourceRDD.class.getDeclaredFields()) {
      if (field.getType() == PartitionReaderFactory.class) {
        field.setAccessible(true);
        return field.get(rdd);
      }
    }
    return null;
  }

  /** Uses reflection, because Scala's sequence is another class in Scala 2.12 and 2.13. */
  private static List<RDD<?>> parentsOf(RDD<?> rdd) throws ReflectiveOperationException {
    Method getter = RDD.class.getMethod("dependencies");
    Object dependencies = getter.invoke(rdd);
    Class<?> sequence = getter.getReturnType();
    List<RDD<?>> parents = new ArrayList<>();
    for (int i = (int) sequence.getMethod("length").invoke(dependencies) - 1; i >= 0; i--) {
      parents.add(
          ((Dependency<?>) sequence.getMethod("apply", int.class).invoke(dependencies, i)).rdd());
    }
    return parents;
  }
}
