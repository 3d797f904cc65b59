package org.questdbsf.spark.monitor;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.losses.StreamChecks;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.slf4j.Logger;

/**
 * The waits at the end of a stream or of the application, whose process may exit next. Each is
 * bounded, none lasts through an outage, and none can fail the stream. Blocking.
 */
final class LastRows {
  private static final Logger LOG = EscapingLogger.of(LastRows.class);
  private static final long STEP_MILLIS = 20;
  private static final long ASK_MILLIS = 500;

  /** A cluster may have to start its first executor for the look. */
  private static final long LOOK_MILLIS = 120_000;

  private static final long STALL_MILLIS = 10_000;
  private static final long OWN_ROWS_MILLIS = 2000;
  private static final long LEDGER_MILLIS = 5000;

  private LastRows() {}

  /**
   * Holds back the end of a run such as {@code availableNow}, which may have had no input. The rows
   * of earlier runs are sent while they make progress. Its own rows get only a moment, in which the
   * ledger learns their transactions.
   */
  static void beforeEnd(StreamWatch watch, Clock clock) throws InterruptedException {
    QuerySnapshot now = watch.snapshot();
    Wait look = Wait.every(clock, STEP_MILLIS).atMost(LOOK_MILLIS);
    while (!now.visibility().surveyed() && !look.isOver()) {
      look.pause();
      now = watch.snapshot();
    }
    Wait stall = Wait.every(clock, STEP_MILLIS).atMost(STALL_MILLIS);
    Wait ask = Wait.every(clock, 0).atMost(ASK_MILLIS);
    while (now.visibility().sendableRowsBefore(watch.beganNanos) > 0
        && flows(now)
        && !stall.isOver()) {
      long left = now.get(SfMetric.UNDELIVERED_ROWS);
      now = pause(watch, stall, ask);
      if (now.get(SfMetric.UNDELIVERED_ROWS) < left) {
        stall.extend();
      }
    }
    Wait own = Wait.every(clock, STEP_MILLIS).atMost(OWN_ROWS_MILLIS);
    while (hasOwnRows(watch, now) && !own.isOver()) {
      now = pause(watch, own, ask);
    }
    if (settle(watch)) {
      settle(watch); // audits the ledger that this thread has read
    }
  }

  private static boolean settle(StreamWatch watch) throws InterruptedException {
    await(watch.checks().map(checks -> checks.settle(false)).stream().toList());
    return watch.lendThread();
  }

  private static QuerySnapshot pause(StreamWatch watch, Wait wait, Wait ask)
      throws InterruptedException {
    if (ask.isOver()) {
      ask.extend();
      watch.lookout.lookSoon();
    }
    wait.pause();
    return watch.snapshot();
  }

  private static boolean hasOwnRows(StreamWatch watch, QuerySnapshot now) {
    return now.visibility().hasCommittedRows()
        && flows(now)
        && watch.newest.options().number(SfOption.DRAIN_ON_STOP_MILLIS).orElseThrow() > 0;
  }

  /** A halted slot is tried again at the start, so only the lack of progress counts for it. */
  private static boolean flows(QuerySnapshot now) {
    Verdict.State state = now.visibility().lanes().state();
    return state == Verdict.State.OK
        || state == Verdict.State.HALTED && now.get(SfMetric.DRAINERS_ACTIVE) > 0;
  }

  /**
   * Saves the ledgers when the application stops, with the acknowledgements that are about to come.
   */
  static void beforeStop(List<StreamWatch> watches, boolean isLocal, Clock clock)
      throws InterruptedException {
    Wait own = Wait.every(clock, STEP_MILLIS).atMost(OWN_ROWS_MILLIS);
    for (StreamWatch watch : watches) {
      watch.close();
      while (isLocal && hasOwnRows(watch, watch.snapshot()) && !own.isOver()) {
        own.pause();
      }
    }
    await(
        watches.stream()
            .flatMap(watch -> watch.checks().stream())
            .map(StreamChecks::close)
            .toList());
  }

  private static void await(List<? extends CompletableFuture<?>> ledgers)
      throws InterruptedException {
    try {
      CompletableFuture.allOf(ledgers.toArray(CompletableFuture[]::new))
          .get(LEDGER_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("The next run will audit what this one has not.", e);
    }
  }
}
