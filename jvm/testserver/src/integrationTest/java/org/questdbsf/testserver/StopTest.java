package org.questdbsf.testserver;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** QuestDB's shutdown throws if a session has not given a table's writer back. */
@Timeout(300)
class StopTest {
  @Test
  void aSessionThatIsBusyAtTheStopGivesItsWritersBack() throws IOException {
    // The session is still creating these tables when the event loops end, and then it replies.
    byte[] slow = Messages.row(IntStream.range(0, 50).mapToObj(n -> "t" + n).toList(), 1);
    try (TestServer server = TestServer.start();
        RawClient client = RawClient.open(server.port())) {
      client.message(slow);
      while (server.query("SELECT table_name FROM tables()").isEmpty()) {
        Thread.onSpinWait();
      }
      assertDoesNotThrow(server::close);
    }
  }
}
