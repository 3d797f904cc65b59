package org.questdbsf.staged;

import static org.questdbsf.fixture.Database.assertTrueEventually;

import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.claim.Heartbeat;

class HeartbeatTest extends WithDays {
  /** A write stops it to rename its table, and needs it again if another has taken the name. */
  @Test
  void itBeatsAgainAfterAStop() throws Exception {
    create("");
    ConnectSettings settings =
        SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";").connectSettings();
    StagingSql db = new StagingSql(new SqlOverHttp(settings), gateway.endpoint(), 60_000);
    String transactions = "SELECT count() FROM wal_transactions('{}')";
    Heartbeat heartbeat = new Heartbeat();
    try {
      heartbeat.start(db, table);
      heartbeat.stop();
      Object before = value(transactions);
      heartbeat.start(db, table);
      assertTrueEventually(() -> !value(transactions).equals(before), "a beat is logged");
    } finally {
      heartbeat.stop();
    }
  }
}
