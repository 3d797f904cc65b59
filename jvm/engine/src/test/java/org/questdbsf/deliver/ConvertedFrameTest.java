package org.questdbsf.deliver;

import static java.time.temporal.ChronoUnit.MICROS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.sender.Sender;

/** Frames that were stored before their table was known, or before it changed. */
class ConvertedFrameTest extends WithTestServer {
  private static final String DESIGNATED = ", ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL";
  private static final String NOWHERE = "127.0.0.1:1";

  @TempDir Path dir;

  private static String here() {
    return "127.0.0.1:" + server.port();
  }

  private Sender onDisk(String address, String keys) throws InterruptedException {
    return Senders.builder(
            address, "close_flush_timeout_millis=0;sf_min_free_bytes=0;sf_dir=" + dir + ";" + keys)
        .build();
  }

  private List<String> column(String select) {
    return queryApplied("SELECT " + select + " FROM " + table).stream()
        .map(row -> String.valueOf(row[0]))
        .toList();
  }

  private List<Path> letters() throws IOException {
    try (Stream<Path> files = Files.list(dir.resolve(".rejected"))) {
      return files.filter(file -> file.toString().endsWith(".qwp")).sorted().toList();
    }
  }

  private void store(long... numbers) throws InterruptedException {
    try (Sender sender = onDisk(NOWHERE, "")) {
      for (long n : numbers) {
        sender
            .table(table)
            .symbol("s", "s" + n)
            .longColumn("n", n)
            .stringColumn("id", new UUID(0, n).toString())
            .at(1, MICROS);
      }
    }
  }

  @Test
  void rowsThatFitArriveAndTheOthersAreKeptAsTheyWere() throws Exception {
    store(1, 1L << 40, 3);
    server.sql("CREATE TABLE " + table + " (s SYMBOL, n INT, id UUID" + DESIGNATED);
    try (Sender sender = onDisk(here(), "")) {
      assertTrue(sender.drain(30_000));
      assertEquals(1, sender.counters().rowsDropped());
    }
    assertEquals(
        List.of("s1 1 " + new UUID(0, 1), "s3 3 " + new UUID(0, 3)),
        column("concat(s, ' ', n, ' ', id)"));
    byte[] letter = Files.readAllBytes(letters().get(0));
    StoredFrame kept = StoredFrame.of(letter, 0, letter.length, id -> null).orElseThrow();
    assertEquals(1, kept.rows());
    assertEquals(
        "s" + (1L << 40),
        new String(kept.symbol((int) kept.columns().get(0).integer(0)), StandardCharsets.UTF_8));
    assertEquals(1L << 40, kept.columns().get(1).integer(0));
  }

  @Test
  void aHaltSendsTheEarlierFramesAndKeepsTheRest() throws Exception {
    store(1);
    store(2, 1L << 40);
    server.sql("CREATE TABLE " + table + " (s SYMBOL, n INT, id UUID" + DESIGNATED);
    try (Sender sender = onDisk(here(), "on_schema_error=halt;")) {
      SfException e = assertThrows(SfException.class, () -> sender.drain(30_000));
      assertEquals(ErrorCode.TABLE_MISMATCH, e.code());
      assertTrue(e.getMessage().contains("row 2, column 'n': value 1099511627776"), e.getMessage());
    }
    assertEquals(List.of("1"), column("n"));
    server.sql("ALTER TABLE " + table + " ALTER COLUMN n TYPE LONG");
    server.awaitApplied(table);
    try (Sender sender = onDisk(here(), "on_schema_error=halt;")) {
      assertTrue(sender.drain(30_000));
    }
    assertEquals(List.of("1", "2", "1099511627776"), column("n"));
  }

  @Test
  void aFrameThatOutgrowsTheCapArrivesOnceInParts() throws Exception {
    try (Sender sender = onDisk(NOWHERE, "auto_flush=off;")) {
      for (int n = 0; n < 3000; n++) {
        sender.table(table).symbol("s", "a").symbol("h", "0x" + n % 10).at(n, MICROS);
        if (n % 1000 == 999) {
          sender.flush();
        }
      }
    }
    server.sql("CREATE TABLE " + table + " (s SYMBOL, h LONG256" + DESIGNATED);
    server.script().maxBatchBytes(16 * 1024);
    try (Sender sender = onDisk(here(), "")) {
      assertTrue(sender.drain(30_000));
      assertEquals(3, sender.counters().framesAcked());
      assertEquals(0, sender.counters().acksRejected());
    }
    assertRowCount(3000);
    assertEquals(
        List.of("300"),
        queryApplied("SELECT count() FROM " + table + " WHERE s = 'a' AND h = '0x07'").stream()
            .map(row -> row[0].toString())
            .toList());
  }

  /**
   * In memory a frame defines only its new symbols, so later frames need those of a dropped one.
   */
  @Test
  void theSymbolsOfADroppedFrameStayDefined() throws Exception {
    server.sql("CREATE TABLE " + table + " (s SYMBOL, n LONG" + DESIGNATED);
    try (Sender sender = Senders.builder(here(), "on_schema_error=drop;").build()) {
      for (String n : List.of("wrong", "7")) {
        sender.table(table).symbol("s", "first").stringColumn("n", n).at(1, MICROS);
        assertTrue(sender.drain(30_000));
      }
      assertEquals(1, sender.counters().rowsDropped());
    }
    assertEquals(List.of("first7"), column("concat(s, n)"));
  }

  @Test
  void storedRowsThatLackAKeyAreNotMerged() throws Exception {
    try (Sender sender = onDisk(NOWHERE, "auto_flush=off;")) {
      sender.table(table).symbol("dev", "a").longColumn("n", 1).at(1, MICROS);
      sender.table(table).longColumn("n", 2).at(1, MICROS);
      sender.table(table).longColumn("n", 3).at(1, MICROS);
      sender.table(table).symbol("dev", "b").longColumn("n", 4).atNow();
    }
    server.sql(
        "CREATE TABLE "
            + table
            + " (dev SYMBOL, n LONG"
            + DESIGNATED
            + " DEDUP UPSERT KEYS(ts, dev)");
    try (Sender sender = onDisk(here(), "")) {
      assertTrue(sender.drain(30_000));
      assertEquals(3, sender.counters().rowsDropped());
    }
    assertEquals(List.of("1"), column("n"));
  }

  @Test
  void aChangedColumnIsFollowed() throws Exception {
    server.sql("CREATE TABLE " + table + " (n LONG" + DESIGNATED);
    try (Sender sender = onDisk(here(), "on_schema_error=drop;")) {
      sender.table(table).longColumn("n", 1).at(1, MICROS);
      assertTrue(sender.drain(30_000));
      server.sql("ALTER TABLE " + table + " ALTER COLUMN n TYPE DOUBLE");
      server.awaitApplied(table);
      // A lookup is reused for a moment, so write until one is due.
      while (sender.counters().rowsDropped() == 0) {
        sender.table(table).longColumn("n", (1L << 60) + 1).at(2, MICROS);
        assertTrue(sender.drain(30_000));
      }
      int before = column("n").size();
      sender.table(table).longColumn("n", (1L << 60) + 1).at(3, MICROS);
      sender.table(table).longColumn("n", 5).at(4, MICROS);
      assertTrue(sender.drain(30_000));
      assertEquals(List.of("5.0"), column("n").subList(before, column("n").size()));
    }
  }
}
