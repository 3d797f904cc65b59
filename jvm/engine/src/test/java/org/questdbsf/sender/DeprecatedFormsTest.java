package org.questdbsf.sender;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.ScriptServer.Session;
import org.questdbsf.fixture.ScriptServer.Upgrade;
import org.questdbsf.fixture.Senders;
import org.questdbsf.qwp.decode.QwpMessage;
import org.questdbsf.reject.Category;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.target.SlotTarget;

/** The methods and types that only programs of an earlier release use. */
@SuppressWarnings("deprecation")
class DeprecatedFormsTest {
  private static final String NO_SERVER = "127.0.0.1:1";

  /** Takes frames of 20,000 bytes, and cannot parse any. */
  private static final class Refusing implements ScriptServer.Script {
    @Override
    public Upgrade upgrade(int connection) {
      return Upgrade.accept("X-QWP-Max-Batch-Size", "20000");
    }

    @Override
    public void message(Session session, long sequence, QwpMessage message) {
      session.nack(0x05, sequence, "unreadable");
    }
  }

  @Test
  void theLargestFrameIsKnownOnceAServerHasNamedItsCap() throws Exception {
    try (Sender sender = Senders.builder(NO_SERVER, "").build()) {
      assertEquals(Integer.MAX_VALUE, sender.maxFrameBytes());
    }
    try (ScriptServer server = new ScriptServer(new Refusing());
        Sender sender = Senders.open(server, "initial_connect_retry=on;")) {
      assertEquals(18_000, sender.maxFrameBytes());
    }
  }

  @Test
  void notedTablesAreInTheSlot(@TempDir Path directory) throws Exception {
    List<TableSpec> tables = List.of(TableSpec.builder("a").build());
    try (Sender sender = Senders.builder(NO_SERVER, "sf_dir=" + directory + ";").build()) {
      sender.noteTables(tables);
      var target = SlotDirectory.inspect(directory, "default", DiskIo.PRODUCTION).target();
      assertEquals(tables, SlotTarget.fromMap("default", target).tables());
    }
  }

  @Test
  void anArrayOfLongsIsRefusedAndTheRowGoesOn() throws Exception {
    Database database = new Database();
    try (ScriptServer server = new ScriptServer(database.acceptAll());
        Sender sender = Senders.open(server, "")) {
      Row row = sender.table("t").longColumn(Database.NUMBER, 7);
      SfException e =
          assertThrows(SfException.class, () -> row.longArrayColumn("a", new long[] {1}, 1));
      assertEquals(ErrorCode.TYPE_UNSUPPORTED, e.code());
      row.at(Instant.EPOCH);
      sender.awaitAcked(sender.flush());
    }
    assertEquals(List.of(7L), database.all("t"));
  }

  @Test
  void theOldSettingsAndHandlerBuildASenderThatReportsItsError() throws Exception {
    CompletableFuture<Category> reported = new CompletableFuture<>();
    SenderErrorHandler handler = error -> reported.complete(error.category());
    try (ScriptServer server = new ScriptServer(new Refusing())) {
      String text = "ws::addr=" + server.address() + ";on_server_error=halt;";
      SenderConfig config = SenderConfig.parse(text);
      assertEquals(org.questdbsf.config.SenderConfig.parse(text), config);
      try (Sender sender = Sender.builder(config).name("old").errorHandler(handler).build()) {
        assertEquals("old", sender.name());
        Senders.publish(sender, "t", 0, 1);
        assertEquals(Category.PARSE_ERROR, reported.get());
        assertTrue(sender.terminalError().isPresent());
        SfException e = assertThrows(SfException.class, sender::settle);
        assertEquals(ErrorCode.SERVER_REJECTED, e.code());
        Senders.assertCloseAbandons(sender);
      }
    }
  }
}
