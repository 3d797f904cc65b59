package org.questdbsf.staged;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.staged.server.RowSample;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * Drops partitions with a statement that has no effect after a deadline. A server takes {@code
 * now()} from the moment at which the statement was logged, however late the statement is applied.
 */
public final class Removal {
  /**
   * From a heartbeat to the deadline. Must be shorter than the silence after which another write
   * takes over.
   */
  static final long LEASE_MICROS = TimeUnit.MILLISECONDS.toMicros(Heartbeat.SILENCE_MILLIS - 2_000);

  /** How many tries may reach the server without effect before the removal fails. */
  private static final int MAX_LATE_TRIES = 5;

  /** Runs before each try. */
  interface Check {
    /**
     * Throws unless the partitions may go, and returns the server's time up to which that holds.
     *
     * @param wasLate whether an earlier try has missed its deadline
     */
    long deadline(boolean wasLate) throws SqlFailure, InterruptedException;
  }

  private final StagingSql db;
  private final TableDescription table;
  private final TimeRanges partitions;
  private final Remains remains;

  /** Whether to send TRUNCATE, which has no deadline. True only if all rows are to go. */
  private boolean truncates;

  /** Rows from before the removal; null if the table has no log, and so is changed at once. */
  private RowSample oldest;

  Removal(StagingSql db, TableDescription table, TimeRanges partitions, Remains remains) {
    this.db = db;
    this.remains = remains;
    this.table = table;
    this.partitions = partitions;
    this.truncates = isWhole() && !takesDeadline();
  }

  private boolean takesDeadline() {
    return table.walEnabled() && table.isPartitioned();
  }

  private boolean isWhole() {
    return partitions.equals(TimeRanges.all());
  }

  /** Returns when the server has logged the removal in time, and no other try can follow it. */
  void run(Check check) throws SqlFailure, InterruptedException {
    oldest = table.walEnabled() ? RowSample.of(db, table, partitions) : null;
    int lateTries = 0;
    Remains.Kind before = remains.kind();
    Wait wait = db.poll();
    while (lateTries < MAX_LATE_TRIES) {
      long deadline = check.deadline(lateTries > 0);
      remains.now(Remains.Kind.KEEP_TABLES_AND_CLAIM);
      try {
        db.sendOnce(statementUntil(deadline));
        boolean wasInTime = truncates || db.nowMicros() < deadline;
        if (wasInTime || isEmpty()) {
          return;
        }
      } catch (SqlFailure e) {
        if (!e.mayHaveRun()) {
          remains.now(lateTries > 0 ? Remains.Kind.KEEP_TABLES_AND_CLAIM : before);
          pauseOrThrow(e, wait);
          continue;
        }
        if (endsEmpty(deadline)) {
          return;
        } else if (truncates) {
          throw e;
        }
      }
      lateTries++;
    }
    throw new SfException(
        ErrorCode.CONNECT_FAILED,
        "the server did not take the removal in time, in %s tries".formatted(MAX_LATE_TRIES));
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
    String inTime =
        "%1$s < %4$s AND (%1$s < %2$s OR %1$s > %3$s)"
            .formatted("cast(now() AS long)", deadline, 100 * deadline, 1000 * deadline);
    return statement("ALTER TABLE %s DROP PARTITION WHERE ", table.name())
        + "%s AND %s".formatted(partitions.sql(table), inTime);
  }

  /** Prepares the next try after the server has refused to run the statement, or gives up. */
  private void pauseOrThrow(SqlFailure e, Wait wait) throws SqlFailure, InterruptedException {
    boolean canTruncateInstead = isWhole() && !truncates;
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
  private boolean endsEmpty(long deadline) throws SqlFailure, InterruptedException {
    for (Wait wait = db.poll(); ; wait.pause()) {
      boolean over = db.nowMicros() >= deadline;
      boolean empty = isEmpty();
      if (over || empty) {
        return empty;
      }
    }
  }

  private boolean isEmpty() throws SqlFailure, InterruptedException {
    return db.count(table, partitions) == 0;
  }

  /**
   * Waits for the removal. Rows that are there afterwards must have come afterwards: another writer
   * must have had a transaction, and old rows must be gone.
   *
   * @param logged the length of the table's log before the last try
   * @param before how many rows the partitions had
   */
  void confirm(long logged, long before) throws SqlFailure, InterruptedException {
    try {
      long left = db.count(table, partitions);
      if (left == 0) {
        return;
      }
      boolean othersWrote = db.logged(table.name()) > logged + 1;
      boolean leftRowsAreNew = othersWrote && (left < before || oldest.isGone(db));
      if (leftRowsAreNew) {
        return;
      }
    } catch (SfException e) {
      throw new SfException(
          e.code(), e.detail() + " The removal is in its log, and takes effect with it", e);
    }
    throw new SfException(
        ErrorCode.TABLE_MISMATCH, "the server did not drop the partitions (see its log)");
  }
}
