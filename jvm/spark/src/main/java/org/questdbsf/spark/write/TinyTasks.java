package org.questdbsf.spark.write;

import java.util.List;
import java.util.Optional;
import org.apache.spark.SparkContext;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.driver.WriteRun;
import org.questdbsf.spark.internals.GatherRule;
import org.questdbsf.spark.options.SfOption;
import org.slf4j.Logger;

/**
 * Acts on a batch whose rows were spread over many small tasks. A stream's later batches are
 * shuffled to a few writers. Any other write gets advice.
 */
final class TinyTasks {
  private static final Logger LOG = EscapingLogger.of(TinyTasks.class);
  private static final int MANY_TASKS = 32;
  private static final int FEW_ROWS = 500;

  /** Spark's own shuffle keeps the order of a task's rows. A remote service may not. */
  private static final List<String> ORDERLY_SHUFFLES =
      List.of("sort", "tungsten-sort", "org.apache.spark.shuffle.sort.SortShuffleManager");

  private TinyTasks() {}

  /**
   * Call it on the thread that commits a batch.
   *
   * @param destination see {@link GatherRule#choice}; null if its rows must not be shuffled
   */
  static void judge(SparkContext context, WriteRun run, String destination, TaskShape batch) {
    if (context.isStopped()) {
      return; // it would throw, and so fail a batch that is written
    }
    int cores = context.defaultParallelism();
    int writers = WriterCount.suiting(batch, cores);
    Optional<WriterCount> choice =
        destination == null || !mayShuffle(context, run)
            ? Optional.empty()
            : GatherRule.choice(destination, writers > 0 ? WriterCount::new : null)
                .map(WriterCount.class::cast);
    choice.ifPresent(count -> count.add(batch, cores));
    String target = run.options().target();
    if (choice.isPresent()) {
      if (writers > 0 && isFirst(List.of(run.shownAs(), target))) {
        LOG.warn(
            "{} tasks wrote only {} rows to {}, and each task is a transaction in QuestDB. While"
                + " the batches are like this, the sink shuffles their rows to fewer tasks, now {}."
                + " You need not change anything; see `questdb-sf manual performance`.",
            batch.tasks(),
            batch.rows(),
            target,
            writers);
      }
    } else if (batch.tasks() >= MANY_TASKS
        && batch.rows() < (long) FEW_ROWS * batch.tasks()
        && isFirst(target)) {
      LOG.warn(
          "{} tasks wrote only {} rows to {}. Each task is a transaction in QuestDB, so fewer are"
              + " faster. Call coalesce(2) before the write, or lower spark.sql.shuffle.partitions;"
              + " a stream keeps that setting in its checkpoint. See `questdb-sf manual"
              + " performance`.",
          batch.tasks(),
          batch.rows(),
          target);
    }
  }

  /**
   * A shuffle would hold rows back for longer than {@code linger_millis}, which Real-Time Mode
   * sets.
   */
  private static boolean mayShuffle(SparkContext context, WriteRun run) {
    String manager = context.conf().get("spark.shuffle.manager", "sort");
    return !run.options().isSet(SfOption.LINGER_MILLIS)
        && ORDERLY_SHUFFLES.stream().anyMatch(manager::equalsIgnoreCase);
  }

  private static boolean isFirst(Object subject) {
    return EngineContext.shared().warnOnce().isFirst(TinyTasks.class, subject);
  }
}
