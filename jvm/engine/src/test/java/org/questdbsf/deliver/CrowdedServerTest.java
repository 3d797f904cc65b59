package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.fixture.Texts.assertNames;

import org.junit.jupiter.api.Test;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.sender.Sender;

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
}
