package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.SfException;
import org.questdbsf.sender.Sender;
import org.questdbsf.status.SenderState;

/** The server has logged more than it has applied. A suspension stands in for a backlog. */
class LaggingLogTest extends WithOwnClock {
  private static final long ODD = 16_777_217;

  private void suspend() {
    server.awaitApplied(table);
    server.sql("ALTER TABLE " + table + " SUSPEND WAL");
  }

  private void resume() {
    server.sql("ALTER TABLE " + table + " RESUME WAL");
  }

  @ParameterizedTest
  @CsvSource({
    "ALTER COLUMN n TYPE FLOAT, n, false",
    "ALTER COLUMN n TYPE FLOAT, n, true",
    "ADD COLUMN m FLOAT, m, true"
  })
  void framesWaitForAChangeOfColumns(String change, String column, boolean running)
      throws Exception {
    create(table);
    try (Sender sender = builder("close_flush_timeout_millis=0;").build()) {
      if (running) {
        deliver(sender, table);
      }
      suspend();
      server.sql("ALTER TABLE " + table + " " + change);
      clock.skipSeconds(1);
      sender.table(table).longColumn(column, ODD).at(1, ChronoUnit.MICROS);
      long fsn = sender.flush();
      assertTrueEventually(() -> sender.state().kind() == SenderState.Kind.UNANSWERED, "shown");
      assertTrue(sender.state().cause().contains("RESUME WAL"), sender.state().cause());
      resume();
      SfException e = assertThrows(SfException.class, () -> sender.awaitAcked(fsn));
      assertTrue(e.getMessage().contains("" + ODD), e.getMessage());
    }
    assertRowCount(running ? 1 : 0);
  }

  @Test
  void rowsInTheLogHoldNothingUpAndAreCountedUntilTheyAreVisible() throws Exception {
    create(table);
    server.sql("ALTER TABLE " + table + " ADD COLUMN earlier INT");
    suspend();
    try (Sender sender = builder("").build()) {
      for (int i = 0; i < 3; i++) {
        clock.skipSeconds(1);
        deliver(sender, table);
      }
      assertTrueEventually(() -> sender.invisibleRows() == 3, "counted");
      resume();
      assertTrueEventually(() -> sender.invisibleRows() == 0, "seen without further rows");
    }
    assertOnce(table, 3);
  }
}
