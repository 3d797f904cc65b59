package org.questdbsf.net.ws;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.RawServer.Script;
import org.questdbsf.net.ConnectFailure;

/** A connection with {@code owned_by} opens only if the server confirms that owner. */
class OwnerHeaderTest extends UpgradeFixture {
  private void open(Script script) throws Exception {
    try (RawServer server = new RawServer(script)) {
      SenderConfig config =
          SenderConfig.parse("ws::addr=%s;owned_by=a b;".formatted(server.endpoint()));
      QwpConnection.open(server.endpoint(), config.connectSettings(), events).abort();
    }
  }

  private static Script confirming(String... headers) {
    return peer -> {
      assertEquals("a%20b", peer.upgrade(headers).header("X-QWP-Owned-By"));
      peer.endedByFin();
    };
  }

  private void assertRejected(Script script, String reason) {
    ConnectFailure failure = assertThrows(ConnectFailure.class, () -> open(script));
    assertEquals(ConnectFailure.Kind.MISCONFIGURED, failure.kind());
    assertTrue(
        failure.getMessage().matches(".*" + reason + ".*Set owned_by.*"), failure::getMessage);
  }

  @Test
  void onlyTheSameValueConfirms() throws Exception {
    open(confirming("X-QWP-Owned-By: a%20b"));
    assertRejected(confirming("X-QWP-Owned-By: other"), "not confirmed");
    assertRejected(confirming(), "not confirmed");
  }

  @Test
  void aRejectedOwnerIsNoWrongPassword() {
    String body = "owned_by refused: a b does not exist";
    String head = "HTTP/1.1 403 Forbidden\r\nContent-Length: %s\r\n\r\n".formatted(body.length());
    assertRejected(answering(head + body), "does not exist");
  }
}
