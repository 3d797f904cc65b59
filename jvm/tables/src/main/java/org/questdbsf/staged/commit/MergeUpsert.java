package org.questdbsf.staged.commit;

import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.rows.MatchedRows;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.LogWindow.Interference;

/**
 * Sends the INSERT of a MERGE or an UPDATE, with guards that make the server roll it back if it
 * would undo another writer's change. Ordinary writers take no lock.
 *
 * <p>The <i>row guard</i> compares the matched rows as the INSERT begins, and its failure is a
 * conflict. It misses transactions that are not applied yet, or that arrive while the rows are
 * copied. The <i>WAL guard</i> therefore requires, after the last row is copied, that the table has
 * no new transaction at all. Its failure only causes another attempt. On a table that nobody has
 * written to since the statement began, it suffices alone.
 *
 * <p>A feed may leave no pause for the WAL guard, so the last attempt goes without. And QuestDB
 * cannot make a guard and the commit atomic. A {@link LogWindow} judges what remains of the window.
 */
final class MergeUpsert {
  private static final String WAL_HAS_MOVED = "questdb_sf_awaits_a_pause_of_other_writers";

  /** The attempts with both guards end at either limit. */
  private static final int MAX_ATTEMPTS = 8;

  private static final long MAX_ATTEMPTS_MILLIS = 2_000;

  /** Throws unless the upsert is right for the rows that the table has now. */
  interface Check {
    void run() throws SqlFailure, InterruptedException;
  }

  /** The table before one attempt; {@code rows} counts those in the times of the new rows. */
  private record Start(LogWindow window, long rows) {}

  private final CommitContext context;
  private final StagingSql db;
  private final TableDescription table;
  private final RowMerge merge;
  private final MatchedRows matched;
  private final TimeRanges times;
  private final RowCopy copy;
  private final Change change;

  MergeUpsert(CommitContext context, RowMerge merge, MatchedRows matched) {
    this.context = context;
    this.db = context.db();
    this.table = context.target().table();
    this.merge = merge;
    this.matched = matched;
    this.times = matched.span();
    this.copy = new RowCopy(db, matched.keys().rows(), table, context.names().claimTable());
    this.change = new Change.Merge(merge.statement(), merge.rows());
  }

  /** Takes the table's counts from before the statement's first read. */
  Outcome run(LogWindow.Counts atStart, Check check) throws SqlFailure, InterruptedException {
    Optional<Outcome> outcome = Optional.empty();
    Start first = start(atStart);
    if (!first.window.followsTransactions()) {
      check.run();
      outcome = attempt(first, /* rowGuard= */ "", /* guardsWal= */ true);
    }
    if (outcome.isEmpty()) {
      String rowGuard = matched.guard(); // first, so that the check covers what it has read
      check.run();
      long end = db.monotonicMillis() + MAX_ATTEMPTS_MILLIS;
      for (int made = 0; outcome.isEmpty(); made++) {
        outcome =
            attempt(start(atStart), rowGuard, made < MAX_ATTEMPTS && db.monotonicMillis() < end);
      }
    }
    return outcome.get();
  }

  private Start start(LogWindow.Counts atStart) throws SqlFailure, InterruptedException {
    return new Start(new LogWindow(db, table, atStart), db.counts().count(table, times));
  }

  /** Returns empty if the WAL guard has failed. */
  private Optional<Outcome> attempt(Start start, String rowGuard, boolean guardsWal)
      throws InterruptedException {
    long last = start.window.lastTransactionAtCheck();
    String walGuard =
        guardsWal
            ? WalMetadata.failsAfterSql(table.name(), last, WAL_HAS_MOVED) + " l CROSS JOIN "
            : "";
    String rows = "(SELECT * FROM %s) s".formatted(copy.rows().stagingFromClause(table, times));
    context.steps().accept("upserting rows");
    context.hold().begin();
    try {
      copy.sendFrom(walGuard + rowGuard + rows);
    } catch (SfException unsent) {
      return Optional.of(Outcome.stopped(unsent));
    } catch (SqlFailure e) {
      if (e.mayHaveRun()) {
        return Optional.of(new Outcome(TargetState.UNKNOWN, change, e));
      } else if (e.describe().contains(WAL_HAS_MOVED)) {
        context.hold().end();
        return Optional.empty();
      }
      boolean isConflict = e.describe().contains(MatchedRows.CHANGED);
      return Optional.of(Outcome.stopped(isConflict ? merge.conflict() : e));
    } catch (InterruptedException | RuntimeException e) {
      return Optional.of(new Outcome(TargetState.UNKNOWN, change, e));
    }
    return Optional.of(confirm(start, guardsWal));
  }

  /** The server has acknowledged the INSERT, so only a loss of rows puts its outcome in doubt. */
  private Outcome confirm(Start start, boolean guardedWal) {
    try {
      Interference others =
          start.window.afterUpsert(times, start.rows, merge.rows(), merge.oldRows());
      copy.requireNoneMissing(RowSet.of(times), db.counts().count(table, times));
      // Old rows stand in the place of lost ones, so the table's count cannot show these losses.
      copy.rows().requireAllStillStaged(db, table);
      copy.requireLogged(start.window.lastTransactionAtCheck());
      return verdict(others, guardedWal);
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      boolean lostRows = e instanceof SfException known && known.code() == ErrorCode.TABLE_MISMATCH;
      return new Outcome(lostRows ? TargetState.UNKNOWN : TargetState.REPLACED, change, e);
    }
  }

  /** With the WAL guard, a suspect transaction has most likely followed the commit. */
  private Outcome verdict(Interference others, boolean guardedWal) {
    if (others == Interference.HARMLESS) {
      return Outcome.done(change);
    }
    String doubt =
        ("another writer committed at the same moment. If it wrote one of the statement's rows,"
                + " which lie %s, that row lacks its change. In that case, have that writer send"
                + " the row again")
            .formatted(times);
    if (others == Interference.CONFLICT && !guardedWal) {
      return new Outcome(TargetState.REPLACED, change, Obstacle.conflict(doubt));
    }
    String text =
        "The %s on table '%s' has succeeded, but %s."
            .formatted(merge.statement(), table.name(), doubt);
    context.notes().accept(new Warning(WarningCode.CONCURRENT_WRITE, text));
    return Outcome.done(change);
  }
}
