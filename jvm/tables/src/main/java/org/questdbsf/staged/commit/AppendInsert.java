package org.questdbsf.staged.commit;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
 * With keys, it is enough that the table shows the rows. Only a void statement is sent again.
 */
final class AppendInsert {
  private static final int MOST_ATTEMPTS = 3;

  /** Is made before a statement, and asked after its fence. */
  private interface Judge {
    /** Takes the server's time between the last read of the staging table and the statement. */
    Result since(long micros) throws SqlFailure, InterruptedException;
  }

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
    boolean hasEarlierParts = mayHaveStored;
    for (int attempt = 1; ; attempt++) {
      Judge judge = table.dedupKeys().isEmpty() ? ofAppend() : ofUpsert(part);
      String selected =
          context.lock().guard()
              + "(SELECT * FROM %s) s".formatted(rows.stagingFromClause(table, part));
      staging.checks(rows).requireAllStillStaged(); // the last read of the staging table
      long micros = db.nowMicros();
      SqlFailure lost = sendOnce(selected).orElse(null);
      if (lost == null) {
        return;
      }
      context.lock().fence();
      Result result = judge.since(micros);
      if (result == Result.STORED) {
        return;
      } else if (result != Result.VOID) {
        throw lost;
      }
      mayHaveStored = hasEarlierParts;
      if (attempt == MOST_ATTEMPTS) {
        throw lost;
      } else if (!hasEarlierParts) {
        context.hold().end();
      }
      staging.checks(rows).requireNoValueErased(staging.kept());
    }
  }

  /** Returns the failure of a statement that may have run. */
  private Optional<SqlFailure> sendOnce(String selected) throws SqlFailure, InterruptedException {
    boolean hasEarlierParts = mayHaveStored;
    if (!hasEarlierParts) {
      context.hold().begin();
    }
    mayHaveStored = true;
    try {
      copy.sendFrom(selected);
      return Optional.empty();
    } catch (SqlFailure | SfException e) {
      if (e instanceof SqlFailure failure && failure.mayHaveRun()) {
        return Optional.of(failure);
      }
      mayHaveStored = hasEarlierParts;
      throw e;
    }
  }

  private Judge ofAppend() throws SqlFailure, InterruptedException {
    StagedInsert insert = withWitnessesIfPossible();
    StatementCount count = count();
    return micros -> insert.sentAfter(micros).outcome(db, rows.staging(), table.name(), count);
  }

  private StagedInsert withWitnessesIfPossible() throws SqlFailure, InterruptedException {
    Map<Long, Long> attempts = staging.rowsByAttempt();
    Set<Long> repeated = rows.restamped() ? attempts.keySet() : Set.of();
    var staged = new StagedRows(rows.staging(), new TreeMap<>(attempts), 0, repeated);
    try {
      if (staging.isNumbered()) {
        return StagedInsert.plan(db, staged, staging.asFilled(), table.name());
      }
    } catch (SqlFailure e) {
      if (!e.isStatementError() && !e.isTimeout()) { // as for a column that has no text form
        throw e;
      }
    }
    return StagedInsert.withoutWitnesses(staged);
  }

  private Judge ofUpsert(TimeRanges part) throws SqlFailure, InterruptedException {
    long before = db.transactionCount(table.name());
    Collection<String> columns =
        context.target().keepsFirstRowPerKey() ? table.dedupKeys() : table.columns().keySet();
    Statements<Boolean> hasArrived =
        () ->
            db.transactionCount(table.name()) > before
                && db.awaitLogged(table.name())
                && rows.areStoredIn(db, table, part.and(staging.span()), columns);
    return micros -> {
      var lost = new LostInsert(db, rows.staging(), micros);
      if (lost.hasNotBegun()) {
        return Result.VOID;
      } else if (lost.awaitRows(table.name(), hasArrived)) {
        return Result.STORED;
      }
      // Any transaction may be this one, whose rows another writer has changed since.
      return lost.wasEndedByRestart() && db.transactionCount(table.name()) == before
          ? Result.VOID
          : Result.OPEN;
    };
  }

  private StatementCount count() throws SqlFailure, InterruptedException {
    String name = Names.fold(table.name());
    return StatementCount.of(db.sql(), db.host(), List.of(name))
        .getOrDefault(name, StatementCount.UNKNOWN);
  }
}
