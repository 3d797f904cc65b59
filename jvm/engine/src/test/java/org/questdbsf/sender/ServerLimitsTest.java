package org.questdbsf.sender;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.Logs;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.ScriptServer.Session;
import org.questdbsf.fixture.ScriptServer.Upgrade;
import org.questdbsf.fixture.Senders;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.decode.QwpMessage;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/** Frames stay small enough for every server to accept them and name their tables in the ack. */
class ServerLimitsTest {
  @Test
  void aMillionIsClampedWithOneWarning() throws Exception {
    String key = "frame_rows";
    int most = 999_999;
    ToIntFunction<Integer> inEffect =
        value -> SenderConfig.parse("ws::addr=h;" + key + "=" + value + ";").frameRows();
    assertEquals(most - 1, inEffect.applyAsInt(most - 1));
    assertEquals(most, inEffect.applyAsInt(1_000_000));
    SfException e = assertThrows(SfException.class, () -> inEffect.applyAsInt(1_000_001));
    assertEquals(ErrorCode.CONFIG_INVALID_VALUE, e.code());

    try (EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);
        ScriptServer server = new ScriptServer(new Database().acceptAll())) {
      String log =
          Logs.of(() -> {
            for (int value : new int[] {most, 1_000_000, 1_000_000}) {
              Senders.builder(server.address(), key + "=" + value + ";")
                  .context(context)
                  .build()
                  .close();
            }
          });
      List<String> warnings = log.lines().filter(line -> line.contains(key + "=")).toList();
      assertEquals(1, warnings.size(), log);
      assertTrue(
          warnings.get(0).matches(".*\\[OPTION_CAPPED] .*=1000000\\D+" + most + "\\D*"), log);
    }
  }

  /** A server's acknowledgement of a frame with a million rows of a table does not name it. */
  @Test
  void aMillionRowsAreTwoFrames() throws Exception {
    List<Integer> rows = new CopyOnWriteArrayList<>();
    ScriptServer.Script script =
        new ScriptServer.Script() {
          @Override
          public Upgrade upgrade(int connection) {
            return Upgrade.accept("X-QWP-Max-Batch-Size", "2000000");
          }

          @Override
          public void message(Session session, long sequence, QwpMessage message) {
            rows.add(message.tables().get(0).rows());
            session.ok(sequence);
          }
        };
    try (ScriptServer server = new ScriptServer(script);
        Sender sender =
            Senders.open(server, "frame_rows=1000000;frame_bytes=1m;sf_max_segment_bytes=2m;")) {
      Senders.publish(sender, "first", 0, 1);
      assertTrue(sender.drain(30_000), "the server has said how large a frame may be");
      TableBlock block = sender.newBlock("t");
      ColumnBuffer column = block.column("b", QwpType.BOOLEAN);
      for (int i = 0; i < 1_000_000; i++) {
        column.putBoolean(true);
        block.endRow();
      }
      sender.publish(block);
      assertTrue(sender.drain(30_000));
    }
    assertEquals(List.of(1, 999_999, 1), rows);
  }

  @Test
  void aDictionaryTakesNoMoreThanServersDo() {
    SymbolDictionary dictionary = new SymbolDictionary();
    for (int i = 0; i < 2_000_000; i++) {
      dictionary.idOf("s" + i);
    }
    SfException e = assertThrows(SfException.class, () -> dictionary.idOf("one more"));
    assertEquals(ErrorCode.SYMBOLS_EXHAUSTED, e.code());
    assertTrue(e.getMessage().contains("2000000 symbols"), e.getMessage());
    assertEquals(7, dictionary.idOf("s7"));
  }
}
