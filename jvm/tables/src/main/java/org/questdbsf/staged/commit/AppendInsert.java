package org.questdbsf.staged.commit;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp.Statements;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.LostInsert;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.insert.StagedInsert;
import org.questdbsf.staged.insert.StagedInsert.Result;
import org.questdbsf.staged.insert.StagedRows;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.rows.Staging;

/**
 * Sends the INSERT of a {@link RangeAppend}, and finds out what has become of it if its answer is
 * lost. Without deduplication keys, a {@link StagedInsert} judges that, as for a default append.
 * With keys, the statement is idempotent, so it is sent again unless the table shows its rows.
 */
final class AppendInsert {
  private static final int MOST_ATTEMPTS = 3;

  private final CommitContext context;
  private final StagingSql db;
  private final Staging staging;
  private final RowCopy copy;
  private final TableDescription table;
  private final NewRows rows;

  private boolean mayHaveStored;

  AppendInsert(CommitContext context, Staging staging, RowCopy copy) {
    this.context = context;
    this.db = context.db();
    this.staging = staging;
    this.copy = copy;
    this.table = copy.destination();
    this.rows = copy.rows();
  }

  /** Whether the table has rows of this append, or may get some. */
  boolean mayHaveStored() {
    return mayHaveStored;
  }

  /** Stores the rows of these times in one transaction. */
  void send(TimeRanges part) throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      String guard = context.lock().guard();
      Statements<Result> judge = table.dedupKeys().isEmpty() ? ofAppend() : ofUpsert(part);
      SqlFailure lost;
      boolean mayHaveStoredEarlier = mayHaveStored;
      if (!context.hold().hasBegun()) {
        context.hold().begin();
      }
      mayHaveStored = true;
      try {
        copy.sendFrom(
            guard + "(SELECT * FROM %s) s".formatted(rows.stagingFromClause(table, part)));
        return;
      } catch (SfException unsent) {
        mayHaveStored = mayHaveStoredEarlier;
        throw unsent;
      } catch (SqlFailure e) {
        if (!e.mayHaveRun()) {
          mayHaveStored = mayHaveStoredEarlier;
          throw e;
        }
        lost = e;
      }
      context.lock().fence();
      Result result = judge.run();
      if (result == Result.STORED) {
        return;
      }
      mayHaveStored = mayHaveStoredEarlier || result != Result.VOID;
      boolean mayRepeat = result == Result.VOID || !table.dedupKeys().isEmpty();
      if (!mayRepeat || attempt == MOST_ATTEMPTS) {
        throw lost;
      }
      staging.checks(rows).requireAllStillStaged(); // the server may have crashed
    }
  }

  /** Call it just before the statement, and its result after the fence. */
  private Statements<Result> ofAppend() throws SqlFailure, InterruptedException {
    Map<Long, Long> attempts = staging.rowsByAttempt();
    Set<Long> repeated = rows.restamped() ? attempts.keySet() : Set.of();
    var staged = new StagedRows(rows.staging(), new TreeMap<>(attempts), 0, repeated);
    StagedInsert insert =
        staging.isNumbered()
            ? StagedInsert.plan(db, staged, staging.asFilled(), table.name())
            : StagedInsert.withoutWitnesses(db, rows.staging());
    String name = Names.fold(table.name());
    StatementCount count =
        StatementCount.of(db.sql(), db.host(), List.of(name))
            .getOrDefault(name, StatementCount.UNKNOWN);
    return () -> insert.outcome(db, rows.staging(), table.name(), count);
  }

  /** As {@link #ofAppend}. */
  private Statements<Result> ofUpsert(TimeRanges part) throws SqlFailure, InterruptedException {
    long before = db.transactionCount(table.name());
    var lost = new LostInsert(db, rows.staging(), db.nowMicros());
    Collection<String> columns =
        context.target().keepsFirstRowPerKey() ? table.dedupKeys() : table.columns().keySet();
    Statements<Boolean> hasArrived =
        () ->
            db.transactionCount(table.name()) > before
                && db.awaitLogged(table.name())
                && rows.areStoredIn(db, table, part.and(staging.span()), columns);
    return () -> {
      if (lost.hasNotBegun()) {
        return Result.VOID;
      }
      return lost.awaitRows(table.name(), hasArrived) ? Result.STORED : Result.OPEN;
    };
  }
}
