package org.questdbsf.exact;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.Wait;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.StagedWrite;
import org.questdbsf.staged.insert.StagedInsert;
import org.questdbsf.staged.insert.StagedRows;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.VersionColumn;

/**
 * Commits the rows of one write with a {@link VersionColumn}. The rows of each table go to a
 * staging table, which a {@link StagedWrite} takes over to compare them with the stored rows. That
 * is idempotent, so it needs no markers.
 *
 * @param timeoutMillis how long SQL may fail; 0 for no limit
 */
public record VersionAppend(
    ConnectSettings settings,
    long timeoutMillis,
    VersionColumn version,
    HeldRows rows,
    Consumer<Warning> warnings) {
  private static final long POLL_MILLIS = 250;
  private static final long SLOW_MILLIS = 1_000;

  /** Stores the rows. After an error, the tables may have some of them. */
  public void run() throws InterruptedException {
    SqlOverHttp sql = new SqlOverHttp(settings).with(Retry.within(timeoutMillis));
    StagingSql db = new StagingSql(sql, awaitServer(sql), timeoutMillis);
    for (Part part : rows.parts()) {
      try {
        upsert(db, part);
      } catch (SqlFailure e) {
        throw new SfException(
            e.httpStatus() == 0 ? ErrorCode.OUTAGE_BUDGET_EXHAUSTED : ErrorCode.SERVER_REJECTED,
            "Cannot compare version_column '%s' with the rows of table '%s': %s. Fix the cause, and run the write again, which is idempotent."
                .formatted(version.name(), part.table(), e.describe()),
            e);
      }
    }
    try {
      StagingSql once = db.withoutRetries();
      TemporaryTables.drop(once, once.tablesStartingWith(MarkerTables.PREFIX + "append_"));
    } catch (SqlFailure ignored) {
      // The rows are stored, and the next write looks again.
    }
  }

  /** Lets the send loop choose the server, because it reports an outage in the write's health. */
  private Endpoint awaitServer(SqlOverHttp sql) throws InterruptedException {
    Transaction empty = rows.begin(/* withRows= */ false);
    Wait wait = Wait.every(sql.context().clock(), POLL_MILLIS);
    Transaction.Turn turn = empty.turn();
    for (; turn == null; turn = empty.turn()) {
      if (wait.millis() >= SLOW_MILLIS) {
        rows.waiting(null);
      }
      new HeldFrames(rows.sender()).awaitTurn(empty, POLL_MILLIS);
    }
    MessageEncoder nothing = new MessageEncoder(MessageHeader.SIZE);
    nothing.encode(List.of(), new SymbolDictionary(), 0, 0);
    empty.answer(
        turn,
        new Transaction.Verdict(
            Set.of(), List.of(), Arrays.copyOf(nothing.array(), nothing.length())));
    return turn.host();
  }

  private void upsert(StagingSql db, Part part) throws SqlFailure, InterruptedException {
    StagedRows staged = rows.stage(part);
    TableDescription staging = staged.require(db);
    staged.verified(db, staging);
    rows.checkTable(part);
    TableDescription target = fit(db, staging, part.table());
    StagedWrite write =
        new StagedWrite(settings.on(db.host()), target.name(), new Replaced.None(), timeoutMillis);
    write.warnThrough(warnings);
    long sent = staged.accepted().values().stream().mapToLong(Long::longValue).sum();
    write
        .prepare()
        .upsertNewest(staging.name(), staged.accepted().keySet(), sent - staged.dropped(), version);
    rows.stored(db.host(), target, db.transactionCount(target.name()));
  }

  /** Gives the target all staged columns, and the staging table all keys. Returns the target. */
  private static TableDescription fit(StagingSql db, TableDescription staging, String table)
      throws SqlFailure, InterruptedException {
    TableDescription target = db.require(table);
    String time = staging.designated().orElseThrow();
    TableDescription fitted = staging;
    if (target.designated().filter(name -> !name.equalsIgnoreCase(time)).isPresent()) {
      // A task has created the staging table while it could not look the target up.
      db.runUntilDone(
          () -> db.awaitApplied(staging.name()) && !hasColumn(db, staging, time),
          StagingSql.statement(
              "ALTER TABLE %s RENAME COLUMN %s TO %s",
              staging.name(), time, target.designated().get()));
      db.requireApplied(staging.name());
      fitted = db.require(staging.name());
    }
    if (StagedInsert.addMissingColumns(db, fitted, target)) {
      db.requireApplied(target.name());
      target = db.require(table);
    }
    StagedInsert.requireSameTypes(fitted, target);
    for (String key : target.dedupKeys()) {
      if (fitted.columnType(key).isEmpty()) { // as for a column of bare nulls
        db.addColumn(staging.name(), key, target.columnType(key).orElseThrow());
      }
    }
    return target;
  }

  private static boolean hasColumn(StagingSql db, TableDescription table, String column)
      throws SqlFailure, InterruptedException {
    return db.require(table.name()).columnType(column).isPresent();
  }
}
