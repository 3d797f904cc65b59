package org.questdbsf.spark.losses;

import java.util.List;
import javax.annotation.Nullable;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.losses.KeeperTasks.DebouncedTask;
import org.questdbsf.spark.report.Verdict;

/**
 * Decides when a stream's next {@linkplain org.questdbsf.spark.losses audit} runs.
 *
 * <p>At most one audit is scheduled, at the earliest time that was requested. Not thread-safe: call
 * it only from the given queue of tasks, on which the audits run too.
 */
final class AuditSchedule {
  private static final long AUDIT_MILLIS = 1000; // the pause between audits that events ask for
  private static final long ROUTINE_AUDIT_MILLIS = 300_000;
  private static final long DUE_SOON_MILLIS = 10_000;
  private static final long SECRET_POLL_MILLIS = 2000;

  /** A server that has just started may not list all its tables yet. */
  private static final int AUDITS_OF_MISSING_TABLE = 4;

  private final Audits servers;
  private final Clock clock;
  private final KeeperTasks tasks;
  private final DebouncedTask audit;
  private final FailedAudits failedAudits = new FailedAudits();
  private int auditsWithoutTable; // retries for a missing table since the last reconnect

  /**
   * Creates a schedule without any request.
   *
   * @param work does one audit. It must call {@link #recordEnd}, and then {@link #retryIfNeeded} if
   *     it has asked the servers
   */
  AuditSchedule(Audits servers, Clock clock, KeeperTasks tasks, KeeperTasks.Work work) {
    this.servers = servers;
    this.clock = clock;
    this.tasks = tasks;
    this.audit = tasks.debounced(work);
  }

  /** Audits on the calling thread, in place of any scheduled audit. */
  void runNow() throws InterruptedException {
    audit.runNow();
  }

  void requestAtOnce() {
    audit.runWithin(0);
  }

  /** Asks for an audit as soon as a short pause after the last one is over. */
  void requestSoon() {
    audit.runAfterPause(AUDIT_MILLIS);
  }

  /** Makes sure that a new mark is audited within a few minutes. */
  void requestRoutine() {
    audit.runWithin(ROUTINE_AUDIT_MILLIS);
    auditUntilSecretWorks();
  }

  /** Asks for an audit with fresh retries, because the server may have been restored meanwhile. */
  void requestAfterReconnect() {
    failedAudits.reconnected();
    auditsWithoutTable = 0;
    requestSoon();
  }

  /** From now on, audits run only by {@link #runNow}. */
  void stopScheduling() {
    audit.stopScheduling();
  }

  /** Whether an audit is due so soon that a caller who wants current results should run it now. */
  boolean isDueSoon() {
    return audit.isDueWithin(DUE_SOON_MILLIS);
  }

  /** Whether the login was refused too recently to be tried again. */
  boolean isLoginBackingOff() {
    return failedAudits.isLoginBackingOff(clock.epochMillis());
  }

  /** Why the last audit has failed; null if it has not. */
  @Nullable
  String failureCause() {
    return failedAudits.cause();
  }

  /** What the failed audits mean for the stream's health. */
  Verdict verdict(boolean streamHasEnded) {
    return failedAudits.verdict(streamHasEnded);
  }

  /** Records the end of an audit. {@code failure} is null for a success. */
  void recordEnd(@Nullable Audits.Failure failure) {
    failedAudits.record(failure, clock.epochMillis());
  }

  /**
   * Schedules another audit after a failure that may pass, or if a newest mark's table is missing.
   */
  void retryIfNeeded(Audits.Outcome outcome, List<Mark> newest) {
    if (failedAudits.isPermanent()) {
      tasks.logOnce(
          "The ledger cannot be checked without SQL, so data loss on the server is not detected: "
              + failedAudits.cause());
    } else if (outcome.failure() != null) {
      audit.runWithin(failedAudits.retryMillis());
      auditUntilSecretWorks();
    } else if (awaitsMissingTable(newest, outcome.result())) {
      audit.runWithin(AUDIT_MILLIS << auditsWithoutTable); // the pause doubles each time
      auditsWithoutTable++;
    }
  }

  private boolean awaitsMissingTable(List<Mark> newest, LogAudit.Result result) {
    boolean isMissing = newest.stream().anyMatch(result::isUndecided);
    return isMissing && auditsWithoutTable < AUDITS_OF_MISSING_TABLE;
  }

  /**
   * While a server refuses an outdated password or token, repeats the audit to learn when the new
   * one works. Each audit logs in anew, whereas the executors stay logged in and cannot tell.
   */
  private void auditUntilSecretWorks() {
    if (servers.awaitsRotation()) {
      audit.runWithin(SECRET_POLL_MILLIS);
    }
  }
}
