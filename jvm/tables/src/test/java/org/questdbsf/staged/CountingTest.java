package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.EqualKeys;
import org.questdbsf.staged.rows.KeyCover;
import org.questdbsf.staged.rows.Numbering;
import org.questdbsf.staged.rows.RowChecks;

/** A write accounts for each row that its tasks have sent, before it changes the table. */
class CountingTest extends WithMeters {
  private static final String TTL = "SET TTL 10 DAY";

  private DrivenWrite write;

  /** Opens a write of a kind that can take rows of the third day. */
  private void open(String kind, String keys) throws InterruptedException {
    if (kind.equals("creation")) {
      String config = "ws::addr=" + gateway.endpoint() + ";";
      write =
          DrivenWrite.creating(
              SenderConfig.parse(config).connectSettings(), table, IfNameTaken.FAIL, 60_000);
      write.warnThrough(warnings::add);
      write.prepare();
      write.defineTable(
          ("CREATE TABLE %s (ts TIMESTAMP, k SYMBOL, v LONG) TIMESTAMP(ts) PARTITION BY DAY"
                  + " TTL 10 DAYS WAL %s")
              .formatted(write.stagingName(), keys));
    } else {
      create(keys);
      sql("ALTER TABLE {} " + TTL);
      write =
          prepared(
              switch (kind) {
                case "swap" -> new Replaced.All();
                case "range" -> new Replaced.Times(THIRD);
                case "rewrite" -> new Replaced.Times(LOCAL_DAY);
                case "dynamic" -> new Replaced.Touched(ZoneOffset.UTC, Replaced.Column.NAMED);
                default -> new Replaced.None();
              });
    }
    write.chooseNumbering(List.of("k", "v"), false);
    write.open();
  }

  /** Stages a row of meter 'b', whose value is its number. */
  private void stage(String time, int... numbers) {
    for (int number : numbers) {
      server.sql(
          "INSERT INTO %s (ts, k, v, _staged_row) VALUES ('%s', 'b', %3$s, %3$s)"
              .formatted(write.stagingName(), time, number));
    }
  }

  private void commit(long sent, long dropped) throws InterruptedException {
    try {
      write.commit(new Committed(List.of(0L), sent, 0, dropped, false));
    } finally {
      write.close();
    }
  }

  private void loseStagedRows(String table) {
    server.sql("TRUNCATE TABLE " + table);
    server.awaitApplied(table);
  }

  @ParameterizedTest
  @ValueSource(strings = {"swap", "range", "dynamic", "atomic", "creation"})
  void noDuplicateExpiredOrDroppedRowExplainsALostOne(String kind) throws Exception {
    open(kind, KEYS);
    stage("2025-01-01", 0);
    stage("2026-01-12", 1, 2);
    assertRefused("sent 4 rows, but the staging table has 3", () -> commit(5, 1));
    assertFalse(wasSent(INSERT) || wasSent(DROP) || wasSent("RENAME"));
  }

  /** The numbers 1, 255 and 256 have another order as bytes, and are staged out of order. */
  @ParameterizedTest
  @ValueSource(strings = {"swap", "range", "rewrite", "dynamic", "atomic", "creation"})
  void theLastDuplicateWinsAndExpiredRowsAreReported(String kind) throws Exception {
    open(kind, KEYS);
    stage("2025-01-01", 0, 2);
    stage("2026-01-12", 255, 256, 1);
    commit(6, 1);
    assertEquals(256L, value("SELECT sum(v) FROM {} WHERE k = 'b'"));
    assertEquals(10L, value("SELECT ttlValue FROM tables() WHERE table_name = '{}'"));
    assertWarned(WarningCode.ROWS_EXPIRED, "2 new rows", "'{}'");
    assertEquals(1, warnings.size(), warnings::toString);
  }

  @ParameterizedTest
  @CsvSource({
    "swap,    0, 0, 0, true,  all messages of its input are blank",
    "range,   0, 0, 0, true,  all messages of its input are blank",
    "rewrite, 0, 0, 0, true,  all messages of its input are blank",
    "swap,    0, 2, 0, false, no row of its input is valid",
    "range,   2, 0, 0, false, no row of its input is valid",
    "rewrite, 0, 0, 2, false, older than the table's TTL",
    "dynamic, 1, 1, 1, true,",
    "atomic,  1, 1, 1, true,"
  })
  void inputWithoutAValidRowRemovesNoRow(
      String kind, long dropped, long invalid, long expired, boolean wasBlank, String reason)
      throws Throwable {
    open(kind, KEYS);
    var skipped = new Committed.Skipped(invalid, expired, wasBlank);
    Executable commit =
        () -> write.commit(new Committed(List.of(0L), dropped, 0, dropped, false, skipped));
    if (reason != null) {
      assertRefused(reason, commit);
    } else {
      commit.execute();
    }
    write.close();
    assertSum(120);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void anEmptyInputOrOneValidRowReplacesTheRows(int valid) throws Exception {
    open("range", KEYS);
    if (valid > 0) {
      stage("2026-01-12", valid);
    }
    var skipped = new Committed.Skipped(/* invalid= */ 5L * valid, 0, false);
    write.commit(new Committed(List.of(0L), valid, 0, 0, false, skipped));
    write.close();
    assertSum(96 + valid);
  }

  @ParameterizedTest
  @ValueSource(strings = {"swap", "range", "rewrite", "dynamic", "atomic", "creation"})
  void differentRowsWithEqualKeysChangeNothing(String kind) throws Exception {
    open(kind, KEYS);
    write.reject(new EqualKeys(/* version= */ null, /* keepsIdentical= */ false));
    stage("2026-01-12T12:00", 1, 2);
    SfException e = assertThrows(SfException.class, () -> commit(2, 0));
    assertEquals(ErrorCode.ROWS_MERGED, e.code());
    assertTrue(e.detail().contains("2 new rows at 2026-01-12T12:00:00Z"), e::detail);
    if (!kind.equals("creation")) {
      assertSum(120);
    }
  }

  /** Each staged row is a version and a value, in the order in which a task sends them. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1:5 1:5         |         | false | 5
          1:5 1:5         |         | true  |
          1:5 1:null      |         | false |
          1:5 2:5         |         | false |
          1:5 2:6         | version | false | 6
          1:4 1:5 2:6 2:6 | version | false | 6
          1:4 2:5 2:6     | version | false |
          """)
  void onlyRowsThatNothingOrdersAreRejected(
      String rows, String version, boolean keepsIdentical, Long stored) throws Exception {
    create(KEYS);
    sql("ALTER TABLE {} ADD COLUMN version LONG");
    write = prepared(new Replaced.Times(THIRD));
    write.chooseNumbering(List.of("k", "v", "version"), false);
    write.open();
    write.reject(new EqualKeys(version, keepsIdentical));
    String[] sent = rows.split(" ", -1);
    for (int i = 0; i < sent.length; i++) {
      server.sql(
          "INSERT INTO %s (ts, k, version, v, _staged_row) VALUES ('2026-01-12', 'b', %s, %s)"
              .formatted(write.stagingName(), sent[i].replace(':', ','), i));
    }
    if (stored == null) {
      assertRefused("allow=ROWS_MERGED", () -> commit(sent.length, 0));
    } else {
      commit(sent.length, 0);
    }
    assertSum(stored == null ? 120 : 96 + stored);
  }

  @Test
  void aSwapOfUniqueKeysCopiesNoRow() throws Exception {
    open("swap", KEYS);
    stage("2025-01-01", 1);
    stage("2026-01-12", 2);
    commit(2, 0);
    assertSum(2);
    assertEquals(10L, value("SELECT ttlValue FROM tables() WHERE table_name = '{}'"));
    assertFalse(wasSent(INSERT));
  }

  @ParameterizedTest
  @CsvSource({"swap, DROP COLUMN", "swap, SET TTL 10", "range, _ready", "atomic, _ready"})
  void rowsThatAreLostAfterTheFirstCountReplaceNothing(String kind, String words) throws Exception {
    open(kind, "");
    stage("2026-01-12", 1, 2);
    onceBefore(words, () -> loseStagedRows(write.stagingName()));
    assertRefused(RowChecks.LOST, () -> commit(2, 0));
    assertSum(120);
  }

  @Test
  void aCopyThatLosesItsRowsReplacesNothing() throws Exception {
    open("swap", KEYS);
    stage("2026-01-12", 1, 2);
    onceBefore(TTL, () -> loseStagedRows(write.stagingName() + "_copy"));
    assertRefused(RowChecks.LOST, () -> commit(2, 0));
    assertSum(120);
  }

  @Test
  void manySurvivorsAreCopiedAndCountedInPieces() throws Exception {
    create(KEYS);
    sql(
        "INSERT INTO {} (ts, k, v) SELECT timestamp_sequence('2026-01-12', 1000), 'b', 1 FROM"
            + " long_sequence(%s)".formatted(KeyCover.SLICE_ROWS + 1));
    delete(meter("a", THIRD));
    assertSum(96 + KeyCover.SLICE_ROWS + 1);
    assertEquals(2, gateway.statements.stream().filter(sql -> sql.contains("row_number")).count());
  }

  /** The table has a column with the hidden one's name, so the rows cannot be numbered. */
  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void withoutNumbersOnlyTheServersCountOfDuplicatesExplainsFewerRows(int sent) throws Exception {
    create(KEYS);
    sql("ALTER TABLE {} ADD COLUMN _staged_row LONG");
    write = prepared(new Replaced.Times(THIRD));
    assertEquals(Numbering.NONE, write.chooseNumbering(List.of("k", "v"), false));
    write.open();
    stage("2026-01-12", 9, 8, 7);
    String merged = "SELECT wal_dedup_row_count_since_start FROM tables() WHERE table_name = '%s'";
    assertTrueEventually( // the write waits only briefly for this count
        () -> server.query(merged.formatted(write.stagingName())).get(0)[0].equals(2L), "merged");
    if (sent == 3) {
      commit(sent, 0);
    } else {
      assertRefused("sent 4 rows, but the staging table has 1", () -> commit(sent, 0));
    }
    assertSum(sent == 3 ? 103 : 120);
  }
}
