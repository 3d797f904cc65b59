package org.questdbsf.net.ws;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.CauseKind;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;

/** Tests a forward proxy that opens no tunnel. */
class ForwardProxyTest extends UpgradeFixture {
  @ParameterizedTest
  @CsvSource({"401,proxy_password", "403,allows CONNECT", "407,proxy_password"})
  void itsRejectionIsNotBlamedOnTheCredentialsForQuestDb(int status, String advice)
      throws Exception {
    String response = "HTTP/1.1 " + status + " No\r\nContent-Length: 0\r\n\r\n";
    try (RawServer proxy = new RawServer(answering(response))) {
      ConnectSettings settings =
          SenderConfig.parse("ws::addr=127.0.0.1:1;proxy=http://" + proxy.endpoint() + ";")
              .connectSettings();
      ConnectFailure failure =
          assertThrows(
              ConnectFailure.class,
              () -> QwpConnection.open(settings.endpoints().get(0), settings, events));
      assertTrue(failure.getMessage().contains(advice), failure.getMessage());
      assertEquals(CauseKind.OTHER, failure.causeKind());
    }
  }
}
