package org.questdbsf.spark.internals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskEndReason;
import org.apache.spark.TaskKilled;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.execution.metric.SQLMetric;
import org.apache.spark.sql.execution.metric.SQLMetrics$;
import org.apache.spark.util.CollectionAccumulator;
import scala.Option;
import scala.Tuple2;
import scala.collection.immutable.Nil$;

/** The custom metrics of the SQL tab, and what a task leaves in accumulators if it fails. */
public final class Accumulators {
  private Accumulators() {}

  /** Sets values by the class name of their metric. Never throws. */
  public static void show(TaskContext task, Map<String, Long> values) {
    Hook.DISPLAY.attempt(() -> {
      for (Object accumulator :
          Scala.list(Scala.call(task.taskMetrics(), "accumulators"), Object.class)) {
        if (accumulator instanceof SQLMetric metric) {
          Long value = values.get(classOf(metric));
          if (value != null) {
            metric.set(value);
          }
        }
      }
      return null;
    });
  }

  /**
   * As {@link #show}, on the driver's thread that commits a write. Spark adds these values to those
   * of the tasks. Its public way to do so covers neither Spark 3.5 nor streams.
   */
  public static void showOfDriver(SparkContext context, Map<String, Long> values) {
    Hook.DISPLAY.attempt(() -> {
      String id = context.getLocalProperty(SQLExecution.EXECUTION_ID_KEY());
      QueryExecution running =
          id == null ? null : SQLExecution.getQueryExecution(Long.parseLong(id));
      if (running == null) {
        return null;
      }
      Object updates = Nil$.MODULE$;
      Object metrics = Scala.call(Scala.call(running.executedPlan(), "metrics"), "values");
      for (SQLMetric metric : Scala.list(metrics, SQLMetric.class)) {
        Long value = values.get(classOf(metric));
        if (value != null) {
          updates = Scala.call(updates, "$colon$colon", new Tuple2<>(metric.id(), value));
        }
      }
      return Scala.call(
          SQLMetrics$.MODULE$, "postDriverMetricsUpdatedByValue", context, id, updates);
    });
  }

  /** Sets the output that the page of a stage shows. */
  public static void showOutput(TaskContext task, long rows, long bytes) {
    Hook.DISPLAY.run(() -> {
      var output = task.taskMetrics().outputMetrics();
      output.setRecordsWritten(rows);
      output.setBytesWritten(bytes);
    });
  }

  private static String classOf(SQLMetric metric) {
    return metric.metricType().replace("v2Custom_", "");
  }

  /** The tab loads the class of each metric, and warns again and again if it cannot. */
  public static CustomMetric[] showable(CustomMetric[] metrics) {
    return Sessions.isJarLate() ? new CustomMetric[0] : metrics;
  }

  /** An accumulator whose values leave a failed task too, if this Spark allows that. */
  public static <T> CollectionAccumulator<T> ofFailedTasks(SparkContext context) {
    return Hook.DISPLAY
        .attempt(() -> {
          CollectionAccumulator<T> values = new CollectionAccumulator<>();
          values.register(context, Option.empty(), true);
          return values;
        })
        .orElseGet(context::collectionAccumulator);
  }

  /** What a task has added to one such accumulator; empty if its end does not tell. */
  public static Optional<List<?>> leftIn(CollectionAccumulator<?> all, SparkListenerTaskEnd end) {
    if (end.taskMetrics() == null) {
      return Optional.empty();
    }
    return Hook.DISPLAY.attempt(() -> {
      for (Object it : Scala.list(Scala.call(end.taskMetrics(), "accumulators"), Object.class)) {
        // Those of Spark's own metrics may lack their metadata, and then have no id.
        if (it instanceof CollectionAccumulator<?> own
            && own.metadata() != null
            && own.id() == all.id()) {
          return own.value();
        }
      }
      return null;
    });
  }

  /**
   * What a task has added to such accumulators. Spark itself ignores that once the job has failed.
   */
  public static List<?> leftBy(TaskEndReason end) {
    if (!(end instanceof ExceptionFailure || end instanceof TaskKilled)) {
      return List.of();
    }
    return Hook.DISPLAY
        .attempt(() -> Scala.list(Scala.call(end, "accums"), Object.class))
        .orElse(List.of())
        .stream()
        .<Object>flatMap(it ->
            it instanceof CollectionAccumulator<?> all ? all.value().stream() : Stream.empty())
        .toList();
  }
}
