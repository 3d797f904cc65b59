package org.questdbsf.spark.monitor.state;

import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * Decides from a {@linkplain org.questdbsf.spark.monitor.state query}'s health when {@link
 * org.questdbsf.spark await_visible} must fail, and which verdict its error shows.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>{@code a.or(b)} is the worse of two verdicts. {@code health.laneVerdict} is the verdict on
 *       connections and slots alone.
 *   <li>Drops are rows that the sink has dropped instead of writing them.
 *   <li>A batch write is superseded once a later one has taken over its unsent rows.
 * </ul>
 */
final class WaitRules {
  private final QueryState query;
  private final QueryHealth health;
  private final Moment now;

  WaitRules(QueryState query, QueryHealth health, Moment now) {
    this.query = query;
    this.health = health;
    this.now = now;
  }

  /**
   * The verdict that {@code await_visible} shows. It leaves out the failure of a batch write, which
   * was already thrown to the write's caller.
   */
  Verdict shownVerdict() {
    if (query.isSuperseded()) {
      return Verdict.OK;
    }
    boolean isFailedBatchWrite = query.stream == null && query.hasFailed();
    return isFailedBatchWrite ? health.laneVerdict : health.shownVerdict;
  }

  /**
   * The trouble that fails {@code await_visible} at once, because waiting cannot cure it: a failed
   * query or slot, a half-written table, lost or stranded rows, or too many drops. OK if there is
   * none.
   */
  Verdict fatalVerdict() {
    Verdict shown = shownVerdict();
    // The failure of a batch write is not shown, so it does not fail the wait.
    boolean showsFailure = query.hasFailed() && shown.state() == Verdict.State.FAILED;
    if (showsFailure || ownsFailedSlot()) {
      return shown;
    }
    Verdict doubt = query.stream == null ? Verdict.OK : query.stream.lastWrites.doubt();
    if (doubt.needsAttention() && !query.stream.nextRunHasStarted) {
      return doubt;
    }
    Verdict ledgerAlarm = query.findings().alarm();
    if (ledgerAlarm.state() == Verdict.State.LOST) {
      return ledgerAlarm;
    }
    if (health.stranded.stream().anyMatch(WaitingSlot::isOwn)) {
      Verdict strandedOrWorse = health.ofRows();
      return shown.or(strandedOrWorse);
    }
    return totalDropsVerdictAtLastCommit();
  }

  /** A halted sender is fatal only if an executor also reports a slot as failed. */
  private boolean ownsFailedSlot() {
    return health.laneVerdict.state() == Verdict.State.HALTED
        && anyExecutorReportsFailedSlot()
        && !query.isSuperseded();
  }

  private boolean anyExecutorReportsFailedSlot() {
    return health.liveDestinations.stream()
        .anyMatch(destination -> destination.group.gauge(SfMetric.FAILED_SLOTS, now) > 0);
  }

  /**
   * The verdict on all drops since the query began. The totals may have the drops of running tasks
   * but not yet their rows, so the verdict from before those tasks stands until they commit.
   */
  Verdict totalDropsVerdictAtLastCommit() {
    boolean hasRunningTasks =
        health.liveDestinations.stream().anyMatch(destination -> destination.hasRunningTasks);
    return hasRunningTasks ? query.drops.verdictBeforeTasks() : totalDropsVerdictNow();
  }

  Verdict totalDropsVerdictNow() {
    return mayJudgeDrops() ? health.drops.ofRun() : Verdict.OK;
  }

  Verdict recentDropsVerdict() {
    return mayJudgeDrops() ? health.drops.ofLatestRows() : Verdict.OK;
  }

  /**
   * Drops can be judged only after executors have scanned their disks for rows of earlier runs, and
   * have sent those rows.
   */
  private boolean mayJudgeDrops() {
    boolean disksAreScanned = health.surveyed;
    return !dropsNoLongerMatter()
        && disksAreScanned
        && health.slots.stream().noneMatch(WaitRules::holdsOwnLeftoverRows);
  }

  /** Leftover rows are known from a disk scan or a checkpoint, and not from a task's commit. */
  private static boolean holdsOwnLeftoverRows(WaitingSlot slot) {
    return slot.isOwn() && !slot.holdsCommittedRows();
  }

  /** Whether a later query has taken over, or the caller of a batch write has had its error. */
  private boolean dropsNoLongerMatter() {
    if (query.stream != null) {
      return query.stream.nextRunHasStarted;
    }
    return query.isSuperseded() || query.hasFailed();
  }
}
