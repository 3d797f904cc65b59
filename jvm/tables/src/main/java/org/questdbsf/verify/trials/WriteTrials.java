package org.questdbsf.verify.trials;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.questdbsf.admission.TableCompatibility;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.reject.Category;
import org.questdbsf.sender.Sender;
import org.questdbsf.verify.sandbox.BareConnection;
import org.questdbsf.verify.sandbox.Capability;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.NotOffered;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;
import org.questdbsf.verify.sandbox.Unexpected;

/** What a server does with frames, and what its replies mean. */
final class WriteTrials {
  private static final int FRAMES = 20;
  private static final long FRAME_ROWS = 50;

  private WriteTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "keys",
            "deduplication keeps the last row of each key",
            "dedup_keys, update_keys, version_column and exactly_once",
            WriteTrials::keys),
        new Trial(
            "skip-keys",
            "the connector recognizes a table that keeps the first row of a key",
            "tables with DEDUP SKIP KEYS",
            WriteTrials::skipKeys),
        new Trial(
            "acknowledgements",
            "an acknowledgement names the transaction of its rows",
            "all writes to this server, because a lost row may go unnoticed",
            WriteTrials::acknowledgements),
        new Trial(
            "durable-acknowledgements",
            "the server confirms rows as durable",
            "request_durable_ack and commit_on=durable",
            WriteTrials::durable),
        new Trial(
            "large-frames",
            "a frame of the default maximum size is stored completely",
            "the default of frame_bytes; lower it",
            WriteTrials::largeFrames),
        new Trial(
            "cut-connection",
            "after a lost connection, each row arrives with its symbols",
            "streams and long writes",
            WriteTrials::cutConnection),
        new Trial(
            "refusals",
            "a rejected frame stores nothing, and the connector recognizes the error",
            "on_schema_error=drop and on_server_error=drop; a rejected write may also wait instead"
                + " of failing",
            WriteTrials::refusals),
        new Trial(
            "new-tables",
            "the server creates a table and its columns with the rows' types",
            "rows for missing tables or columns; set create_table=on and new_columns=error",
            WriteTrials::newTables));
  }

  static void writes(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.name("t");
    Sender sender = box.sender();
    sender.createTable(Tick.table(table));
    for (long frame = 0; frame < FRAMES; frame++) {
      box.publish(sender, table, frame(frame));
    }
    box.drain(sender);
    box.expect("the acknowledged rows", table, Tick.series(0, FRAMES * FRAME_ROWS));
    Expect.equal(
        "the acknowledgements that did not account for their rows",
        0L,
        sender.counters().acksRejected());
    sender.close();
    box.db().drop(table);
    Expect.that(
        box.refusalOf("SELECT count() FROM " + table).isPresent(),
        "no table after DROP TABLE",
        "the table is still there");
  }

  private static List<Tick> frame(long number) {
    return Tick.series(number * FRAME_ROWS, (number + 1) * FRAME_ROWS);
  }

  private static void keys(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(Tick.ofDays(100, 0, 1), "k");
    Tick otherKey = new Tick(Tick.day(0).start(), "other", 7L);
    List<Tick> last = Tick.both(Tick.ofDays(300, 0), List.of(otherKey));
    box.write(table, Tick.both(Tick.ofDays(200, 0), last));
    box.expect("the last row of each key", table, Tick.both(last, Tick.ofDays(100, 1)));

    String withIds = box.create(Tick.table(box.name("ids")).column(TableSpec.ROW_ID, QwpType.UUID));
    box.query(TableCompatibility.enableKeys(withIds, List.of("ts", TableSpec.ROW_ID)));
    box.db().requireApplied(withIds);
    Sender sender = box.sender();
    for (int attempt = 0; attempt < 2; attempt++) {
      for (UUID id : List.of(new UUID(1, 1), new UUID(1, 2), new UUID(2, 1))) {
        sender
            .table(withIds)
            .symbol("k", otherKey.key())
            .longColumn("v", otherKey.value())
            .uuidColumn(TableSpec.ROW_ID, id)
            .at(otherKey.time());
      }
      box.drain(sender);
    }
    box.expect("one row for each id", withIds, Collections.nCopies(3, otherKey));
  }

  private static void skipKeys(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.name("t");
    box.requireOffered(
        Tick.table(table).createStatement() + " DEDUP SKIP KEYS(ts, k)", Capability.SKIP_KEYS);
    box.write(table, Tick.ofDays(100, 0));
    box.write(table, Tick.ofDays(200, 0));
    Expect.that(
        box.db().release().maySkipKeys(),
        "no DEDUP SKIP KEYS before QuestDB 10.2",
        "a table with such keys");
    box.expect("the first row of each key", table, Tick.ofDays(100, 0));
    String definition = ServerTables.definition(box.sql(), box.host(), table);
    Expect.that(
        ServerTables.skipsKeys(definition), "DEDUP SKIP KEYS in SHOW CREATE TABLE", definition);
  }

  private static void acknowledgements(Sandbox box) throws Exception {
    String table = box.tableWith(Tick.series(0, 1));
    try (BareConnection bare = new BareConnection(box)) {
      long before = box.db().transactionCount(table);
      bare.send(table, Tick.series(1, 1 + FRAMES));
      ServerReply.Ok ok = bare.ok();
      long logged = box.db().transactionCount(table);
      Expect.equal(
          "the WAL's last transaction in the acknowledgement",
          List.of(new ServerReply.TableTxn(table, logged)),
          ok.tables());
      Expect.that(logged > before, "a transaction after " + before, logged);
      if (box.db().release().commitsEachFrame()) {
        Expect.equal(
            "in this release, as many transactions as frames", (long) FRAMES, logged - before);
      }

      List<Tick> group = Tick.series(1 + FRAMES, 3 + FRAMES);
      bare.sendDeferred(table, group.get(0));
      bare.send(table, group.get(1)::putInto);
      bare.ok();
      bare.sendDeferred(table, Tick.at(1, -1));
    }
    box.expect(
        "the committed rows, without one whose commit never came",
        table,
        Tick.series(0, 3 + FRAMES));
  }

  private static void durable(Sandbox box) throws Exception {
    SenderConfig config =
        box.config().with(ConnectKey.REQUEST_DURABLE_ACK, box.durableAcks().orElse("local"));
    try {
      QwpConnection.open(
              box.host(), config.connectSettings(), ConnectionEvents.IGNORED, box.context())
          .close();
    } catch (ConnectFailure e) {
      if (e.kind() == ConnectFailure.Kind.DURABLE_NOT_GRANTED && box.durableAcks().isEmpty()) {
        throw withoutLocalDurability(box, e);
      }
      throw e;
    }
    String table = box.tableWith(List.of());
    box.write(box.sender(Sender.builder(config)), table, frame(0));
    box.expect("the durable rows", table, frame(0));
  }

  /** A server gives no reason for a tier that it does not grant, but its commit mode tells. */
  private static RuntimeException withoutLocalDurability(Sandbox box, ConnectFailure rejection)
      throws SqlFailure, InterruptedException {
    Capability local = Capability.LOCAL_DURABILITY;
    Optional<String> mode = LookupTrials.setting(box, "cairo.commit.mode");
    if (mode.filter("adaptive"::equalsIgnoreCase).isPresent() && box.mustSupport(local)) {
      return new Unexpected(local.expectation(), rejection.getMessage());
    }
    return new NotOffered(
        "request_durable_ack=local requires QuestDB 10.2 or later with cairo.commit.mode=adaptive;"
            + " to test another value, add it to the connect string",
        "not granted; the commit mode is " + mode.orElse("unknown"));
  }

  private static void largeFrames(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.create(Tick.table(box.name("t")).column("note", QwpType.VARCHAR));
    Sender sender = box.sender();
    String note = "x".repeat(1000);
    List<Tick> rows = Tick.series(0, sender.frameBytes() / note.length() + 1);
    TableBlock block = sender.newBlock(table);
    for (Tick row : rows) {
      row.putInto(block);
      block.column("note", QwpType.VARCHAR).putText(note);
      block.endRow();
    }
    sender.publish(block);
    box.drain(sender);
    box.expect("the rows of a full frame", table, rows);
    Expect.equal(
        "the rows with an unchanged string",
        (long) rows.size(),
        box.db().counts().countFrom(table + " WHERE note = " + Sql.literal(note)));
  }

  private static void cutConnection(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(List.of(), "k");
    Sender sender = box.sender();
    box.write(sender, table, frame(0));
    for (long frame = 1; frame < FRAMES; frame++) {
      box.publish(sender, table, frame(frame));
      if (frame == FRAMES / 2) {
        Expect.soon("a second frame on its way", () -> sender.counters().framesSent() > 1);
        Dialer.of(box.context()).cutAll();
      }
    }
    box.drain(sender);
    Expect.that(sender.counters().reconnectsSucceeded() > 0, "a new connection", "none");
    box.expect(
        "the rows from before and after the lost connection",
        table,
        Tick.series(0, FRAMES * FRAME_ROWS));
  }

  private static void refusals(Sandbox box) throws Exception {
    String table = box.tableWith(List.of());
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(table, Tick.series(0, 1));
      bare.ok();
      bare.send(
          table,
          row -> {
            row.column("v", QwpType.UUID).putUuid(1, 2);
            row.designated(QwpType.TIMESTAMP).putLong(Tick.at(1, 0).micros());
          });
      bare.send(table, Tick.series(1, 2));
      ServerReply.Nack refusal = bare.finalRefusal("a UUID for a LONG column");
      Expect.equal(
          "the error's category", Category.SCHEMA_MISMATCH, Category.ofStatus(refusal.status()));
      Expect.equal("the number of the rejected frame", 1L, refusal.sequence());
    }
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(
          table,
          row -> {
            row.column("v", QwpType.LONG).putLong(1);
            row.designated(QwpType.TIMESTAMP).putUnchecked(-1);
          });
      bare.finalRefusal("a designated timestamp before 1970");
    }
    box.expect("no row of a rejected frame, or of the next one", table, Tick.series(0, 1));

    String withoutLog = box.name("nolog");
    box.query(
        "CREATE TABLE "
            + withoutLog
            + " (ts TIMESTAMP, k SYMBOL, v LONG) TIMESTAMP(ts) PARTITION BY DAY BYPASS WAL");
    Expect.equal(
        "walEnabled of a table without a WAL", false, box.db().require(withoutLog).walEnabled());
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(withoutLog, Tick.series(0, 1));
      bare.explainedRefusal("rows for a table without a WAL");
    }
  }

  private static void newTables(Sandbox box) throws SqlFailure, InterruptedException {
    requireCreation(box, "tables");
    requireCreation(box, "columns");
    String table = box.name("t");
    Sender sender = box.sender();
    box.write(sender, table, List.of(Tick.at(0, 1)));
    sender.table(table).doubleColumn("added", Math.PI).at(Tick.at(1, 0).time());
    box.drain(sender);
    box.db().requireApplied(table);
    Map<String, String> types =
        Map.of("timestamp", "TIMESTAMP", "k", "SYMBOL", "v", "LONG", "added", "DOUBLE");
    Expect.equal(
        "the columns", new TreeMap<>(types), new TreeMap<>(box.db().require(table).columns()));
    Expect.rows(
        "the rows",
        List.of(Arrays.asList(1L, null), Arrays.asList(null, Math.PI)),
        box.query("SELECT v, added FROM " + table));
  }

  /** Ends a trial if the server says that it creates no tables, or no columns, for rows. */
  static void requireCreation(Sandbox box, String what) throws SqlFailure, InterruptedException {
    String setting = "line.auto.create.new." + what;
    if (LookupTrials.setting(box, setting).equals(Optional.of("false"))) {
      throw new NotOffered("the server's setting " + setting + " is false");
    }
  }
}
