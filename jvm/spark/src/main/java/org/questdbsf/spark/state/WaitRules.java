package org.questdbsf.spark.state;

import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

/**
 * Decides from a query's health when {@code await_visible}, the user's wait for written rows, must
 * fail, and which verdict its error shows.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A verdict is a health state with its cause and advice. {@code a.or(b)} is the worse of two
 *       verdicts. {@code health.lanes} is the verdict on connections and slots alone.
 *   <li>A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 *       acknowledges them. It is stranded if only an operator can send it. The query's "own" slots
 *       are all but the stranded slots of other writers.
 *   <li>A batch write is superseded once a later one has taken over its unsent rows.
 * </ul>
 */
final class WaitRules {
  private final QueryState query;
  private final HealthRules health;
  private final Moment now;

  WaitRules(QueryState query, HealthRules health, Moment now) {
    this.query = query;
    this.health = health;
    this.now = now;
  }

  /**
   * The verdict that {@code await_visible} shows. It leaves out the failure of a batch write, which
   * was already thrown to the write's caller.
   */
  Verdict shownVerdict() {
    if (query.lanesWereTakenOver()) {
      return Verdict.OK;
    }
    boolean isFailedBatchWrite = query.stream == null && query.failure.needsAttention();
    return isFailedBatchWrite ? health.lanes : health.verdict;
  }

  /**
   * The trouble that fails {@code await_visible} at once, because waiting cannot cure it: a failed
   * query or slot, lost or stranded rows, or too many drops. OK if there is none.
   */
  Verdict hopeless() {
    Verdict shown = shownVerdict();
    boolean halted =
        health.lanes.state() == Verdict.State.HALTED
            && health.liveDestinations.stream()
                .anyMatch(destination -> destination.group.gauge(SfMetric.FAILED_SLOTS, now) > 0);
    boolean failed = query.failure.needsAttention() && shown.state() == Verdict.State.FAILED;
    boolean ownsHaltedSlot = halted && !query.lanesWereTakenOver();
    if (failed || ownsHaltedSlot) {
      return shown;
    } else if (query.findings().alarm().state() == Verdict.State.LOST) {
      return query.findings().alarm();
    } else if (health.stranded.stream().anyMatch(WaitingSlot::isOwn)) {
      return shown.or(health.ofRows());
    }
    return runDropsAtLastCommit();
  }

  /**
   * The verdict on all drops since the query began. The totals may have the drops of running tasks
   * but not yet their rows, so the verdict from before those tasks stands until they commit.
   */
  Verdict runDropsAtLastCommit() {
    boolean tasksRun =
        health.liveDestinations.stream().anyMatch(destination -> destination.tasksRun);
    return tasksRun ? query.drops.verdictBeforeTasks() : runDropsNow();
  }

  Verdict runDropsNow() {
    return mayJudgeDrops() ? health.drops.ofRun() : Verdict.OK;
  }

  Verdict latestRowDrops() {
    return mayJudgeDrops() ? health.drops.ofLatestRows() : Verdict.OK;
  }

  /**
   * The totals are complete once the disks are surveyed for rows of earlier runs, and the rows
   * found there, for which the driver saw no commit, are sent.
   */
  private boolean mayJudgeDrops() {
    if (isClosed() || !health.surveyed) {
      return false;
    }
    return health.slots.stream().noneMatch(slot -> slot.isOwn() && !slot.isCommitted());
  }

  /** Whether a later query has taken over, or the caller of a batch write has had its error. */
  private boolean isClosed() {
    if (query.stream != null) {
      return query.stream.restarted;
    }
    return query.lanesWereTakenOver() || query.failure.needsAttention();
  }
}
