package org.questdbsf.net.ws;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.RawServer.PATIENCE_MILLIS;

import java.util.List;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.RawServer.Script;
import org.questdbsf.fixture.RecordedEvents;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.TlsSettings;

/** Makes connection attempts against a scripted server. */
abstract class UpgradeFixture {
  final RecordedEvents events = new RecordedEvents();

  static ConnectSettings settings(
      Endpoint e, Credentials credentials, int authMillis, boolean durable) {
    return new ConnectSettings(
        List.of(e),
        false,
        TlsSettings.SYSTEM,
        credentials,
        PATIENCE_MILLIS,
        authMillis,
        durable,
        "t/1");
  }

  ConnectFailure failureOf(Script script, boolean durable) throws Exception {
    try (RawServer server = new RawServer(script)) {
      Endpoint e = server.endpoint();
      ConnectFailure failure =
          assertThrows(
              ConnectFailure.class,
              () ->
                  QwpConnection.open(
                      e, settings(e, Credentials.NONE, PATIENCE_MILLIS, durable), events));
      assertEquals(e, failure.endpoint());
      assertTrue(failure.getMessage().contains(e.toString()), failure.getMessage());
      assertEquals(List.of(), events.order, "no event of a connection that never was");
      return failure;
    }
  }

  static Script answering(String text) {
    return peer -> {
      peer.readRequest();
      peer.write(text);
      peer.endedByFin(); // stays until the client goes
    };
  }
}
