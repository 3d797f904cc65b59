package org.questdbsf.spark.checks;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkEnv;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.watch.Duplicates;
import org.questdbsf.spark.monitor.watch.JobWatch;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Route;

/**
 * Counts and warns of the {@link Duplicates} of a batch write or a micro-batch when it ends. Lanes
 * with slots send rows after their batch, so they report a lost connection themselves.
 */
public final class DuplicateCheck {
  /** How long a batch waits for its killed tasks, which usually end within milliseconds. */
  private static final long WAIT_SECONDS = 2;

  /** How long the warning of a failed batch waits for them in the background. */
  private static final long BACKGROUND_SECONDS = 30;

  private DuplicateCheck() {}

  /**
   * Checks a batch whose tasks have all committed, and closes the watch.
   *
   * @param tasks the ids of the attempts that count
   * @param anyRetried whether any of them is not its task's first
   */
  public static void committed(WriteRun run, JobWatch job, Set<Long> tasks, boolean anyRetried) {
    job.jobReturned();
    if (run.settings().route() == Route.Direct.AT_LEAST_ONCE) {
      if (anyRetried || SparkEnv.get().conf().getBoolean("spark.speculation", false)) {
        JobWatch.await(job.tasksEnded, WAIT_SECONDS);
      }
      warnOfRepeats(run, job.duplicates(tasks));
    }
    job.close();
  }

  private static void warnOfRepeats(WriteRun run, Duplicates found) {
    DuplicateWarning warning = new DuplicateWarning(found.byTable());
    if (warning.total() == 0) {
      return;
    }
    String byTasks = "by a retried or speculated task";
    String cause =
        found.ofConnections().isEmpty()
            ? byTasks
            : (found.ofTasks().isEmpty() ? "" : byTasks + " and ")
                + DuplicateWarning.LOST_CONNECTION;
    report(run, warning, warning.ofRepeat(cause, run.settings()));
  }

  /**
   * Checks a batch that has failed or was cancelled. The watch is closed when its tasks and the
   * {@code pending} use of it have ended.
   */
  public static void aborted(WriteRun run, JobWatch job, CompletableFuture<?> pending) {
    job.jobReturned();
    CompletableFuture<?> checked = CompletableFuture.completedFuture(null);
    if (run.settings().route() == Route.Direct.AT_LEAST_ONCE) {
      checked =
          job.tasksEnded
              .completeOnTimeout(null, BACKGROUND_SECONDS, TimeUnit.SECONDS)
              .thenRunAsync(() -> warnOfRerun(run, job.duplicates(Set.of())));
    }
    CompletableFuture.allOf(checked, pending).whenCompleteAsync((none, fault) -> job.close());
    JobWatch.await(checked, WAIT_SECONDS);
  }

  private static void warnOfRerun(WriteRun run, Duplicates found) {
    LaneSettings settings = run.settings();
    Map<String, Long> rows = found.byTable();
    if (!rows.isEmpty() || (found.unbounded() > 0 && !settings.expectsKeys())) {
      DuplicateWarning warning = new DuplicateWarning(rows);
      report(run, warning, warning.ofFailure(settings, found.unbounded()));
    }
  }

  private static void report(WriteRun run, DuplicateWarning warning, String text) {
    run.ask((driver, write) -> {
      driver.counted(run.queryId(), SfMetric.POSSIBLE_DUPLICATES, warning.total());
      driver.warn(run.queryId(), new Warning(WarningCode.POSSIBLE_DUPLICATES, text));
      return null;
    });
  }
}
