package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.check.CheckReport;
import org.questdbsf.check.ServerCheck;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.RawServer;

/** A message guesses at TLS or sql_path only while the cause is unknown. */
class KnownCauseTest {
  private static final int HANG_UP = 0;

  private volatile int status = HANG_UP;
  private final RawServer server = RawServer.atAnAddressOfItsOwn(this::answer);
  private final SenderConfig config = SenderConfig.parse("ws::addr=" + server.endpoint());
  private final SqlOverHttp sql = new SqlOverHttp(config.connectSettings());

  KnownCauseTest() throws IOException {}

  @AfterEach
  void close() throws Exception {
    server.close();
  }

  private void answer(RawServer.Peer peer) throws IOException {
    peer.readRequest();
    if (status != HANG_UP) {
      String body = status == 200 ? "{\"columns\":[],\"dataset\":[]}" : "no";
      String head = "HTTP/1.1 %s X\r\nConnection: close\r\nContent-Length: %s\r\n\r\n";
      peer.write(head.formatted(status, body.length()) + body);
    }
  }

  private boolean hangUpAdvisesTls() {
    status = HANG_UP;
    return assertThrows(SqlFailure.class, () -> sql.query(server.endpoint(), "SELECT 1"))
        .getMessage()
        .contains("tls=on");
  }

  @Test
  void anAddressThatHasWorkedNeedsNoTls() throws Exception {
    assertTrue(hangUpAdvisesTls());
    status = 200;
    sql.query(server.endpoint(), "SELECT 1");
    assertFalse(hangUpAdvisesTls());
  }

  @ParameterizedTest
  @ValueSource(ints = {401, 403})
  void aRefusedLoginIsNoWrongPath(int refusal) throws Exception {
    status = refusal;
    CheckReport report = new CheckReport();
    new ServerCheck(config, report).servers();
    assertTrue(report.toJson().contains("password"), report::toJson);
    assertFalse(report.toJson().contains("sql_path"), report::toJson);
  }
}
