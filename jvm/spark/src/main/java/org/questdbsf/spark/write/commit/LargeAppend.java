package org.questdbsf.spark.write.commit;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.MarkerTables;
import org.questdbsf.exact.OpenGroups;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Threads;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.lane.Spill;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.pool.LanePools;
import org.slf4j.Logger;

/**
 * What an append to one table needs if it turns out to be large: a file for the tasks' frames, and
 * the groups that take them to the server. It uses no file, thread or connection until then.
 */
public final class LargeAppend implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(LargeAppend.class);
  private static final long POLL_MILLIS = 10;
  private static final long RETRY_MILLIS = TimeUnit.SECONDS.toMillis(1);

  private final SpillFile spill;
  private final CommitLanes lanes;
  private final DriverGroups source;
  private final OpenGroups groups;
  private final CountDownLatch jobIsOver = new CountDownLatch(1);

  // Guarded by this. Only the thread uses the groups until it has ended.
  private IntFunction<List<HeldOutput.Result>> accepted; // null if no thread is to start
  private volatile int tasks;
  private Thread early; // null unless it has started

  /**
   * Prepares nothing yet.
   *
   * @param folder for temporary files
   * @param connections how many groups all writes to these servers may have open
   */
  public LargeAppend(
      LanePools pools,
      LaneSettings settings,
      AppendKey key,
      String stagingPrefix,
      Path folder,
      int connections) {
    int mostGroups = Math.min(DriverGroups.MOST_GROUPS, connections);
    spill = new SpillFile(folder, mostGroups * MarkerTables.USUAL_ROW_LIMIT);
    lanes = new CommitLanes(pools, settings, spill::open);
    source = new DriverGroups(lanes, spill, folder, stagingPrefix, connections);
    var sql = new SqlOverHttp(settings.config().connectSettings());
    groups = new OpenGroups(sql, settings.config().reconnectMaxDurationMillis(), key, source);
  }

  /**
   * Lets full groups go to the server while later tasks run, once the spill could fill one.
   *
   * @param results gives the results that Spark has accepted after so many others
   */
  public synchronized void sendEarly(int count, IntFunction<List<HeldOutput.Result>> results) {
    tasks = count;
    accepted = results;
  }

  /** As {@link Spill#put}. Any thread. */
  public long put(byte[] frame) {
    long position = spill.put(frame);
    if (spill.rows() >= MarkerTables.USUAL_ROW_LIMIT) {
      startEarly();
    }
    return position;
  }

  private synchronized void startEarly() {
    if (accepted != null && early == null && jobIsOver.getCount() > 0) {
      var results = accepted;
      early = Threads.detached("questdb-sf-groups", () -> fillUntilJobIsOver(results));
      early.start();
    }
  }

  /** An error only ends this thread. The commit meets it again, and reports it. */
  private void fillUntilJobIsOver(IntFunction<List<HeldOutput.Result>> results) {
    try (var scope = lanes.ofWrite.options().ignoredWarnings().open()) {
      if (!hasAllColumns()) {
        return;
      }
      int seen = 0;
      do {
        List<HeldOutput.Result> more = results.apply(seen);
        seen += more.size();
        source.add(more, /* areAll= */ seen == tasks);
      } while (!jobIsOver.await(fillOnce(), TimeUnit.MILLISECONDS) && !groups.isGivenUp());
    } catch (SfException | SqlFailure | InterruptedException e) {
      LOG.debug("The other groups wait for the end of the job.", e);
    }
  }

  /** A frame adds its new columns at once, and they would stay after a failed job. */
  private boolean hasAllColumns() throws SqlFailure, InterruptedException {
    RowPlan plan = lanes.ofWrite.plan();
    List<String> columns = plan.inOrder().stream().map(RowPlan.ColumnPlan::name).toList();
    return groups.hasColumns(lanes.ofWrite.config().endpoints().get(0), plan.table(), columns);
  }

  /** Returns the milliseconds until the next step. */
  private long fillOnce() throws InterruptedException {
    try {
      return groups.fill() ? 0 : POLL_MILLIS;
    } catch (SqlFailure e) {
      LOG.debug("Cannot open a group yet: {}", e.describe());
      return RETRY_MILLIS;
    }
  }

  /** Returns the thread that must end before another one uses the groups; null if there is none. */
  private synchronized Thread endJob() {
    jobIsOver.countDown();
    return early;
  }

  /** Hands the groups to the calling thread, with the results of all tasks. */
  void takeOver(List<HeldOutput.Result> results) throws InterruptedException {
    Thread thread = endJob();
    if (thread != null) {
      thread.join();
    }
    source.add(results, /* areAll= */ true);
    groups.forgetOutages();
  }

  CommitLanes lanes() {
    return lanes;
  }

  OpenGroups groups() {
    return groups;
  }

  /** Rolls back the groups whose commit was not sent, and frees the files. */
  @Override
  public void close() {
    Thread thread = endJob();
    boolean wasInterrupted = false;
    while (thread != null && thread.isAlive()) {
      thread.interrupt();
      try {
        thread.join();
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    groups.close();
    spill.close();
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
