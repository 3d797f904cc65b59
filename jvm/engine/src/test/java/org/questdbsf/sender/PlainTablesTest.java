package org.questdbsf.sender;

import static java.time.temporal.ChronoUnit.MICROS;
import static java.time.temporal.ChronoUnit.NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.command.DrainCommand;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;

/** Plain rows are not sent if the table would alter or lose them. */
class PlainTablesTest extends WithTestServer {
  private static final String DESIGNATED = ", ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL";

  @TempDir Path dir;

  private static String here() {
    return "127.0.0.1:" + server.port();
  }

  private static void run(String statement) throws Exception {
    Endpoint endpoint = new Endpoint("127.0.0.1", server.port());
    new SqlOverHttp(SenderConfig.parse("ws::addr=" + endpoint).connectSettings())
        .query(endpoint, statement);
  }

  /** A connected sender, which refuses rows at once. */
  private static Sender open() throws InterruptedException {
    return Senders.builder(here(), "close_flush_timeout_millis=0;initial_connect_retry=on;")
        .build();
  }

  private static void refused(ErrorCode code, Executable call, String... parts) {
    SfException e = assertThrows(SfException.class, call);
    assertEquals(code, e.code(), e.getMessage());
    assertNames(e.getMessage(), (Object[]) parts);
  }

  private static void refused(Sender sender, String... parts) {
    refused(ErrorCode.TABLE_MISMATCH, () -> sender.drain(20_000), parts);
  }

  /** The server makes a table with two columns of that name, which nobody can read. */
  @ParameterizedTest
  @ValueSource(strings = {"timestamp", "Timestamp", "TIMESTAMP"})
  void aColumnWithTheNameOfTheServersTimestampIsNotSent(String name) throws Exception {
    try (Sender sender = open()) {
      refused(
          ErrorCode.TABLE_MISMATCH,
          () -> sender.table(table).longColumn("n", 1).stringColumn(name, "x").at(1, MICROS),
          "'" + table + "'",
          "does not exist",
          "'" + name + "'",
          "Rename");
      assertEquals(0, sender.counters().framesSent());
    }
    run("CREATE TABLE " + table + " (n LONG, \"timestamp\" VARCHAR" + DESIGNATED);
    try (Sender sender = open()) {
      sender.table(table).longColumn("n", 1).stringColumn(name, "x").at(1, MICROS);
      assertTrue(sender.drain(30_000));
    }
    assertRowCount(1);
  }

  /** It would shift the times of later rows, also of other connections. */
  @Test
  void aColumnWithTheNameOfTheTablesTimestampIsNotSent() throws Exception {
    run("CREATE TABLE " + table + " (n LONG" + DESIGNATED);
    try (Sender sender = open()) {
      sender.table(table).longColumn("n", 1).at(1, MICROS);
      assertTrue(sender.drain(30_000));
      refused(
          ErrorCode.TABLE_MISMATCH,
          () ->
              sender.table(table).longColumn("n", 2).timestampColumn("TS", 5, MICROS).at(2, MICROS),
          "'" + table + "'",
          "'TS' is its designated timestamp");
    }
    assertRowCount(1);
  }

  private void assertRefused(String column, Consumer<Row> cell, String value) throws Exception {
    run("CREATE TABLE " + table + " (x " + column + DESIGNATED);
    try (Sender sender = open()) {
      Row row = sender.table(table);
      cell.accept(row);
      refused(ErrorCode.VALUE_INVALID, () -> row.at(1, MICROS), "column 'x'", value);
      assertEquals(-1, sender.flush());
    } finally {
      run("DROP TABLE " + table);
    }
  }

  @Test
  void whatTheServerWouldChangeIsNotSent() throws Exception {
    assertRefused("DOUBLE", row -> row.longColumn("x", (1L << 53) + 1), "9007199254740993");
    assertRefused("INT", row -> row.longColumn("x", Integer.MIN_VALUE), "-2147483648");
    assertRefused("FLOAT", row -> row.doubleColumn("x", 0.1), "0.1");
    assertRefused("CHAR", row -> row.stringColumn("x", "yes"), "'yes'");
    assertRefused("TIMESTAMP", row -> row.timestampColumn("x", 1, NANOS), "00.000000001Z");
    assertRefused("INT", row -> row.binaryColumn("x", new byte[] {'5'}), "1 bytes");
  }

  @Test
  void nanosecondsAreNotCut() throws Exception {
    run("CREATE TABLE " + table + " (n LONG" + DESIGNATED);
    try (Sender sender = open()) {
      refused(
          ErrorCode.VALUE_INVALID,
          () -> sender.table(table).longColumn("n", 1).at(1, NANOS),
          "designated timestamp");
      sender.table(table).longColumn("n", 2).at(2000, NANOS);
      assertTrue(sender.drain(30_000));
    }
    assertEquals(2L, queryApplied("SELECT ts::LONG FROM " + table).get(0)[0]);
    assertRowCount(1);
  }

  /** A block that is handed over whole is looked at as rows are; all blocks of a table count. */
  @Test
  void blocksAreCheckedToo() throws Exception {
    run("CREATE TABLE " + table + " (n LONG, x DOUBLE" + DESIGNATED);
    try (Sender sender = open()) {
      sender.table(table).longColumn("n", 1).doubleColumn("x", 1).at(1, MICROS);
      assertTrue(sender.drain(30_000));
      TableBlock block = sender.newBlock(table);
      block.column("x", QwpType.LONG).putLong(Long.MAX_VALUE);
      block.designated(QwpType.TIMESTAMP).putLong(1);
      block.endRow();
      refused(ErrorCode.VALUE_INVALID, () -> sender.publish(block, 7), "row 7", "column 'x'");
      assertEquals(1, sender.counters().framesSent());
    }
    assertRowCount(1);
  }

  /** New columns are looked at when they come; those of a cancelled row never were. */
  @Test
  void newColumnsAreCheckedBeforeTheirFrame() throws Exception {
    run("CREATE TABLE " + table + " (n LONG, x DOUBLE" + DESIGNATED);
    try (Sender sender = open()) {
      sender.table(table).longColumn("n", 1).longColumn("x", 1).cancel();
      for (int n = 0; n < 3; n++) {
        sender.table(table).longColumn("n", n).longColumn("fresh", n).at(n, MICROS);
        assertTrue(sender.drain(30_000));
      }
      refused(
          ErrorCode.VALUE_INVALID,
          () ->
              sender.table(table).longColumn("n", 3).longColumn("x", (1L << 53) + 1).at(3, MICROS),
          "column 'x'");
      assertEquals(3, sender.counters().framesSent());
    }
    assertRowCount(3);
  }

  @Test
  void rowsThatLackAKeyAreRefusedUntilTheTableIsCorrected() throws Exception {
    run(
        "CREATE TABLE "
            + table
            + " (dev SYMBOL, n LONG"
            + DESIGNATED
            + " DEDUP UPSERT KEYS(ts, dev)");
    try (Sender sender = open()) {
      sender.table(table).symbol("dev", "a").longColumn("n", 1).at(1, MICROS);
      Executable keyless = () -> sender.table(table).longColumn("n", 2).at(1, MICROS);
      refused(ErrorCode.TABLE_MISMATCH, keyless, "'dev'");
      refused(
          ErrorCode.TABLE_MISMATCH,
          () -> sender.table(table).symbol("dev", "b").atNow(),
          "no timestamp");
      assertTrue(sender.drain(30_000));
    }
    try (Sender sender = open()) {
      refused(
          ErrorCode.TABLE_MISMATCH,
          () -> sender.table(table).longColumn("n", 2).at(1, MICROS),
          "'dev'");
      run("ALTER TABLE " + table + " DEDUP DISABLE");
      server.awaitApplied(table);
      sender.table(table).longColumn("n", 2).at(1, MICROS);
      assertTrue(sender.drain(30_000));
    }
    assertRowCount(2);
  }

  private SenderBuilder onDisk(String address) {
    return Senders.builder(
        address,
        "close_flush_timeout_millis=0;on_schema_error=halt;sf_min_free_bytes=0;sf_dir="
            + dir
            + ";");
  }

  private void leaveFrames(String address) throws Exception {
    try (Sender sender = onDisk(address).build()) {
      sender.table(table).longColumn("n", 1).longColumn("timestamp", 1).at(1, MICROS);
    }
  }

  @Test
  void framesOfAnEarlierProcessAreCheckedToo() throws Exception {
    leaveFrames("127.0.0.1:1");
    try (Sender sender = onDisk(here()).build()) {
      refused(sender, "'" + table + "'", "does not exist", "'timestamp'");
      assertEquals(0, sender.counters().framesSent());
    }
    run("CREATE TABLE " + table + " (n LONG, \"timestamp\" LONG" + DESIGNATED);
    try (Sender sender = onDisk(here()).build()) {
      assertTrue(sender.drain(30_000));
    }
    assertRowCount(1);
  }

  @Test
  void framesThatAreDrainedByHandAreCheckedToo() throws Exception {
    leaveFrames("127.0.0.1:1");
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream print = new PrintStream(out, true);
    String[] drain = {"drain", dir.resolve("default").toString(), "--any-target"};
    // The slot's target names another server, of which --any-target says that it does not matter.
    int status = DrainCommand.run(drain, "ws::addr=" + here() + ";", print, print);
    assertEquals(DrainCommand.REFUSED, status, out::toString);
    assertTrue(out.toString().contains("TABLE_MISMATCH"), out::toString);
  }

  /** Rows that would corrupt a table are refused even if the server offers no SQL. */
  @Test
  void withoutSqlRowsAreSentUnlessTheyCouldSpoilATable() throws Exception {
    Database database = new Database();
    try (ScriptServer scripted = new ScriptServer(database.acceptAll());
        Sender sender =
            Senders.builder(scripted.address(), "close_flush_timeout_millis=0;").build()) {
      Senders.writeRow(sender, "t", 0);
      assertTrue(sender.drain(30_000));
      refused(
          ErrorCode.TABLE_MISMATCH,
          () -> sender.table("u").longColumn("TimeStamp", 1).at(1, MICROS),
          "'u'",
          "cannot be checked",
          "'TimeStamp'",
          "Rename");
      assertEquals(1, sender.counters().framesSent());
    }
    database.assertComplete("t", 1);
  }

  @Test
  void rowsThatMeetBlockedSqlStayInTheirSlotUntilSqlIsOff(@TempDir Path slots) throws Exception {
    Database database = new Database();
    String keys = "sf_dir=" + slots + ";sf_min_free_bytes=0;close_flush_timeout_millis=0;";
    try (ScriptServer noSql = new ScriptServer(database.acceptAll())) {
      try (Sender sender = Senders.open(noSql, keys + "sql_path=/exec;")) {
        Senders.publish(sender, "t", 0, 3);
        refused(ErrorCode.CONFIG_MISSING, () -> sender.drain(30_000), "'t'", "sql_path=off");
        assertEquals(0, sender.counters().framesSent());
      }
      try (Sender sender = Senders.open(noSql, keys + "sql_path=off;")) {
        assertTrue(sender.drain(30_000));
      }
    }
    database.assertComplete("t", 3);
  }

  private TableSpec.Builder keyed() {
    return TableSpec.builder(table)
        .designated("ts", QwpType.TIMESTAMP)
        .column("n", QwpType.LONG)
        .dedupKeys(List.of("n"));
  }

  @Test
  void aCreatedTableHasItsKeys() throws Exception {
    try (Sender sender = open()) {
      assertTrue(sender.createTable(keyed()));
      for (int i = 0; i < 2; i++) {
        sender.table(table).longColumn("n", 1).at(1, MICROS);
      }
      assertTrue(sender.drain(30_000));
    }
    assertRowCount(1);
  }

  @Test
  void aTableThatCannotBeCreatedIsNotLeftToTheServer() throws Exception {
    try (ScriptServer noSql = new ScriptServer(new Database().acceptAll());
        Sender sender =
            Senders.builder(noSql.address(), "initial_connect_retry=on;sql_path=/exec;").build()) {
      refused(ErrorCode.TABLE_MISMATCH, () -> sender.createTable(keyed()), "/exec");
    }
    try (Sender sender = Senders.builder(here(), "").admission(AdmissionCheck.ADMIT_ALL).build()) {
      refused(ErrorCode.CONFIG_CONFLICT, () -> sender.createTable(keyed()));
    }
  }
}
