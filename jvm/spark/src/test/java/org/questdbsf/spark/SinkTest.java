package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Garbage;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.testserver.NackRule;
import org.questdbsf.testserver.TestServer;

/** Tests successful and failing writes from Spark to a real QuestDB. */
@ExtendWith(TestSpark.class)
class SinkTest {
  private static final SparkSession SPARK = TestSpark.SESSION;
  private static final TestServer SERVER = TestSpark.SERVER;

  private final String table = TestSpark.uniqueTable();

  @Test
  void batchWriteArrivesExactly() {
    TestSpark.batch(TestSpark.rows(10_000), SERVER.port(), table)
        .option("create_table", true)
        .option("symbols", "sym")
        .save();
    SERVER.awaitRows(table, 10_000);
    Object[] sums =
        SERVER
            .query("select count(), sum(id), sum(dbl), count_distinct(sym), max(ts) from " + table)
            .get(0);
    assertEquals(10_000L, sums[0]);
    assertEquals(9999L * 5000, sums[1]);
    assertEquals(7L, sums[3]);
    assertEquals("2020-09-13T12:26:49.999000Z", sums[4]);
  }

  @Test
  void streamArrivesExactly() throws Exception {
    TestSpark.create(table, "");
    StreamingQuery query =
        TestSpark.sink(TestSpark.stream(3000, 6, 2), SERVER.port(), table).start();
    assertTrue(query.awaitTermination(Await.MILLIS));
    SERVER.awaitRows(table, 3000);
    TestSpark.awaitIds(table, 3000);
    assertEquals(3000, TestSpark.count(table));
    Map<String, String> metrics = query.lastProgress().sink().metrics();
    assertEquals("3000", metrics.get("rows_written"));
    assertEquals(metrics.get("frames_written"), metrics.get("frames_acked"));
    assertEquals("ok", metrics.get("health"));
    assertEquals("0", metrics.get("undelivered_rows"));
    assertTrue(query.lastProgress().sink().description().contains(table));
    for (SfMetric metric : SfMetric.values()) {
      assertTrue(metrics.containsKey(metric.key()), metric.key());
    }
  }

  /** Spark itself keeps the last query that has ended. */
  @Test
  void theDriverDoesNotKeepEndedQueries() throws Exception {
    TestSpark.create(table, "");
    List<WeakReference<StreamingQuery>> executions = new ArrayList<>();
    for (int n = 0; n < 3; n++) {
      executions.add(runToItsEnd());
    }
    TestSpark.SESSION.sparkContext().listenerBus().waitUntilEmpty(Await.MILLIS);
    // Java skips a collection while a thread is in native code that holds an array.
    Await.until("one is freed", () -> Garbage.alive(executions) < 3);
  }

  private WeakReference<StreamingQuery> runToItsEnd() throws Exception {
    StreamingQuery query = TestSpark.sink(TestSpark.stream(1, 1, 1), SERVER.port(), table).start();
    // Behind the wrapper that start() returns.
    var execution = (StreamingQuery) query.getClass().getMethod("streamingQuery").invoke(query);
    assertTrue(query.awaitTermination(Await.MILLIS));
    return new WeakReference<>(execution);
  }

  @Test
  void aColumnNamesTheTable() {
    for (int i = 0; i < 3; i++) {
      TestSpark.create(table + i, "");
    }
    Dataset<Row> rows =
        TestSpark.rows(999).selectExpr("*", "concat('" + table + "', id % 3) as target");
    rows.write()
        .format("questdb-sf")
        .mode("append")
        .option("addr", "127.0.0.1:" + SERVER.port())
        .option("table_column", "target")
        .option("timestamp", "ts")
        .option("frame_rows", 100)
        .save();
    for (int i = 0; i < 3; i++) {
      assertEquals(333, TestSpark.count(table + i));
      int n = i;
      assertEquals(
          0, TestSpark.number("select count() from " + table + i + " where id % 3 != " + n));
    }
  }

  /** A failed attempt's frames may be in the table; those it did not finish never go out later. */
  @Test
  void aFailedTaskIsRetried() throws Exception {
    TestSpark.create(table, "");
    SPARK
        .udf()
        .register(
            "fail_once",
            (UDF1<Long, Long>)
                id -> {
                  if (id == 700 && TaskContext.get().attemptNumber() == 0) {
                    throw new IllegalStateException("planned failure");
                  }
                  return id;
                },
            DataTypes.LongType);
    Dataset<Row> rows =
        TestSpark.rows(1000).selectExpr("fail_once(id) as id", "sym", "txt", "dbl", "ts");
    TestSpark.batch(rows, SERVER.port(), table).option("frame_rows", 50).save();
    TestSpark.awaitIds(table, 1000);
    long count = TestSpark.count(table);
    assertTrue(count >= 1000 && count <= 1250, "rows: " + count);
  }

  @Test
  void theServersMessageReachesTheCaller() {
    TestSpark.create(table, "");
    SERVER.script().nack(NackRule.always(0x03, "column 'dbl' is full of bees"));
    Exception thrown =
        assertThrows(
            Exception.class,
            () ->
                TestSpark.batch(TestSpark.rows(100), SERVER.port(), table)
                    .option("max_lanes", 1)
                    .save());
    SfException error = Errors.within(thrown);
    assertEquals(ErrorCode.SERVER_REJECTED, error.code(), error.getMessage());
    Errors.says(error.getMessage(), "full of bees", table, "rows 1 to 50", "SCHEMA_MISMATCH");
    Errors.says(thrown.getMessage(), "full of bees");
  }

  @Test
  void refusedFramesAreKeptAsDeadLetters() throws Exception {
    TestSpark.create(table, "");
    Path dir = TestSpark.temporary("dead");
    SERVER.script().nack(new NackRule(0x03, "not this one", table, 0, 1));
    TestSpark.batch(TestSpark.rows(100).coalesce(1), SERVER.port(), table)
        .option("on_schema_error", "drop")
        .option("dead_letter_dir", dir.toUri().toString())
        .option("frame_rows", 50)
        .save();
    assertEquals(50, TestSpark.count(table));
    assertEquals(1, files(dir, ".qwp").size());
    Errors.says(Files.readString(files(dir, ".txt").get(0)), "not this one", table);
  }

  @Test
  void rowsThatCannotBeEncodedAreKeptAsDeadLetters() throws Exception {
    TestSpark.create(table, "");
    Path dir = TestSpark.temporary("dead");
    Dataset<Row> rows =
        TestSpark.rows(1000)
            .selectExpr("if(id = 500, -9223372036854775808L, id) as id", "sym", "txt", "dbl", "ts");
    TestSpark.batch(rows, SERVER.port(), table)
        .option("on_row_error", "dead_letter")
        .option("dead_letter_dir", dir.toString())
        .save();
    assertEquals(999, TestSpark.count(table));
    List<Path> kept = files(dir, ".jsonl");
    assertEquals(1, kept.size());
    Errors.says(
        Files.readString(kept.get(0)),
        "\"txt\":\"text 500\"",
        "\"row_number\":1,",
        "sentinel_values",
        "'id'");
    SfException error =
        Errors.within(
            assertThrows(
                Exception.class, () -> TestSpark.batch(rows, SERVER.port(), table).save()));
    Errors.says(error.getMessage(), "row 1 of partition 1", "'id'", "-9223372036854775808");
    SfException tooMany =
        Errors.within(
            assertThrows(
                Exception.class,
                () ->
                    TestSpark.batch(
                            rows.selectExpr("-9223372036854775808L as id", "ts"),
                            SERVER.port(),
                            table)
                        .option("on_row_error", "dead_letter")
                        .option("dead_letter_dir", dir.toString())
                        .option("max_dead_letter_rows", 10)
                        .save()));
    Errors.says(tooMany.getMessage(), "max_dead_letter_rows=10");
    Await.until("aborted tasks delete their files", () -> files(dir, "").size() == 1);
  }

  private static List<Path> files(Path dir, String ending) {
    try (Stream<Path> all = Files.list(dir)) {
      return all.filter(
              file -> file.toString().endsWith(ending) && !file.toString().endsWith(".crc"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void rowsThatTheTtlWouldDiscardAreRefused() {
    TestSpark.create(table, "TTL 2 DAYS");
    SERVER.sql("INSERT INTO " + table + " (id, ts) VALUES (1, '2020-09-20T00:00:00.000000Z')");
    SERVER.awaitRows(table, 1);
    SfException error =
        Errors.within(
            assertThrows(
                Exception.class,
                () -> TestSpark.batch(TestSpark.rows(10), SERVER.port(), table).save()));
    assertEquals(ErrorCode.VALUE_INVALID, error.code(), error.getMessage());
    Errors.says(error.getMessage(), "TTL", "2020-09-13T", "2020-09-18T00:00:00Z", table);
    Dataset<Row> young =
        TestSpark.rows(10)
            .selectExpr("id", "sym", "txt", "dbl", "ts + interval 6 days 12 hours as ts");
    TestSpark.batch(young, SERVER.port(), table).save();
    SERVER.awaitRows(table, 11);
  }

  @Test
  void anUpdatingStreamIsAnUpsert() throws Exception {
    SERVER.sql(
        "CREATE TABLE "
            + table
            + " (sym SYMBOL, n LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY"
            + " WAL DEDUP UPSERT KEYS(ts, sym)");
    Dataset<Row> counts =
        TestSpark.stream(700, 3, 1)
            .groupBy("sym")
            .count()
            .selectExpr("sym", "count as n", "timestamp_micros(1600000000000000) as ts");
    StreamingQuery query =
        TestSpark.sink(counts, SERVER.port(), table)
            .outputMode("update")
            .option("update_keys", "ts,sym")
            .start();
    assertTrue(query.awaitTermination(Await.MILLIS));
    SERVER.awaitRows(table, 1); // the sum of no rows is NULL
    Await.until("the newest counts", () -> TestSpark.number("select sum(n) from " + table) == 700);
    assertEquals(7, TestSpark.count(table));
  }

  @Test
  void manySymbolsGoOverSeveralLanes() throws Exception {
    TestSpark.create(table, "");
    Dataset<Row> rows =
        TestSpark.rows(5000)
            .selectExpr("id", "concat('symbol number ', id) as sym", "txt", "dbl", "ts");
    Path dir = TestSpark.temporary("sf");
    TestSpark.batch(rows, SERVER.port(), table)
        .option("symbols", "sym")
        .option("commit_on", "store")
        .option("sf_dir", dir.toString())
        .option("sf_min_free_bytes", 0)
        .option("sender_id", "sym")
        .option("max_symbols_per_slot", 1000)
        .save();
    TestSpark.awaitIds(table, 5000);
    assertEquals(5000, TestSpark.number("select count_distinct(sym) from " + table));
  }
}
