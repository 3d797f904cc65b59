package org.questdbsf.spark.staged;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.report.StagedStep;

/** The staged writes that are running on a driver. Thread-safe. */
public final class StagedRuns {
  final Clock clock;
  final Consumer<SparkContext> listen;

  /** The oldest first. */
  final CopyOnWriteArrayList<StagedRun> running = new CopyOnWriteArrayList<>();

  /**
   * Creates an empty list.
   *
   * @param listen makes sure that {@link #stopAll} is called when that application ends
   */
  public StagedRuns(Clock clock, Consumer<SparkContext> listen) {
    this.clock = clock;
    this.listen = listen;
  }

  /** The current step of each write, the oldest write first. */
  public List<StagedStep> steps() {
    return running.stream().map(StagedRun::step).toList();
  }

  /** Stops all writes and waits for them, because a cluster manager may end the process next. */
  public void stopAll() {
    running.forEach(run -> run.write().stop());
    running.forEach(StagedRun::awaitStop);
  }
}
