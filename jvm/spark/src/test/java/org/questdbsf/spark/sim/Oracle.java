package org.questdbsf.spark.sim;

import java.util.List;
import java.util.Optional;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

/** Compares what the driver says with what has happened in the model. */
final class Oracle {
  /** The counts of {@code make simulate}. */
  enum Count {
    FALSE_GREEN,
    FALSE_ALARMS,
    DISAGREEING,
    UNBOUNDED
  }

  /** Ends a seed. */
  static final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final Count count;

    Violation(Count count, String message) {
      super(message);
      this.count = count;
    }
  }

  private final World world;

  Oracle(World world) {
    this.world = world;
  }

  private static void forbid(boolean wrong, Count count, String what, Object detail) {
    if (wrong) {
      throw new Violation(count, what + ": " + detail);
    }
  }

  private Optional<QuerySnapshot> snapshot(Job job) {
    return job.find().stream().findFirst().map(query -> world.ask(state -> state.snapshot(query)));
  }

  /** A query that the driver has forgotten shows no trouble anywhere. */
  Verdict verdict(Job job) {
    return snapshot(job).map(QuerySnapshot::verdict).orElse(Verdict.OK);
  }

  void requireAlarm(Job job, String cause) {
    forbid(!verdict(job).needsAttention(), Count.FALSE_GREEN, "no alarm although " + cause, job);
  }

  /** A lane has told the driver three seconds ago that this login gets no connection. */
  void checkQueued(Job job, String failingLogin) {
    if (job.queuedRows > 0 && job.login.equals(failingLogin)) {
      requireAlarm(job, "queued rows cannot reach their table");
      checkAge(job, 3000);
    }
    check(job);
  }

  void checkAge(Job job, long waitedMillis) {
    long age = snapshot(job).map(query -> query.get(SfMetric.OLDEST_UNACKED_MILLIS)).orElse(0L);
    forbid(age < waitedMillis, Count.FALSE_GREEN, "waiting rows have no age", job);
  }

  private static boolean hasSkippedRows(Job job) {
    return job.routes.stream().anyMatch(route -> route.skippedRows > 0);
  }

  /** What must hold at any moment, however late the reports are. */
  void check(Job job) {
    if (job.queryId == null) {
      return;
    }
    Optional<QuerySnapshot> snapshot = snapshot(job);
    Verdict verdict = snapshot.map(QuerySnapshot::verdict).orElse(Verdict.OK);
    world.note(verdict.state().word(), job);
    forbid(!hadCause(job, verdict), Count.FALSE_ALARMS, "no cause", verdict.health());
    if (verdict.state() == Verdict.State.OK) {
      forbid(job.failed, Count.FALSE_GREEN, "ok after a failure", job);
      forbid(hasSkippedRows(job), Count.FALSE_GREEN, "ok while a table lacks its last batch", job);
      forbid(
          job.isStream() && job.routes.stream().anyMatch(route -> route.droppedLastBatch),
          Count.FALSE_GREEN,
          "ok after a dropped batch",
          job);
      forbid(job.checkpoint.unread, Count.FALSE_GREEN, "ok with an unread ledger", job);
      forbid(hasAbandonedRows(job), Count.FALSE_GREEN, "ok with rows that nobody sends", job);
      long waiting = job.rows.stream().filter(Rows::waits).mapToLong(rows -> rows.count).sum();
      long shown = snapshot.map(query -> query.get(SfMetric.UNDELIVERED_ROWS)).orElse(0L);
      forbid(shown < waiting, Count.FALSE_GREEN, "ok with too few undelivered rows", job);
    }
  }

  private static boolean hasAbandonedRows(Job job) {
    for (Route route : job.routes) {
      for (Route.Slot slot : route.slots) {
        if (!route.pools.containsKey(slot.host) && slot.waiting.stream().anyMatch(Rows::waits)) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean hadCause(Job job, Verdict verdict) {
    return switch (verdict.state()) {
      case OK, UNKNOWN -> true;
      case FAILED -> job.failed || hasSkippedRows(job);
      case LOST -> job.rows.stream().anyMatch(rows -> rows.lost);
      case DROPPING -> job.hadBadBatch || job.hadExpiredBatch;
      case SUSPENDED -> job.routes.stream().anyMatch(route -> route.wasSuspended);
      case RECONNECTING ->
          world.reached.contains("server down") || world.reached.contains("refused " + job.login);
      case ORPHANED -> job.stores && (world.reached.contains("removed") || job.runs > 1);
      default -> false;
    };
  }

  /**
   * Once all reports have arrived, each trouble must show, and each alarm needs a present cause.
   */
  void checkAtRest(Job job) {
    if (job.queryId == null) {
      return;
    }
    check(job);
    Verdict verdict = verdict(job);
    if (verdict.state() == Verdict.State.OK) {
      forbid(
          job.pools().stream().anyMatch(Pool::hasRows), Count.FALSE_GREEN, "ok in an outage", job);
      forbid(
          job.running && job.pools().stream().anyMatch(Pool::seesSuspension),
          Count.FALSE_GREEN,
          "ok with a suspended table",
          job);
      forbid(
          job.running
              && world.accepts(job)
              && job.rows.stream().anyMatch(rows -> rows.isKnownLoss() && rows.reportedBeforeLoss),
          Count.FALSE_GREEN,
          "ok after a loss",
          job);
    }
    snapshot(job)
        .ifPresent(query -> {
          forbid(
              (job.running || query.isIll()) && !hasCause(job, verdict),
              Count.FALSE_ALARMS,
              "the cause has ended",
              verdict.health());
          checkSurfaces(job, query);
        });
  }

  private boolean hasCause(Job job, Verdict verdict) {
    boolean orphans =
        job.routes.stream().anyMatch(route -> route.slots.stream().anyMatch(route::isOrphan));
    return switch (verdict.state()) {
      case UNKNOWN ->
          world.storageFails
              || orphans
              || world.executors.isEmpty()
              || world.refusesAudits
              || !world.accepts(job);
      case SUSPENDED ->
          !world.accepts(job) || job.routes.stream().anyMatch(route -> route.suspended);
      case RECONNECTING -> !world.accepts(job) || !hasSeenRecovery(job);
      case ORPHANED -> orphans;
      default -> true;
    };
  }

  /** Between two batch writes, only an executor with rows asks the server. */
  private boolean hasSeenRecovery(Job job) {
    return job.kind == WriteSpec.Kind.SINK
        || job.counted.stream()
            .anyMatch(rows -> rows.receipt.atNanos() - world.serverStartNanos > 0);
  }

  private void checkSurfaces(Job job, QuerySnapshot query) {
    Verdict verdict = query.verdict();
    List<String> texts =
        List.of(
            query.metrics().get("health"),
            query.counters().get("health").asText(),
            (job.isStream() ? job.displayed : verdict).health());
    forbid(!texts.stream().allMatch(verdict.health()::equals), Count.DISAGREEING, "health", texts);
    forbid(
        job.isStream() && query.get(SfMetric.ROWS_WRITTEN) != job.writtenInRun,
        Count.DISAGREEING,
        "rows_written",
        job);
    long refused =
        job.rows.stream()
            .filter(rows -> rows.receipt != null)
            .mapToLong(rows -> rows.refused)
            .sum();
    forbid(
        query.get(SfMetric.ROWS_DROPPED) > refused + job.droppedByTasks + job.expiredByTasks,
        Count.DISAGREEING,
        "rows_dropped",
        job);
    if (query.isIll()) {
      long gauge = world.ask(state -> state.queries().total(SfMetric.HEALTH_CODE));
      forbid(
          gauge < verdict.state().code(), Count.DISAGREEING, "the gauge hides", verdict.health());
      List<QueryState> listed = world.ask(state -> state.queries().listed(false));
      forbid(!listed.containsAll(job.find()), Count.DISAGREEING, "the tab hides", verdict.health());
    }
  }

  /** {@code await_visible} has returned for the rows that were committed at its call. */
  void checkRowsVisible(Job job, List<Rows> due) {
    for (Rows rows : due) {
      forbid(rows.waits(), Count.FALSE_GREEN, "returned with rows on disk", rows);
      forbid(
          rows.isUnapplied() && !rows.forgotten && rows.sentInRun == job.runs,
          Count.FALSE_GREEN,
          "returned with invisible rows",
          rows);
    }
  }

  /** The same for the further promises of a stream. */
  void checkStreamWhole(Job job, List<Rows> due) {
    forbid(
        due.stream().anyMatch(Rows::isKnownLoss), Count.FALSE_GREEN, "returned after a loss", job);
    forbid(job.failed, Count.FALSE_GREEN, "returned after a failure", job);
    forbid(job.checkpoint.unread, Count.FALSE_GREEN, "returned with an unread ledger", job);
    long dropped =
        job.droppedByTasks
            + due.stream().filter(job.counted::contains).mapToLong(rows -> rows.refused).sum();
    forbid(
        2 * (dropped - job.raisedLetters) > job.rowsOfRun,
        Count.FALSE_GREEN,
        "returned with most rows dropped",
        job);
    forbid(
        job.routes.stream().anyMatch(route -> route.badAtEnd >= 200),
        Count.FALSE_GREEN,
        "returned although a table lacks its last hundreds of rows",
        job);
    // A catch-up may end with its oldest rows, so only their share shows a stale feed.
    forbid(
        job.routes.stream()
            .anyMatch(route -> route.expiredAtEnd >= 200 && route.expiredAtEnd > route.rowsOfRun),
        Count.FALSE_GREEN,
        "returned although more rows expired at the end than were written",
        job);
  }

  void checkRaised(List<Job> jobs, Verdict verdict) {
    boolean lacksRows =
        switch (verdict.state()) {
          case FAILED -> jobs.stream().anyMatch(job -> job.failed);
          case DROPPING -> jobs.size() > 1 || lacksCurrentRows(jobs.get(0));
          default -> true;
        };
    forbid(
        !lacksRows || jobs.stream().noneMatch(job -> hadCause(job, verdict)),
        Count.FALSE_ALARMS,
        "raised without a cause",
        verdict.health());
  }

  /**
   * False for a stream whose tables lack only the expired rows of a catch-up, or letters that are
   * dealt with.
   */
  private static boolean lacksCurrentRows(Job job) {
    return !job.isStream()
        || job.hasOpenBadBatch
        || job.routes.stream().anyMatch(route -> route.droppedLastBatch);
  }

  void checkFinalWait(Job job, Optional<String> timeout) {
    forbid(
        timeout.isPresent(),
        Count.FALSE_ALARMS,
        "timed out after all faults",
        List.of(job, timeout));
  }

  /** Only a batch write that needs no attention may be forgotten. */
  void checkUnchanged(Job job, Verdict before) {
    Verdict after = verdict(job);
    boolean isHistory = !job.isStream() && job.find().isEmpty() && before.state().isOfConnection();
    forbid(
        !after.equals(before) && !isHistory,
        after.needsAttention() ? Count.FALSE_ALARMS : Count.FALSE_GREEN,
        "unrelated writes have changed",
        before.health());
    check(job);
  }

  /** Takes the sizes with a full history, and many writes later. */
  void checkGrowth(long before, long after) {
    forbid(after > before + 500, Count.UNBOUNDED, "objects in the state", List.of(before, after));
  }
}
