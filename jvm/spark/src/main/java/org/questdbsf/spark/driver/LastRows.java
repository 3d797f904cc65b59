package org.questdbsf.spark.driver;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.ledger.LedgerKeeper;
import org.questdbsf.spark.options.SfOption;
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
    WriteRun run = watch.newest();
    Wait look = Wait.every(clock, STEP_MILLIS).atMost(LOOK_MILLIS);
    while (!watch.hasLooked() && !look.isOver()) {
      look.pause();
      run.refresh();
    }
    Backlog backlog = run.ledger().backlog();
    Wait stall = Wait.every(clock, STEP_MILLIS).atMost(STALL_MILLIS);
    Wait ask = Wait.every(clock, 0).atMost(ASK_MILLIS);
    long left = backlog.undeliveredRows();
    while (left > 0 && backlog.hasRowsBefore(watch.beganNanos()) && flows(run) && !stall.isOver()) {
      pause(watch, stall, ask);
      long now = backlog.undeliveredRows();
      if (now < left) {
        stall.extend();
      }
      left = now;
    }
    Wait own = Wait.every(clock, STEP_MILLIS).atMost(OWN_ROWS_MILLIS);
    while (hasOwnRows(run) && !own.isOver()) {
      pause(watch, own, ask);
    }
    await(watch.keeper().map(keeper -> keeper.settle(false)).stream().toList());
  }

  private static void pause(StreamWatch watch, Wait wait, Wait ask) throws InterruptedException {
    if (ask.isOver()) {
      ask.extend();
      watch.lookSoon();
    }
    wait.pause();
    watch.newest().refresh();
  }

  private static boolean hasOwnRows(WriteRun run) {
    return run.ledger().backlog().rowsOfTasks() > 0
        && flows(run)
        && run.options().number(SfOption.DRAIN_ON_STOP_MILLIS).orElseThrow() > 0;
  }

  /** A halted slot is tried again at the start, so only the lack of progress counts for it. */
  private static boolean flows(WriteRun run) {
    Verdict.State state = run.ledger().verdictOnLanes().state();
    return state == Verdict.State.OK || state == Verdict.State.HALTED && run.isSendingFoundRows();
  }

  /**
   * Saves the ledgers when the application stops, with the acknowledgements that are about to come.
   */
  static void beforeStop(List<StreamWatch> watches, boolean isLocal, Clock clock)
      throws InterruptedException {
    Wait own = Wait.every(clock, STEP_MILLIS).atMost(OWN_ROWS_MILLIS);
    for (StreamWatch watch : watches) {
      watch.close();
      while (isLocal
          && !watch.newest().ledger().isSuperseded()
          && hasOwnRows(watch.newest())
          && !own.isOver()) {
        own.pause();
        watch.newest().refresh();
      }
    }
    await(
        watches.stream()
            .flatMap(watch -> watch.keeper().stream())
            .map(LedgerKeeper::close)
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
