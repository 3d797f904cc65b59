package org.questdbsf.spark.write.pool;

import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.questdbsf.admission.Receipts;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.LanePool;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * One Spark task's access to the executor's pool of {@linkplain org.questdbsf.spark lanes}: borrows
 * and returns a lane, and sends the task's counts and events to the driver.
 *
 * <p>An idle pool may close at any time; the task then moves to a new pool. Not thread-safe, except
 * for {@link #release} and {@link #discardSoon}.
 */
public final class TaskLanes {
  private record Loan(LanePool pool, Lane lane) {}

  private final LanePools pools;
  private final LaneSettings settings;

  /** Holds null without a lane. Atomic, so that two threads cannot both return the lane. */
  private final AtomicReference<Loan> loan = new AtomicReference<>();

  private MeteredPool pool;

  /** The part of the task's output that the pool's counters already have. */
  private TaskReport.Output counted = TaskReport.Output.NONE;

  public TaskLanes(LanePools pools, LaneSettings settings) {
    this.pools = pools;
    this.settings = settings;
    if (settings.isStaged()) {
      StandIns.addStaging(settings.plan().table(), settings.userTable(settings.plan().table()));
    }
    this.pool = pools.getOrCreatePool(settings);
  }

  /**
   * Borrows a lane until {@link #release}. Waits if {@code max_lanes} are in use.
   *
   * @throws SfException if an earlier task's rows have an unreported error, or no lane can be
   *     opened
   */
  public Lane borrow() throws InterruptedException {
    Lane lane = pool.borrow(settings);
    while (lane == null) { // the pool has closed
      pool = pools.replace(pool, settings);
      lane = pool.borrow(settings);
    }
    loan.set(new Loan(pool.lanes(), lane));
    return lane;
  }

  /**
   * Gives the lane back, if the task has one. If the task has not committed and the log is in
   * memory, the lane is closed and its rows are dropped; Spark's retry sends them again. When a
   * call returns, such a lane sends nothing more, even if another thread has begun to close it.
   */
  public synchronized void release(boolean committed) {
    Loan ended = loan.getAndSet(null);
    if (ended == null) {
      return;
    }
    if (committed || settings.options().commitOn().onDisk()) {
      ended.lane().endTask();
      ended.pool().giveBack(ended.lane());
    } else {
      ended.pool().discard(ended.lane());
    }
  }

  /**
   * Has another thread close the lane of a killed task and drop its rows, if they are in memory. A
   * lane on disk also holds the committed rows of earlier tasks, and goes on sending. Never waits.
   */
  public void discardSoon() {
    if (loan.get() != null && !settings.options().commitOn().onDisk()) {
      pools.housekeeper().runAsync(() -> release(false));
    }
  }

  /** Runs a non-blocking check of the task on the executor's timer, until it is cancelled. */
  public Future<?> every(long millis, Runnable check) {
    return pools.housekeeper().every(millis, check);
  }

  /** The transactions that the pool's reports bring to the ledger. */
  public Receipts receipts() {
    return pool.receiptBook();
  }

  /** Counts how long the task waited for acknowledgements. */
  public void waited(long nanos) {
    pool.history().waited(nanos);
  }

  /**
   * Moves what the task has written so far into the pool's counters, which reach the driver between
   * commits. Reports of the task then hold only the rest.
   */
  public void count(TaskReport.Output output) {
    pool.history().wrote(output.since(counted));
    counted = output;
  }

  /** Queues an event for the next report. */
  public void enqueue(SfEvent event) {
    pool.events().add(event);
  }

  /** Reports an error to the driver, immediately if possible. */
  public void reportError(SfErrorEvent error) {
    announce(SfEvent.of(error));
  }

  /** Sends an event to the driver, immediately if possible. */
  public void announce(SfEvent event) {
    enqueue(event);
    pools.publisher().publish(MeteredPool.runIdOf(settings), pool);
  }

  /** Builds the report of a task that commits. */
  public TaskReport report(TaskReport.Output output) {
    return pools.reporter().report(MeteredPool.runIdOf(settings), pool, output.since(counted));
  }

  /** The report of a failed task; empty if its errors reach the driver anyway. */
  public Optional<TaskReport> reportOfFailure() {
    if (pools.publisher().isConnected()) {
      return Optional.empty();
    }
    return Optional.of(
        pools.reporter().report(MeteredPool.runIdOf(settings), pool, TaskReport.Output.NONE));
  }
}
