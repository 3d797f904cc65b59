package org.questdbsf.spark.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.command.DrainCommand;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.spark.Relay;
import org.questdbsf.spark.ShownRows;
import org.questdbsf.spark.write.task.OneTask;

/** A message's time that is stored in an outage keeps its digits until its column is known. */
class StoredTimesTest extends WithTestServer {
  @TempDir Path dir;

  @ParameterizedTest
  @CsvSource({
    "TIMESTAMP_NS, exact,    123456789",
    "TIMESTAMP_NS, truncate, 123456789",
    "TIMESTAMP,    truncate, 123456"
  })
  void nanosecondsWaitForTheirTable(String column, String precision, String fraction)
      throws Exception {
    server.sql(
        "CREATE TABLE %s (ts %s) TIMESTAMP(ts) PARTITION BY DAY WAL".formatted(table, column));
    try (Relay down = new Relay(server.port())) {
      var options = SampleFeed.parsing("ts TIMESTAMP");
      options.putAll(Map.of("addr", "127.0.0.1:" + down.port(), "table", table));
      options.putAll(Map.of("commit_on", "store", "sf_dir", dir.toString(), "sender_id", "fine"));
      options.putAll(Map.of("sf_min_free_bytes", "0", "time_precision", precision));
      var rows = SampleFeed.frameOf(List.of("{\"ts\": \"2026-01-01T07:00:00.123456789Z\"}"));
      assertEquals(List.of(), OneTask.creatingTable(SampleFeed.FRAME, options).write(rows));
    }
    drain(dir.resolve("fine-0"));
    assertEquals(
        List.of("[\"2026-01-01T07:00:00.%sZ\"]".formatted(fraction)),
        queryApplied("SELECT * FROM " + table).stream().map(ShownRows::ofQuery).toList());
  }

  private static void drain(Path slot) throws InterruptedException {
    var said = new ByteArrayOutputStream();
    var out = new PrintStream(said, true, UTF_8);
    String[] words = {"drain", slot.toString(), "--any-target"};
    int status = DrainCommand.run(words, "ws::addr=127.0.0.1:" + server.port() + ";", out, out);
    assertEquals(0, status, said.toString(UTF_8));
  }
}
