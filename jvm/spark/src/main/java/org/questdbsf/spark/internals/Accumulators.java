package org.questdbsf.spark.internals;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskEndReason;
import org.apache.spark.TaskKilled;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.execution.metric.SQLMetric;
import org.apache.spark.util.CollectionAccumulator;
import scala.Option;

/** A task's accumulators: the custom metrics of the SQL tab, and what it leaves if it fails. */
public final class Accumulators {
  private Accumulators() {}

  /** Sets values by the class name of their metric. Never throws. */
  public static void show(TaskContext task, Map<String, Long> values) {
    Hook.DISPLAY.attempt(
        () -> {
          for (Object accumulator :
              Scala.list(Scala.call(task.taskMetrics(), "accumulators"), Object.class)) {
            if (accumulator instanceof SQLMetric metric) {
              Long value = values.get(metric.metricType().replace("v2Custom_", ""));
              if (value != null) {
                metric.set(value);
              }
            }
          }
          return null;
        });
  }

  /** The tab loads the class of each metric, and warns again and again if it cannot. */
  public static CustomMetric[] showable(CustomMetric[] metrics) {
    return Sessions.isJarLate() ? new CustomMetric[0] : metrics;
  }

  /** An accumulator whose values leave a failed task too, if this Spark allows that. */
  public static <T> CollectionAccumulator<T> ofFailedTasks(SparkContext context) {
    return Hook.DISPLAY
        .attempt(
            () -> {
              CollectionAccumulator<T> values = new CollectionAccumulator<>();
              values.register(context, Option.empty(), true);
              return values;
            })
        .orElseGet(context::collectionAccumulator);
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
        .<Object>flatMap(
            it ->
                it instanceof CollectionAccumulator<?> all ? all.value().stream() : Stream.empty())
        .toList();
  }
}
