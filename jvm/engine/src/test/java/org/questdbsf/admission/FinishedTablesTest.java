package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.questdbsf.admission.ConnectionTables.Schedule;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.Senders;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.sender.Sender;
import org.questdbsf.testserver.Release;

/** What happens to one table never halts, recreates or resends another. */
class FinishedTablesTest extends WithOwnClock {
  private String target() throws IOException {
    return Files.readString(dir.resolve("own/.target"));
  }

  /** Writes to {@link #table} while time passes, until a condition holds. */
  private void goOnUntil(Sender sender, Callable<Boolean> done) throws Exception {
    for (int round = 0; !done.call(); round++) {
      assertTrue(round < 200, "not reached");
      clock.skipSeconds(3);
      deliver(sender, table);
    }
  }

  @ParameterizedTest
  @EnumSource(Release.class)
  void aFinishedTableIsNotMissed(Release like) throws Exception {
    server.script().like(like);
    try (Sender sender = builder("").build()) {
      sender.createTable(spec(other));
      deliver(sender, other);
      deliver(sender, table);
      server.sql("DROP TABLE " + other);
      for (int i = 0; i < 3; i++) {
        clock.skipSeconds(1);
        deliver(sender, table);
      }
      assertFalse(exists(other));
      assertEquals(0, sender.counters().reconnectAttempts());
    }
    assertOnce(table, 4);
  }

  @Test
  void theSlotForgetsAnIdleTableButKeepsADeclaredOne() throws Exception {
    String declared = table + "_declared";
    try (Sender sender = builder(slot()).build()) {
      sender.createTable(spec(declared).dedupKeys(List.of(Database.NUMBER)));
      deliver(sender, declared);
      deliver(sender, other);
      assertTrue(target().contains(other));
      goOnUntil(sender, () -> !target().contains(other));
      assertTrue(target().contains(declared));

      server.sql("DROP TABLE " + declared);
      deliver(sender, declared);
      deliver(sender, other);
      assertTrue(target().contains(other));
    }
    assertOnce(other, 2);
    assertOnce(declared, 1);
    String keys = "SELECT 1 FROM table_columns('" + declared + "') WHERE upsertKey";
    assertEquals(2, server.query(keys).size());
  }

  @Test
  void aSlotThatNamesADroppedTableWithoutFramesDrains() throws Exception {
    create(table);
    TableSpec gone = spec(other).build();
    TableSpec live = spec(table).build();
    String down = slot() + "initial_connect_retry=async;close_flush_timeout_millis=0;";
    try (Sender sender =
        Senders.builder("127.0.0.1:1", down).admission(AdmissionCheck.ADMIT_ALL).build()) {
      sender.requireTables(List.of(gone, live));
      publish(sender, table);
    }
    try (Sender sender = builder(slot()).build()) {
      sender.awaitAcked(0);
    }
    assertOnce(table, 1);
  }

  @Test
  void theFramesBeforeAMissingTableAreDelivered() throws Exception {
    create(table);
    String down = slot() + "initial_connect_retry=async;close_flush_timeout_millis=0;";
    try (Sender sender =
        Senders.builder("127.0.0.1:1", down).admission(AdmissionCheck.ADMIT_ALL).build()) {
      sender.requireTables(List.of(spec(other).build(), spec(table).build()));
      publish(sender, table);
      publish(sender, other);
    }
    try (Sender sender = builder(slot()).build()) {
      SfException e = assertThrows(SfException.class, () -> sender.awaitAcked(1));
      assertEquals(ErrorCode.TABLE_MISSING, e.code());
      assertEquals(0, sender.ackedFsn());
    }
    assertOnce(table, 1);
  }

  /** QuestDB 10.0 acknowledges the frame after a drop and discards it. */
  @ParameterizedTest
  @CsvSource({"V10_0,false", "V10_0,true", "V10_1,false", "V10_2,false"})
  void onlyTheFramesOfADroppedTableAreSentAgain(Release like, boolean stored) throws Exception {
    server.script().like(like);
    var settings = SenderConfig.parse("ws::addr=127.0.0.1:" + server.port()).connectSettings();
    Schedule blind = new Schedule(Long.MAX_VALUE, Long.MAX_VALUE, 0);
    TableCheck check =
        new TableCheck(new SqlOverHttp(settings, context), new SuspendedTables(), blind);
    for (String name : List.of(table, other)) {
      check.require(spec(name).onMissing(OnMissingTable.CREATE).build());
    }
    try (Sender sender = builder(stored ? slot() : "").admission(check).build()) {
      for (String name : List.of(table, other, table, other)) {
        deliver(sender, name);
      }
      server.sql("DROP TABLE " + other);
      server.script().holdAcks(true);
      for (String name : List.of(table, other, table, table)) {
        publish(sender, name);
      }
      server.awaitRows(table, 5);
      server.script().holdAcks(false);
      deliver(sender, table);
    }
    assertOnce(table, 6);
    assertOnce(other, 1);
  }

  /** The server holds a writer for each table of a connection, and refuses more than its limit. */
  @Test
  void aConnectionThatHasWrittenToManyForgottenTablesIsRenewed() throws Exception {
    server.script().maxTables(110);
    try (Sender sender = builder("").build()) {
      for (int day = 0; day < 120; day++) {
        clock.skipSeconds(4);
        deliver(sender, table + "_" + day);
        server.sql("DROP TABLE " + table + "_" + day);
        clock.skipSeconds(day % 4 == 0 ? 130 : 0); // its rows were never seen
      }
      assertEquals(0, sender.counters().serverErrors());
      assertEquals(0, sender.counters().framesReplayed());
    }
  }
}
