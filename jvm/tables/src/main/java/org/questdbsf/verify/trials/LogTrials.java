package org.questdbsf.verify.trials;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.SourceLookup;
import org.questdbsf.sender.Sender;
import org.questdbsf.server.LogFloors;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.commit.Removal;
import org.questdbsf.verify.sandbox.Capability;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.NotOffered;
import org.questdbsf.verify.sandbox.OwnTables;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** What a table's write-ahead log tells the connector. */
final class LogTrials {
  /** Far more than the audit allows for the drift of clocks. */
  private static final long RESTORE_MILLIS = 60_000;

  private static final long DEADLINE_MICROS = 2_000_000;

  private static final String DENIES_WRITES = "cairo.wal.apply.suspended.write.denied";

  private LogTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "audit",
            "data-loss detection distinguishes stored transactions from lost ones",
            "await_visible for streams, and relying on health after a restore of the server",
            LogTrials::audit),
        new Trial(
            "pending-changes",
            "pending changes in the WAL are detected, and a read waits for them",
            "await_visible, and reads, ALTER TABLE or selective overwrites while the WAL lags",
            LogTrials::pendingChanges),
        new Trial(
            "recovery",
            "a staged write detects running statements, and a table that a crash rolled back",
            "staged writes while the server may restart",
            LogTrials::recovery));
  }

  private static void audit(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(Tick.series(0, 1));
    LogAudit audit = new LogAudit(box.sql(), box.host());
    Mark.Identity server = audit.identify();
    Receipts.Receipt receipt = writeWithReceipt(box, table);
    long now = box.db().clock().epochMillis();
    Mark mark = mark(receipt, receipt.transaction(), now, server);
    Mark beyond = mark(receipt, receipt.transaction() + 1, now, server);
    Mark overtaken = mark(receipt, receipt.transaction(), now - RESTORE_MILLIS, server);

    Mark confirmed =
        expectVerdict(audit, "an acknowledged transaction", mark, "confirmed")
            .confirmed()
            .get(mark);
    expectVerdict(audit, "the same transaction again", confirmed, "confirmed");
    expectVerdict(audit, "a transaction that the WAL lacks", beyond, "lost");
    expectVerdict(audit, "a transaction whose number was reused", overtaken, "lost");
    Expect.that(
        server.database() != null && mark.isOfSameDatabase(audit.identify()),
        "the same id from each call of current_data_id()",
        "no id, or another");

    String aside = box.name("aside");
    box.query("RENAME TABLE " + table + " TO " + aside);
    expectVerdict(audit, "a renamed table", mark, "obsolete");
    box.db().drop(aside);
    box.create(Tick.table(table));
    expectVerdict(audit, "a table that was created again", mark, "obsolete");
  }

  /** Writes as a lane of the sink does. */
  private static Receipts.Receipt writeWithReceipt(Sandbox box, String table)
      throws InterruptedException {
    Receipts receipts = new Receipts();
    TableCheck check = new TableCheck(box.sql());
    check.recordIn(receipts);
    check.require(Tick.table(table).build());
    SenderConfig ofSink = SenderConfig.of(box.config().asMap(), ConfigPreset.SINK);
    box.write(box.sender(Sender.builder(ofSink).admission(check)), table, Tick.series(1, 2));
    Expect.equal("the transactions in the acknowledgement", 1, receipts.latest().size());
    return receipts.latest().get(0);
  }

  private static Mark mark(
      Receipts.Receipt of, long transaction, long millis, Mark.Identity server) {
    return new Mark(
        of.host().toString(),
        of.table(),
        of.tableId(),
        of.directory(),
        transaction,
        millis,
        server,
        null);
  }

  private static LogAudit.Result expectVerdict(
      LogAudit audit, String what, Mark mark, String expected)
      throws SqlFailure, InterruptedException {
    LogAudit.Result result = new LogAudit.Result();
    audit.inTurn(() -> audit.judge(List.of(mark), List.of(mark), audit.identify(), result));
    String verdict = "undecided";
    if (result.confirmed().containsKey(mark)) {
      verdict = "confirmed";
    } else if (result.lost().contains(mark)) {
      verdict = "lost";
    } else if (result.obsolete().contains(mark)) {
      verdict = "obsolete";
    }
    Expect.equal("by tables() and wal_transactions(), the state of " + what, expected, verdict);
    return result;
  }

  /**
   * Only a suspension keeps a change in the WAL for long enough to look at it. If the trial ends
   * early, {@link OwnTables} resumes the table.
   */
  private static void pendingChanges(Sandbox box) throws SqlFailure, InterruptedException {
    box.refusals().countLookups();
    StagingSql db = box.db();
    Optional<String> deniesWrites = LookupTrials.setting(box, DENIES_WRITES);
    if (deniesWrites.filter("true"::equalsIgnoreCase).isPresent()) {
      throw new NotOffered(
          "the server's setting %s is true, so a suspended table accepts no changes"
              .formatted(DENIES_WRITES));
    }
    String table = box.create(Tick.table(box.name(OwnTables.SUSPENDED)));
    box.write(table, Tick.ofDays(0, 0, 1));
    db.requireApplied(table);
    box.requireOffered("ALTER TABLE " + table + " SUSPEND WAL", Capability.SUSPEND_WAL);
    TableDescription suspended = db.require(table);
    Expect.equal("table_suspended in tables()", true, suspended.suspended());
    Expect.equal(
        "suspended in wal_tables()", true, !box.query(WalMetadata.suspendedSql(table)).isEmpty());
    long leftMicros = 0;
    for (long micros = DEADLINE_MICROS;
        leftMicros <= 0;
        micros *= 2) { // a busy server may miss one
      long deadline = db.nowMicros() + micros;
      changeSuspended(box, Removal.dropUntil(suspended, Tick.day(0), deadline), deniesWrites);
      leftMicros = deadline - db.nowMicros();
    }
    changeSuspended(box, "ALTER TABLE " + table + " ADD COLUMN added INT", deniesWrites);
    TableCache.Log log = LookupTrials.lookUp(box, db.clock().nanoTime(), table).logs().get(table);
    Expect.that(
        log.changing() && !log.settled(), "a pending schema change in wal_transactions()", "none");
    // A read waits for pending changes, and so notices the suspension. Else it gets old columns.
    ReadSource source = ReadSource.named(table);
    Expect.refused(
        "a read of a suspended table with pending changes",
        () -> SourceLookup.current(source, box.sql(), box.host(), true),
        ErrorCode.TABLE_SUSPENDED);

    db.clock().sleep(TimeUnit.MICROSECONDS.toMillis(leftMicros));
    box.query("ALTER TABLE " + table + " RESUME WAL");
    Expect.soon(
        "no pending schema change after RESUME WAL",
        () -> LookupTrials.lookUp(box, db.clock().nanoTime(), table).logs().get(table).settled());
    Expect.equal("the added column", "INT", db.require(table).columns().get("added"));
    Expect.equal(
        "the added column in a read",
        "INT",
        SourceLookup.current(source, box.sql(), box.host(), true)
            .state()
            .table()
            .columns()
            .get("added"));
    box.expect(
        "the rows after a drop that was logged before its deadline, and applied after it",
        table,
        Tick.ofDays(0, 1));
  }

  /** If the server does not show its setting, only the error tells that it denies such changes. */
  private static void changeSuspended(Sandbox box, String statement, Optional<String> deniesWrites)
      throws SqlFailure, InterruptedException {
    try {
      box.query(statement);
    } catch (SqlFailure e) {
      if (deniesWrites.isEmpty() && e.describe().contains("table is suspended")) {
        throw new NotOffered("this server accepts no changes to a suspended table", e.describe());
      }
      throw e;
    }
  }

  private static void recovery(Sandbox box) throws SqlFailure, InterruptedException {
    StagingSql db = box.db();
    String table = box.tableWith(Tick.series(0, 1));
    db.awaitInsertsFrom(table);
    String itself =
        "SELECT query_id FROM query_activity() WHERE strpos(query, %s) > 0"
            .formatted(Sql.literal(table));
    Expect.that(!box.query(itself).isEmpty(), "a running query in query_activity()", "none");
    long before = (Long) box.query("SELECT systimestamp()::long").get(0).get(0);
    box.query("SELECT * FROM " + Sql.identifier(table));
    boolean showsRead =
        box.query(WalMetadata.lastReadSql(table)).get(0).get(0) instanceof Long last
            && last > before;
    Expect.that(showsRead, "a finished query's table in reader_pool()", "none");

    String guarded = "SELECT x FROM " + db.floors().guard(table) + "long_sequence(1)";
    Expect.rows(
        "a guarded query of a table that has applied its WAL",
        List.of(List.of(1L)),
        box.query(guarded));
    db.drop(table);
    box.create(Tick.table(table)); // it has applied less than before, as after a crash
    Optional<SqlFailure> refusal = box.refusalOf(guarded);
    Expect.that(
        refusal.filter(LogFloors::isGuardFailure).isPresent(),
        "an error from a guarded query of a table that was rolled back",
        refusal.map(SqlFailure::describe).orElse("a result"));
  }
}
