package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Senders;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.testserver.Release;

/** A sender relies on another process's lookup only while that is fresh and shows no change. */
class DigestsTest extends WithOwnClock {
  private final EngineContext driver = new EngineContext(clock, DiskIo.PRODUCTION);
  private final ConnectSettings settings =
      SenderConfig.parse("ws::addr=127.0.0.1:" + server.port()).connectSettings();
  private final TableCheck check = new TableCheck(new SqlOverHttp(settings, context));

  @AfterEach
  void closeDriver() throws Exception {
    driver.close();
  }

  private Sender open() throws Exception {
    server.script().like(Release.V10_2);
    create(table);
    check.require(spec(table).build());
    Sender sender = builder("close_flush_timeout_millis=0;").admission(check).build();
    deliver(sender, table);
    server.awaitApplied(table);
    return sender;
  }

  private void tell() throws Exception {
    long now = clock.nanoTime();
    check.take(
        TableDigests.lookUp(
            new SqlOverHttp(settings, driver),
            settings.endpoints().get(0),
            Map.of(Names.fold(table), true),
            now,
            now));
  }

  @Test
  void anOldAnswerIsNotReliedOn() throws Exception {
    try (Sender sender = open()) {
      tell();
      server.sql("DROP TABLE " + table);
      clock.skipSeconds(1);
      assertEquals(
          ErrorCode.TABLE_MISSING,
          assertThrows(SfException.class, () -> deliver(sender, table)).code());
    }
    assertFalse(exists(table));
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP TABLE %s", "ALTER TABLE %s ALTER COLUMN n TYPE FLOAT"})
  void aLaterAnswerEndsTheRelianceOnAnEarlierOne(String change) throws Exception {
    try (Sender sender = open()) {
      tell();
      deliver(sender, table);
      server.sql(change.formatted(table));
      tell();
      long fsn = Senders.publish(sender, table, 16_777_217, 16_777_218);
      assertThrows(SfException.class, () -> sender.awaitAcked(fsn));
      assertEquals(2, sender.counters().framesSent());
    }
  }
}
