package org.questdbsf.spark.write.gather;

import java.util.List;
import java.util.Optional;
import org.apache.spark.SparkContext;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.GatherRule;
import org.slf4j.Logger;

/**
 * Acts on a batch whose rows were spread over many small tasks. A stream's later batches are
 * shuffled to a few writers. Any other write gets advice.
 */
public final class TinyTasks {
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
   * @param wasHeld whether the driver has committed the rows of all tasks at once
   */
  public static void judge(
      SparkContext context, WriteRun run, String destination, TaskShape batch, boolean wasHeld) {
    if (context.isStopped()) {
      return; // it would throw, and so fail a batch that is written
    }
    int cores = context.defaultParallelism();
    int writers = WriterCount.suiting(batch, cores);
    Optional<Choice> choice =
        destination == null || !mayShuffle(context, run)
            ? Optional.empty()
            : Hook.GATHER
                .attempt(() ->
                    GatherRule.choice(
                        keyOf(destination, run.options()),
                        writers > 0 ? () -> new Choice(run) : null))
                .map(Choice.class::cast);
    String target = run.options().target();
    if (choice.isPresent()) {
      choice.get().add(run, batch, cores, wasHeld);
    } else if (!wasHeld
        && batch.tasks() >= MANY_TASKS
        && batch.rows() < (long) FEW_ROWS * batch.tasks()
        && isFirst(target)) {
      WarningLog.warn(
          LOG,
          WarningCode.SMALL_TASKS,
          "{} tasks wrote only {} rows to {}. Each task is a transaction in QuestDB, so fewer are"
              + " faster. Call coalesce(2) before the write, or lower spark.sql.shuffle.partitions;"
              + " a stream keeps that setting in its checkpoint. See `questdb-sf manual"
              + " performance`.",
          batch.tasks(),
          batch.rows(),
          target);
    }
  }

  /** The tasks for the next batch of a write that shuffles anyway, if it should have fewer. */
  public static Optional<Integer> writersOfOwnShuffle(SfOptions options) {
    GatherRule.Writers choice =
        Hook.GATHER
            .attempt(() -> GatherRule.choice(keyOf(GatherRule.SINK, options), null))
            .orElse(null);
    int writers = choice == null ? 0 : choice.next();
    if (writers == 0) {
      return Optional.empty();
    }
    choice.planned(writers);
    return Optional.of(writers);
  }

  /** The rule only keeps the choice of a write that shuffles anyway, and never acts on that key. */
  private static String keyOf(String destination, SfOptions options) {
    return shufflesAnyway(options) ? "own shuffle for " + options.target() : destination;
  }

  static boolean shufflesAnyway(SfOptions options) {
    return options.on(SfOption.EXACTLY_ONCE) || options.isSet(SfOption.VERSION_COLUMN);
  }

  /**
   * A shuffle would hold rows back for longer than {@code linger_millis}, which Real-Time Mode
   * sets.
   */
  private static boolean mayShuffle(SparkContext context, WriteRun run) {
    String manager = context.getConf().get("spark.shuffle.manager", "sort");
    return !run.options().isSet(SfOption.LINGER_MILLIS)
        && ORDERLY_SHUFFLES.stream().anyMatch(manager::equalsIgnoreCase);
  }

  private static boolean isFirst(Object subject) {
    return EngineContext.shared().warnOnce().isFirst(TinyTasks.class, subject);
  }

  /** Tells the rule how many tasks write a stream's next batch to one destination. Thread-safe. */
  private static final class Choice implements GatherRule.Writers {
    private final WriterCount count = new WriterCount();
    private final TaskOrder order;
    private final String stream;
    private final String target;
    private final IgnoredWarnings ignored;
    private TaskShape reason; // the last batch that a shuffle would have suited
    private boolean wasHeld;

    Choice(WriteRun first) {
      this.order = new TaskOrder(first.settings(), EngineContext.shared().clock());
      this.stream = first.shownAs();
      this.target = first.options().target();
      this.ignored = first.options().ignoredWarnings();
    }

    synchronized void add(WriteRun run, TaskShape batch, int cores, boolean wasHeld) {
      this.wasHeld = wasHeld;
      count.add(batch, cores);
      order.wroteWith(run.options());
      if (WriterCount.suiting(batch, cores) > 0) {
        reason = batch;
      }
    }

    @Override
    public synchronized int next() {
      return wasHeld && !order.hasGainedKeys() ? 0 : count.next(order::matters);
    }

    @Override
    public synchronized void planned(int writers) {
      if (!ignored.hides(WarningCode.SMALL_TASKS) && isFirst(List.of(stream, target))) {
        WarningLog.warn(
            LOG,
            WarningCode.SMALL_TASKS,
            "{} tasks wrote only {} rows to {}, and each task is a transaction in QuestDB. While"
                + " the batches are like this, the sink shuffles their rows to fewer tasks, now {}."
                + " You need not change anything; see `questdb-sf manual performance`.",
            reason.tasks(),
            reason.rows(),
            target,
            writers);
      }
    }
  }
}
