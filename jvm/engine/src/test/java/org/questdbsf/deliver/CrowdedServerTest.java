package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.sender.Sender;
import org.questdbsf.table.AdmissionCheck;
import org.questdbsf.table.AdmissionDenied;

class CrowdedServerTest {
  @Test
  void aRefusalBesideAWorkingConnectionNamesTheLimit() throws Exception {
    try (ScriptServer server =
            new ScriptServer((session, sequence, message) -> session.ok(sequence));
        Sender working = Senders.builder(server.address(), "initial_connect_retry=on;").build()) {
      server.stopListening();
      SfException e =
          assertThrows(
              SfException.class,
              () -> Senders.builder(server.address(), "initial_connect_retry=off;").build());
      assertNames(e.getMessage(), ConnectionLimit.SETTING);
    }
  }

  @Test
  void afterAnUnansweredCheckTheNextComesBeforeTheUpgrade() throws Exception {
    SqlFailure unanswered;
    try (RawServer mute = new RawServer(peer -> peer.readRequest())) {
      var sql =
          new SqlOverHttp(SenderConfig.parse("ws::addr=" + mute.endpoint()).connectSettings());
      unanswered = assertThrows(SqlFailure.class, () -> sql.query(mute.endpoint(), "SELECT 1"));
    }
    List<Integer> upgradesAtCheck = new CopyOnWriteArrayList<>();
    try (ScriptServer server =
        new ScriptServer((session, sequence, message) -> session.ok(sequence))) {
      AdmissionCheck check =
          endpoint -> {
            upgradesAtCheck.add(server.upgradeNanos.size());
            if (upgradesAtCheck.size() == 1) {
              throw new AdmissionDenied(
                  false, new SfException(ErrorCode.CONNECT_FAILED, "no SQL", unanswered));
            }
          };
      Senders.builder(server.address(), "initial_connect_retry=on;")
          .admission(check)
          .build()
          .close();
      assertEquals(List.of(1, 1), upgradesAtCheck);
      assertEquals(2, server.upgradeNanos.size());
    }
  }
}
