package org.questdbsf.spark.query;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.adaptive.AdaptiveSparkPlanExec;
import org.apache.spark.sql.execution.adaptive.QueryStageExec;
import org.apache.spark.sql.execution.exchange.ShuffleExchangeExec;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Trees;

/**
 * Lets Spark recompute a lost part of the sink's own shuffle, although some values may differ.
 *
 * <p>Newer Sparks compare a checksum of the recomputed rows with the first one. If they differ and
 * a writer has finished, the job fails, because a row might have moved to that writer and be lost.
 * A {@code uuid()} column or a sum of doubles is enough for that. So this class turns the
 * comparison off for the one shuffle that the sink has added, if no row can change its writer. That
 * always holds for the {@link GatherRule}, which keeps a task's rows together. It holds for a
 * shuffle by columns if these are {@link StableKeys}.
 *
 * <p>Spark's setting would turn the comparison off for the user's shuffles too, which need it.
 */
public final class OwnShuffle {
  /** The end of the field's name, which has a prefix in some releases. */
  private static final String COMPARES = "checksumMismatchFullRetryEnabled";

  /** What may stand between the sink's shuffle and its writers. */
  private static final Set<String> PASSING =
      Set.of("SortExec", "AQEShuffleReadExec", "WholeStageCodegenExec", "InputAdapter");

  private OwnShuffle() {}

  /**
   * Call it on the driver, when Spark asks for the factory of a batch's writers.
   *
   * @param keys the positions of the columns by which the write has asked for a shuffle; null if it
   *     has asked for none
   */
  public static void allowRecomputation(@Nullable List<Integer> keys) {
    // A method reference would load the rule outside the hook.
    if (keys != null || Hook.GATHER.attempt(() -> GatherRule.isInSession()).orElse(false)) {
      Hook.CHECKSUM.attempt(() -> stopComparing(SparkSession.active(), keys));
    }
  }

  private static boolean stopComparing(SparkSession session, @Nullable List<Integer> keys)
      throws ReflectiveOperationException {
    Optional<Field> compares =
        Stream.of(ShuffleDependency.class.getDeclaredFields())
            .filter(field -> field.getName().endsWith(COMPARES))
            .findFirst();
    QueryExecution write = compares.isEmpty() ? null : Sessions.running(session);
    ShuffleExchangeExec shuffle = write == null ? null : lastShuffle(input(write.executedPlan()));
    if (shuffle == null
        || !(keys == null ? isGathering(shuffle) : areStable(session, write.analyzed(), keys))) {
      return false;
    }
    ShuffleDependency<?, ?, ?> dependency = shuffle.shuffleDependency();
    // Without the comparison, Spark would fail every recomputation of such input.
    if (Scala.call(dependency.rdd(), "outputDeterministicLevel")
        .toString()
        .equals("INDETERMINATE")) {
      return false;
    }
    compares.get().setAccessible(true);
    compares.get().setBoolean(dependency, false);
    return true;
  }

  private static SparkPlan input(SparkPlan node) {
    if (node instanceof AdaptiveSparkPlanExec adaptive) {
      return adaptive.executedPlan();
    }
    if (node instanceof QueryStageExec stage) {
      return stage.plan();
    }
    List<SparkPlan> children = Trees.children(node);
    return children.size() == 1 ? children.get(0) : null;
  }

  /** The shuffle whose rows a node returns; null if there is none, or if the node changes them. */
  private static ShuffleExchangeExec lastShuffle(@Nullable SparkPlan node) {
    if (node == null || node instanceof ShuffleExchangeExec) {
      return (ShuffleExchangeExec) node;
    }
    boolean passes =
        node instanceof AdaptiveSparkPlanExec
            || node instanceof QueryStageExec
            || PASSING.contains(node.getClass().getSimpleName());
    return passes ? lastShuffle(input(node)) : null;
  }

  private static boolean isGathering(SparkPlan shuffle) throws ReflectiveOperationException {
    return Scala.list(Scala.call(shuffle, "output"), Attribute.class).stream()
        .anyMatch(GatherRule::isSource);
  }

  private static boolean areStable(SparkSession session, LogicalPlan write, List<Integer> keys)
      throws ReflectiveOperationException {
    String id = Streams.current(session);
    StreamingQuery stream = id == null ? null : Streams.find(session, id).orElse(null);
    return StableKeys.in(
        Trees.children(write).get(0), stream == null ? null : Streams.plan(stream), keys);
  }
}
