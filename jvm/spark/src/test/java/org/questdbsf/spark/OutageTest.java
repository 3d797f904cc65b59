package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.DataStreamWriter;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.target.SlotTarget;
import org.questdbsf.testserver.CutRule;
import org.questdbsf.testserver.NackRule;
import org.questdbsf.testserver.TestServer;

/** Tests a running query while the server is down, unreachable, slow or refusing frames. */
@ExtendWith(TestSpark.class)
class OutageTest {
  private static final SparkSession SPARK = TestSpark.SESSION;
  private static final TestServer SERVER = TestSpark.SERVER;

  private final String table = TestSpark.uniqueTable();

  private static DataStreamWriter<Row> store(
      Dataset<Row> rows, int port, String table, Path sfDir) {
    return TestSpark.sink(rows, port, table)
        .option("commit_on", "store")
        .option("sf_dir", sfDir.toString())
        .option("sf_min_free_bytes", 0);
  }

  @Test
  void cutConnectionsShowInProgressAndInTheSqlTab() throws Exception {
    TestSpark.create(table, "");
    long before = lastExecution();
    SERVER.script().ackDelayMillis(50).drop(new CutRule(0, null, 3, 6));
    StreamingQuery query =
        TestSpark.sink(TestSpark.stream(4000, 4, 1), SERVER.port(), table)
            .option("frame_rows", 100)
            .start();
    assertTrue(query.awaitTermination(Await.MILLIS));
    TestSpark.awaitIds(table, 4000);
    Map<String, String> metrics = query.lastProgress().sink().metrics();
    assertTrue(Long.parseLong(metrics.get("reconnects_succeeded")) > 0, metrics.toString());
    assertTrue(Long.parseLong(metrics.get("frames_replayed")) > 0, metrics.toString());
    Map<String, Long> shown = sqlTab(before, 4000);
    for (String metric : List.of("frames sent", "reconnected", "frames sent again")) {
      assertTrue(shown.get(metric) > 0, metric + " in " + shown);
    }
  }

  /**
   * The driver reports these. So this fails on a Spark that takes no metrics from {@code
   * Accumulators.showOfDriver}.
   */
  @Test
  void theSqlTabCountsTheFramesOfTheCommit() throws Exception {
    TestSpark.create(table, "");
    long before = lastExecution();
    TestSpark.batch(TestSpark.rows(10).coalesce(1), SERVER.port(), table).save();
    Map<String, Long> shown = sqlTab(before, 10);
    assertEquals(1, shown.get("frames written"));
    assertEquals(1, shown.get("frames acknowledged"));
  }

  /** A query's total of a metric; 0 before its first micro-batch. */
  private static long total(StreamingQuery query, String metric) {
    String json = QueryRegistry.counters(query.id().toString());
    return json == null ? 0 : parse(json).path("total").path(metric).asLong();
  }

  private static JsonNode parse(String json) {
    return assertDoesNotThrow(() -> new ObjectMapper().readTree(json));
  }

  private static long lastExecution() throws Exception {
    SPARK.sparkContext().listenerBus().waitUntilEmpty(Await.MILLIS);
    return SPARK.sharedState().statusStore().executionsCount();
  }

  /**
   * The sums over the executions after an earlier one, from Spark's REST API, once all rows show.
   */
  private static Map<String, Long> sqlTab(long after, long rows) throws Exception {
    String url =
        "%s/api/v1/applications/%s/sql?planDescription=false&length=1000&offset=%s"
            .formatted(
                SPARK.sparkContext().uiWebUrl().get(), SPARK.sparkContext().applicationId(), after);
    Map<String, Long> sums = new HashMap<>();
    Await.until(
        () -> rows + " rows in " + sums,
        () -> {
          sums.clear();
          JsonNode executions =
              assertDoesNotThrow(() -> new ObjectMapper().readTree(URI.create(url).toURL()));
          for (JsonNode metrics : executions.findValues("metrics")) {
            for (JsonNode metric : metrics) {
              String value = metric.path("value").asText().replace(",", "");
              if (value.matches("[0-9]+")) {
                sums.merge(metric.path("name").asText(), Long.parseLong(value), Long::sum);
              }
            }
          }
          return sums.getOrDefault("rows written", 0L) == rows;
        });
    return sums;
  }

  @Test
  void withSlotsTheStreamGoesOnWhileTheServerIsDown() throws Exception {
    TestSpark.create(table, "");
    Path sfDir = TestSpark.temporary("sf");
    try (Relay relay = new Relay(SERVER.port())) {
      StreamingQuery query =
          store(TestSpark.stream(3000, 3, 1), relay.port(), table, sfDir).start();
      assertTrue(query.awaitTermination(Await.MILLIS), "batches commit without a server");
      Map<String, String> metrics = query.lastProgress().sink().metrics();
      assertEquals("3000", metrics.get("undelivered_rows"));
      assertTrue(metrics.get("health").startsWith("reconnecting"), metrics.get("health"));
      assertTrue(metrics.get("undelivered_rows_by_slot").contains(sfDir.toString()));
      assertEquals(0, TestSpark.count(table));
      relay.up();
      TestSpark.awaitIds(table, 3000);
    }
    assertEquals(3000, TestSpark.count(table));
  }

  @Test
  void withoutSlotsTheBatchWaitsForTheServer() throws Exception {
    TestSpark.create(table, "");
    try (Relay relay = new Relay(SERVER.port())) {
      StreamingQuery query =
          TestSpark.sink(TestSpark.stream(2000, 2, 1), relay.port(), table).start();
      awaitOnDriver(query, relay);
      assertEquals(0, total(query, "rows_written"));
      assertTrue(query.isActive());
      relay.up();
      assertTrue(query.awaitTermination(Await.MILLIS));
    }
    TestSpark.awaitIds(table, 2000);
  }

  /** Waits until a micro-batch is held back, and checks that it has left the cores alone. */
  private static void awaitOnDriver(StreamingQuery query, Relay relay) throws Exception {
    Await.until("the driver waits", () -> total(query, "oldest_unacked_millis") > 0);
    // The age counts from the start of the micro-batch, which Spark may still be planning.
    Await.until("an attempt has failed", () -> total(query, "reconnect_attempts") > 0);
    String server = "127.0.0.1:" + relay.port();
    Await.until("the status names the server", () -> query.status().message().contains(server));
    assertEquals(0, total(query, "unacked_frames"));
    assertEquals(10, SPARK.range(10).count());
  }

  private static void addFile(String directory) {
    TestSpark.rows(10).coalesce(1).write().mode("append").parquet(directory);
  }

  private static String health(StreamingQuery query) {
    return query.lastProgress() == null ? "" : query.lastProgress().sink().metrics().get("health");
  }

  @Test
  void anOutageBetweenMicroBatchesShowsAndHoldsTheNextOneBack() throws Exception {
    TestSpark.create(table, "");
    String directory = TestSpark.temporary("in").toString();
    Dataset<Row> rows = SPARK.readStream().schema(TestSpark.rows(1).schema()).parquet(directory);
    try (Relay relay = new Relay(SERVER.port()).up()) {
      StreamingQuery query =
          TestSpark.sink(rows, relay.port(), table).trigger(Trigger.ProcessingTime(50)).start();
      try {
        Await.until("no server has answered yet", () -> health(query).startsWith("unknown"));
        addFile(directory);
        Await.until("the first batch", () -> total(query, "rows_written") == 10);
        Await.until("a server has answered", () -> health(query).equals("ok"));
        relay.down();
        Await.until("the last progress says so", () -> health(query).startsWith("reconnecting"));
        addFile(directory);
        awaitOnDriver(query, relay);
        relay.up();
        Await.until("the second batch", () -> total(query, "rows_written") == 20);
        Await.until("health is ok", () -> health(query).equals("ok"));
      } finally {
        query.stop();
      }
    }
  }

  @Test
  void stopEndsTheWaitOnTheDriver() throws Exception {
    try (Relay relay = new Relay(SERVER.port())) {
      StreamingQuery query =
          TestSpark.sink(TestSpark.stream(10, 2, 2), relay.port(), table).start();
      awaitOnDriver(query, relay);
      query.stop();
      assertTrue(query.exception().isEmpty());
    }
  }

  @Test
  void foreachBatchWaitsOnTheDriverToo() throws Exception {
    try (Relay relay = new Relay(SERVER.port())) {
      VoidFunction2<Dataset<Row>, Long> write =
          (rows, batch) -> TestSpark.batch(rows, relay.port(), table).save();
      StreamingQuery query = TestSpark.stream(10, 2, 2).writeStream().foreachBatch(write).start();
      awaitOnDriver(query, relay);
      query.stop();
      assertTrue(query.exception().isEmpty());
    }
  }

  @Test
  void theWaitOnTheDriverEndsWithItsBudget() throws Exception {
    try (Relay relay = new Relay(SERVER.port())) {
      StreamingQuery query =
          TestSpark.sink(TestSpark.stream(10, 1, 1), relay.port(), table)
              .option("reconnect_max_duration_millis", 300)
              .start();
      Exception thrown = assertThrows(Exception.class, () -> query.awaitTermination(Await.MILLIS));
      Errors.says(thrown.getMessage(), ErrorCode.OUTAGE_BUDGET_EXHAUSTED.name());
      assertEquals(0, total(query, "frames_written"));
    }
  }

  @Test
  void aBatchWriteGivesUpAfterItsBudget() {
    try (Relay relay = new Relay(SERVER.port())) {
      SfException error =
          Errors.within(
              assertThrows(
                  Exception.class,
                  () ->
                      TestSpark.batch(TestSpark.rows(10).coalesce(1), relay.port(), table)
                          .option("reconnect_max_duration_millis", 300)
                          .save()));
      assertEquals(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, error.code(), error.getMessage());
      Errors.says(error.getMessage(), "127.0.0.1:" + relay.port());
    }
  }

  @Test
  void stopEndsAWaitForAcknowledgements() throws Exception {
    TestSpark.create(table, "");
    SERVER.script().holdAcks(true);
    StreamingQuery query =
        TestSpark.sink(TestSpark.stream(1000, 1, 1), SERVER.port(), table)
            .option("checkpointLocation", TestSpark.temporary("stop").toString())
            .start();
    Await.until("rows at the server", () -> TestSpark.count(table) == 1000);
    query.stop();
    Await.until(
        "no job runs", () -> SPARK.sparkContext().statusTracker().getActiveJobIds().length == 0);
    Await.until("the connection is closed", () -> SERVER.counters().connections() == 0);
  }

  @Test
  void theAdopterDrainsOrphanedSlots() throws Exception {
    TestSpark.create(table, "");
    Path sfDir = TestSpark.temporary("sf");
    try (Relay relay = new Relay(SERVER.port())) {
      leaveSlot(sfDir, "family-7", relay.port());
      assertTrue(Files.exists(sfDir.resolve("family-7").resolve(".target")));
      relay.up();
      StreamingQuery query =
          store(TestSpark.stream(10, 1, 1), relay.port(), table, sfDir)
              .option("sender_id", "family")
              .start();
      assertTrue(query.awaitTermination(Await.MILLIS));
      TestSpark.awaitIds(table, 110);
    }
  }

  /** Ids 10 to 109 in a slot of a sender that has ended. */
  private void leaveSlot(Path sfDir, String name, int port) throws Exception {
    SfOptions options =
        SfOptions.of(
            Map.of(
                "addr",
                "127.0.0.1:" + port,
                "table",
                table,
                "commit_on",
                "store",
                "sf_dir",
                sfDir.toString(),
                "sf_min_free_bytes",
                "0"));
    SenderConfig config = SenderSettings.of(options, true, name, 2);
    TableSpec spec = TableSpec.builder(table).onMissing(OnMissingTable.FAIL).build();
    Sender sender =
        Sender.builder(config)
            .target(SlotTarget.of(config, java.util.List.of(spec), "test"))
            .build();
    TableBlock block = sender.newBlock(table);
    ColumnBuffer id = block.column("id", QwpType.LONG);
    ColumnBuffer ts = block.designated(QwpType.TIMESTAMP);
    for (int i = 10; i < 110; i++) {
      id.putLong(i);
      ts.putLong(1_600_000_000_000_000L + i);
      block.endRow();
    }
    sender.publish(block);
    sender.force();
    sender.discard();
  }

  @Test
  void aRefusedSlotIsMarkedFailedAndReportedOnce() throws Exception {
    TestSpark.create(table, "");
    Path sfDir = TestSpark.temporary("sf");
    SERVER.script().nack(NackRule.once(0x03, "never this frame"));
    Dataset<Row> rows = TestSpark.rows(100).coalesce(1);
    Runnable write =
        () ->
            TestSpark.batch(rows, SERVER.port(), table)
                .option("commit_on", "store")
                .option("sf_dir", sfDir.toString())
                .option("sf_min_free_bytes", 0)
                .option("sender_id", "aside")
                .save();
    write.run();
    Path failed = sfDir.resolve("aside-0").resolve(".failed");
    Await.until("the slot is marked", () -> Files.exists(failed));
    Errors.says(Files.readString(failed), "never this frame");
    write.run(); // its first attempt fails on the refused rows, the second writes
    TestSpark.awaitIds(table, 100);
    assertTrue(Files.exists(sfDir.resolve("aside-1")));
  }
}
