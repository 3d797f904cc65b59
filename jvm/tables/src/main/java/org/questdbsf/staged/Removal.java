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
 * now()} from the moment at which it logged the statement, however late it applies it.
 */
public final class Removal {
  /** It is shorter than the silence after which another write takes over. */
  static final long LEASE_MICROS = TimeUnit.MILLISECONDS.toMicros(Heartbeat.SILENCE_MILLIS - 2_000);

  private static final int MAX_LOGGED = 5;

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
  private boolean truncates;
  private RowSample oldest; // null if the table has no log, and so is changed at once

  Removal(StagingSql db, TableDescription table, TimeRanges partitions, Remains remains) {
    this.db = db;
    this.remains = remains;
    this.table = table;
    this.partitions = partitions;
    this.truncates = isWhole() && (!table.walEnabled() || !table.isPartitioned());
  }

  private boolean isWhole() {
    return partitions.equals(TimeRanges.all());
  }

  /** Returns when the server has logged the removal in time, and no other try can follow it. */
  void run(Check check) throws SqlFailure, InterruptedException {
    oldest = table.walEnabled() ? RowSample.of(db, table, partitions) : null;
    int late = 0;
    Remains.Kind before = remains.kind();
    for (Wait wait = db.poll(); late < MAX_LOGGED; ) {
      long deadline = check.deadline(late > 0);
      remains.now(Remains.Kind.ROWS_AND_CLAIM);
      try {
        db.sendOnce(statementUntil(deadline));
        if (truncates || db.nowMicros() < deadline || isEmpty()) {
          return;
        }
      } catch (SqlFailure e) {
        if (!e.mayHaveRun()) {
          remains.now(late > 0 ? Remains.Kind.ROWS_AND_CLAIM : before);
          pauseOrThrow(e, wait);
          continue;
        }
        if (endsEmpty(deadline)) {
          return;
        } else if (truncates) {
          throw e;
        }
      }
      late++;
    }
    throw new SfException(
        ErrorCode.CONNECT_FAILED,
        "the server did not take the removal in time, in %s tries".formatted(MAX_LOGGED));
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
   * tells.
   */
  public static String dropUntil(TableDescription table, TimeRanges partitions, long deadline) {
    String inTime =
        "%1$s < %4$s AND (%1$s < %2$s OR %1$s > %3$s)"
            .formatted("cast(now() AS long)", deadline, 100 * deadline, 1000 * deadline);
    return statement("ALTER TABLE %s DROP PARTITION WHERE ", table.name())
        + "%s AND %s".formatted(partitions.sql(table), inTime);
  }

  /** The server has turned the statement away unrun. */
  private void pauseOrThrow(SqlFailure e, Wait wait) throws SqlFailure, InterruptedException {
    if (e.isDenied() && isWhole() && !truncates) {
      truncates = true; // that is another grant
    } else if (e.isPermanent() || wait.isOver()) {
      throw e;
    }
    wait.pause();
  }

  /** A statement whose answer was lost may still be on its way until the deadline. */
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
      if (othersWrote && (left < before || oldest.isGone(db))) {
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
