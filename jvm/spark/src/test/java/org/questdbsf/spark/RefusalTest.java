package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.DataStreamWriter;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryException;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.testserver.TestServer;

/** When Spark reports each kind of refusal. {@code SfOptionsTest} has the wrong options. */
@ExtendWith(TestSpark.class)
class RefusalTest {
  private static final SparkSession SPARK = TestSpark.SESSION;
  private static final TestServer SERVER = TestSpark.SERVER;

  private final String table = TestSpark.uniqueTable();

  private static Dataset<Row> ticks() {
    return SPARK
        .readStream()
        .format("rate")
        .option("rowsPerSecond", 1)
        .load()
        .selectExpr("value as id", "timestamp as ts", "cast(value as string) as sym");
  }

  private DataStreamWriter<Row> sink() {
    return TestSpark.sink(ticks(), SERVER.port(), table).trigger(Trigger.ProcessingTime(0));
  }

  /** Refused by {@code start()} itself. */
  private static void atStart(ErrorCode code, DataStreamWriter<Row> writer, String... words) {
    Errors.of(
        code,
        () -> {
          StreamingQuery query = writer.start();
          query.stop();
        },
        words);
  }

  /** Refused by the first batch, before a row. */
  private static void atFirstBatch(ErrorCode code, DataStreamWriter<Row> writer, String... words)
      throws Exception {
    StreamingQuery query = writer.start();
    try {
      StreamingQueryException thrown =
          assertThrows(StreamingQueryException.class, () -> query.awaitTermination(Await.MILLIS));
      SfException error = Errors.within(thrown);
      assertEquals(code, error.code(), error.getMessage());
      Errors.says(error.getMessage(), words);
    } finally {
      query.stop();
    }
  }

  @Test
  void atTheStart() {
    long received = SERVER.counters().rowsReceived();
    atStart(ErrorCode.CONFIG_UNKNOWN_KEY, sink().option("tabel", "x"), "tabel", "table");
    atStart(
        ErrorCode.TYPE_UNSUPPORTED,
        TestSpark.sink(ticks().selectExpr("struct(id, sym) as both", "ts"), SERVER.port(), table),
        "'both'",
        "STRUCT");
    assertEquals(received, SERVER.counters().rowsReceived());
  }

  @Test
  void atTheFirstBatch() throws Exception {
    atFirstBatch(
        ErrorCode.TABLE_MISSING, sink().option("create_table", "off"), table, "create_table");
    String existing = TestSpark.uniqueTable();
    TestSpark.create(existing, "");
    atFirstBatch(
        ErrorCode.TABLE_MISMATCH,
        TestSpark.sink(
            ticks().selectExpr("cast(sym as binary) as id", "ts"), SERVER.port(), existing),
        "'id'",
        "LONG",
        "BINARY");
    atFirstBatch(
        ErrorCode.TABLE_MISMATCH,
        sink().option("table", existing).option("require_dedup", "on"),
        "dedup");
    atFirstBatch(
        ErrorCode.DURABLE_ACK_UNAVAILABLE,
        sink().option("table", existing).option("commit_on", "durable"),
        "durable");
    atFirstBatch(
        ErrorCode.CONFIG_MISSING,
        ticks()
            .drop("ts")
            .writeStream()
            .format("questdb-sf")
            .option("addr", "127.0.0.1:" + SERVER.port())
            .option("table", existing)
            .option("checkpointLocation", TestSpark.temporary("cp").toString()),
        "server_timestamp");
  }

  @Test
  void modesAndTriggers() throws Exception {
    Dataset<Row> counts =
        ticks().groupBy("sym").count().selectExpr("sym", "count", "current_timestamp() as ts");
    atFirstBatch(
        ErrorCode.SPARK_UNSUPPORTED,
        TestSpark.sink(counts, SERVER.port(), table).outputMode("complete"),
        "append",
        "update_keys");
    atFirstBatch(
        ErrorCode.CONFIG_MISSING,
        TestSpark.sink(counts, SERVER.port(), table).outputMode("update"),
        "update_keys");
    atFirstBatch(
        ErrorCode.CONFIG_CONFLICT,
        TestSpark.sink(counts, SERVER.port(), table)
            .outputMode("update")
            .option("update_keys", "sym,ts")
            .option("commit_on", "store")
            .option("sf_dir", "/x"),
        "commit_on=store");
    atFirstBatch(ErrorCode.CONFIG_CONFLICT, sink().option("update_keys", "sym"), "update_keys");
    atStart(ErrorCode.SPARK_UNSUPPORTED, sink().trigger(Trigger.Continuous(1000)), "continuous");
    SfException overwrite =
        Errors.within(
            assertThrows(
                Exception.class,
                () ->
                    TestSpark.batch(TestSpark.rows(1), SERVER.port(), table)
                        .mode("overwrite")
                        .option("allow_truncate", "off")
                        .save()));
    assertEquals(ErrorCode.SPARK_UNSUPPORTED, overwrite.code());
    Errors.of(ErrorCode.CONFIG_MISSING, () -> SPARK.read().format("questdb-sf").load());
  }
}
