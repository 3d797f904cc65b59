package org.questdbsf.staged.commit;

import static org.questdbsf.server.StagingSql.statement;

import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Heartbeat;
import org.questdbsf.staged.server.RowSample;

/**
 * Removes the old rows of an overwrite or a DELETE by dropping their partitions. Call {@link #run},
 * and then {@link #confirm}.
 *
 * <p>If this write stalls, another write may take over its lock and insert rows, which a delayed
 * DROP PARTITION would destroy. So the statement compares {@code now()} with a deadline, and has no
 * effect after it. The server takes {@code now()} from the moment at which the statement enters the
 * table's write-ahead log (WAL), however late it is applied. A try that was late is repeated with a
 * new deadline.
 */
public final class Removal {
  /**
   * The time from the write's last heartbeat to the deadline. Must be shorter than the silence
   * after which another write takes over the lock.
   */
  static final long LEASE_MICROS = TimeUnit.MILLISECONDS.toMicros(Heartbeat.SILENCE_MILLIS - 2_000);

  /** How many tries may reach the server without effect before the removal fails. */
  private static final int MAX_LATE_TRIES = 5;

  /** Runs before each try. */
  interface Check {
    /**
     * Throws unless the partitions may go, and returns the server's time, in microseconds, up to
     * which that holds.
     *
     * @param wasLate whether an earlier try has missed its deadline
     */
    long deadline(boolean wasLate) throws SqlFailure, InterruptedException;
  }

  /** How one try has ended. */
  private enum Try {
    IN_TIME,
    LATE,
    REFUSED
  }

  private final StagingSql db;
  private final TableDescription table;
  private final TimeRanges partitions;

  /** True once a try was not refused. Even one that seemed late may have run. */
  private boolean mayHaveRun;

  /** Whether to send TRUNCATE, which has no deadline. True only if all rows are to go. */
  private boolean truncates;

  /** A sample of the oldest rows from before the removal; null if the table has no WAL. */
  private RowSample oldest;

  Removal(StagingSql db, TableDescription table, TimeRanges partitions) {
    this.db = db;
    this.table = table;
    this.partitions = partitions;
    this.truncates = removesAllRows() && !tableSupportsDeadline();
  }

  private boolean tableSupportsDeadline() {
    return table.walEnabled() && table.isPartitioned();
  }

  private boolean removesAllRows() {
    return partitions.equals(TimeRanges.all());
  }

  /** Returns when the server has logged the removal in time, and no other try can follow it. */
  void run(Check check) throws SqlFailure, InterruptedException {
    oldest = table.walEnabled() ? RowSample.of(db, table, partitions) : null;
    int lateTries = 0;
    Wait wait = db.newWait();
    while (lateTries < MAX_LATE_TRIES) {
      boolean wasLate = lateTries > 0;
      long deadline = check.deadline(wasLate);
      Try outcome = tryOnce(deadline, wait);
      if (outcome == Try.IN_TIME) {
        return;
      }
      if (outcome == Try.LATE) {
        lateTries++;
      }
    }
    throw new SfException(
        ErrorCode.CONNECT_FAILED,
        "the server did not take the removal in time, in %s tries".formatted(MAX_LATE_TRIES));
  }

  /** Whether the old rows may be gone. */
  boolean mayHaveRun() {
    return mayHaveRun;
  }

  private Try tryOnce(long deadline, Wait wait) throws SqlFailure, InterruptedException {
    boolean earlierMayHaveRun = mayHaveRun;
    mayHaveRun = true;
    try {
      db.sendOnce(statementUntil(deadline));
    } catch (SqlFailure e) {
      if (e.mayHaveRun()) {
        return resolveUnknownOutcome(e, deadline);
      }
      mayHaveRun = earlierMayHaveRun;
      prepareRetryOrThrow(e, wait);
      return Try.REFUSED;
    }
    return outcomeOfAcceptedTry(deadline);
  }

  private Try outcomeOfAcceptedTry(long deadline) throws SqlFailure, InterruptedException {
    try {
      if (truncates || db.nowMicros() < deadline) {
        return Try.IN_TIME;
      }
      // If the rows are gone, only the answer was late.
      return arePartitionsEmpty() ? Try.IN_TIME : Try.LATE;
    } catch (SqlFailure e) {
      return resolveUnknownOutcome(e, deadline);
    }
  }

  private Try resolveUnknownOutcome(SqlFailure failure, long deadline)
      throws SqlFailure, InterruptedException {
    if (awaitEmptyUntil(deadline)) {
      return Try.IN_TIME;
    }
    if (truncates) {
      throw failure; // a TRUNCATE has no deadline, so it could still run after a retry
    }
    return Try.LATE;
  }

  private String statementUntil(long deadline) {
    if (truncates) {
      return statement("TRUNCATE TABLE %s", table.name());
    }
    return dropUntil(table, partitions, deadline);
  }

  /**
   * The statement that drops partitions unless it is logged after a time, in microseconds.
   *
   * <p>In a table of nanoseconds, {@code now()} has micro- or nanoseconds, depending on the
   * server's release. No time in microseconds comes near a hundred times the deadline, so the size
   * of the value tells its unit.
   */
  public static String dropUntil(TableDescription table, TimeRanges partitions, long deadline) {
    String now = "cast(now() AS long)";
    String beforeDeadlineInNanos = now + " < " + (1000 * deadline);
    String beforeDeadlineInMicros = now + " < " + deadline;
    String nowIsInNanos = now + " > " + (100 * deadline);
    // That is: now < (nowIsInNanos ? 1000 * deadline : deadline).
    String inTime =
        "%s AND (%s OR %s)".formatted(beforeDeadlineInNanos, beforeDeadlineInMicros, nowIsInNanos);
    return statement("ALTER TABLE %s DROP PARTITION WHERE ", table.name())
        + "%s AND %s".formatted(partitions.sql(table), inTime);
  }

  /** Prepares the next try after the server has refused to run the statement, or gives up. */
  private void prepareRetryOrThrow(SqlFailure e, Wait wait)
      throws SqlFailure, InterruptedException {
    boolean canTruncateInstead = removesAllRows() && !truncates;
    if (e.isDenied() && canTruncateInstead) {
      truncates = true; // TRUNCATE needs a different grant, which the login may have
    } else if (e.isPermanent() || wait.isOver()) {
      throw e;
    }
    wait.pause();
  }

  /**
   * Whether the partitions are empty by the deadline. Until then, a statement whose answer was lost
   * may still be on its way.
   */
  private boolean awaitEmptyUntil(long deadline) throws SqlFailure, InterruptedException {
    for (Wait wait = db.newWait(); ; wait.pause()) {
      boolean over = db.nowMicros() >= deadline;
      boolean empty = arePartitionsEmpty();
      if (over || empty) {
        return empty;
      }
    }
  }

  private boolean arePartitionsEmpty() throws SqlFailure, InterruptedException {
    return db.counts().count(table, partitions) == 0;
  }

  /**
   * Waits until the removal is applied, and throws if it had no effect. Rows in the partitions are
   * accepted only if another writer has had a transaction, and old rows are seen to be gone.
   *
   * @param transactionsBefore how many transactions the table's WAL had before the last try
   * @param rowsBefore how many rows the partitions had
   */
  void confirm(long transactionsBefore, long rowsBefore) throws SqlFailure, InterruptedException {
    try {
      long left = db.counts().count(table, partitions);
      if (left == 0) {
        return;
      }
      // The removal itself is one transaction. Without a WAL both numbers are -1, so othersWrote is
      // false, and the null sample is not used.
      boolean othersWrote = db.transactionCount(table.name()) > transactionsBefore + 1;
      boolean leftRowsAreNew = othersWrote && (left < rowsBefore || oldest.isGone(db));
      if (leftRowsAreNew) {
        return;
      }
    } catch (SfException e) {
      // The count throws if the server does not apply the table's WAL, which holds the removal.
      throw new SfException(
          e.code(), e.detail() + " The removal is in its log, and takes effect with it", e);
    }
    throw new SfException(
        ErrorCode.TABLE_MISMATCH, "the server did not drop the partitions (see its log)");
  }
}
