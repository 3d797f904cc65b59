package org.questdbsf.sender;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;

/** Closing a sender whose server acknowledges only what the test tells it to. */
class AbandonedRowsTest {
  private final Recorder silent = new Recorder((session, sequence, n, message) -> {});

  private static void assertLoses(Sender sender, ErrorCode code, int rows) {
    SfException thrown = assertThrows(SfException.class, sender::close);
    assertEquals(code, thrown.code());
    assertTrue(thrown.getMessage().contains(" " + rows + " rows "), thrown.getMessage());
    sender.close();
  }

  @Test
  void countsTheRowsThatAreNotAcknowledged() throws Exception {
    try (ScriptServer server = new ScriptServer(silent)) {
      Sender sender = Senders.open(server, "close_flush_timeout_millis=1;auto_flush=off;");
      Senders.publish(sender, "t", 0, 100);
      assertTrueEventually(() -> !silent.all().isEmpty(), "sent");
      server.run(() -> server.open.forEach(s -> s.ok(0)));
      sender.awaitAcked(0);
      Senders.publish(sender, "t", 100, 120);
      Senders.writeRow(sender, "u", 0);
      assertLoses(sender, ErrorCode.ROWS_ABANDONED, 21);
      assertTrueEventually(server.open::isEmpty, "the connection is released");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTerminalErrorKeepsItsCodeUntilItIsSeen(boolean seen) throws Exception {
    try (ScriptServer server = new ScriptServer(silent)) {
      Sender sender = Senders.open(server, "auto_flush=off;");
      Senders.publish(sender, "t", 0, 5);
      Senders.writeRow(sender, "t", 5);
      assertTrueEventually(() -> !silent.all().isEmpty(), "sent");
      server.run(() -> server.open.forEach(s -> s.nack(0x05, 0, "end")));
      assertTrueEventually(() -> sender.terminalError().isPresent(), "stopped");
      if (seen) {
        assertThrows(SfException.class, sender::checkError);
      }
      assertLoses(sender, seen ? ErrorCode.ROWS_ABANDONED : ErrorCode.SERVER_REJECTED, 6);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "-1", "1;sf_min_free_bytes=0;sf_dir=DIR"})
  void isSilentIfToldNotToWaitOrIfTheRowsAreOnDisk(String keys, @TempDir Path dir)
      throws Exception {
    try (ScriptServer server = new ScriptServer(silent)) {
      String all = "close_flush_timeout_millis=" + keys.replace("DIR", dir.toString()) + ";";
      Sender sender = Senders.open(server, all);
      Senders.publish(sender, "t", 0, 5);
      sender.close();
      assertEquals(-1, sender.ackedFsn());
    }
  }
}
