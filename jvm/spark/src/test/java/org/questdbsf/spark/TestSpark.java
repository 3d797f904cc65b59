package org.questdbsf.spark;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.DataStreamWriter;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.testserver.TestServer;

/**
 * The session and server that a JVM's tests share: two task slots, three attempts per task. As an
 * extension, it removes what a test leaves: queries, lanes and the server's scripts.
 */
public final class TestSpark implements AfterEachCallback {
  private static final AtomicInteger TABLES = new AtomicInteger();

  public static final SparkSession SESSION =
      SparkSession.builder()
          .master("local[2,3]")
          .appName("questdb-sf tests")
          .config("spark.ui.port", "0")
          // The default manager forks readlink several times for each checkpoint file.
          .config(
              "spark.sql.streaming.checkpointFileManagerClass",
              "org.apache.spark.sql.execution.streaming.FileSystemBasedCheckpointFileManager")
          .config("spark.sql.shuffle.partitions", "2")
          .config("spark.sql.warehouse.dir", temporary("warehouse").toString())
          .config("spark.sql.session.timeZone", "America/New_York")
          .config("spark.serializer", "org.apache.spark.serializer.KryoSerializer")
          .config("spark.driver.host", "127.0.0.1")
          .config("spark.driver.bindAddress", "127.0.0.1")
          .config("spark.sql.streaming.noDataMicroBatches.enabled", "false")
          .getOrCreate();

  public static final TestServer SERVER = TestServer.shared();

  static {
    SESSION.sparkContext().setLogLevel("WARN");
    create(uniqueTable(), ""); // the first statement is slow, and must not count against a test
  }

  @Override
  public void afterEach(ExtensionContext test) throws TimeoutException {
    for (StreamingQuery query : SESSION.streams().active()) {
      query.stop();
    }
    Features.ALL.pools().closeLanes();
    SERVER.script().reset();
  }

  /** A table name that no other test has. */
  public static String uniqueTable() {
    return "table_" + TABLES.incrementAndGet() + "_t";
  }

  /** A fresh directory. */
  static Path temporary(String name) {
    try {
      return Files.createTempDirectory("questdb-sf-" + name + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Rows id, sym, txt, dbl, ts; all different. */
  static Dataset<Row> rows(long count) {
    return SESSION
        .range(0, count, 1, 2)
        .selectExpr(
            "id",
            "cast(id % 7 as string) as sym",
            "concat('text ', id) as txt",
            "id / 4 as dbl",
            "timestamp_micros(1600000000000000 + id * 1000) as ts");
  }

  /** A batch write to a port of 127.0.0.1. */
  static DataFrameWriter<Row> batch(Dataset<Row> rows, int port, String table) {
    return rows.write()
        .format("questdb-sf")
        .mode("append")
        .option("addr", "127.0.0.1:" + port)
        .option("reconnect_max_backoff_millis", 200)
        .option("table", table)
        .option("timestamp", "ts");
  }

  /** Files of rows, read as a stream, so many files a batch, until there are no more. */
  public static Dataset<Row> stream(long count, int files, int filesPerBatch) {
    String dir = temporary("in").toString();
    rows(count).repartition(files).write().mode("overwrite").parquet(dir);
    return SESSION
        .readStream()
        .schema(rows(1).schema())
        .option("maxFilesPerTrigger", filesPerBatch)
        .parquet(dir);
  }

  /** A streaming write to a port of 127.0.0.1. */
  public static DataStreamWriter<Row> sink(Dataset<Row> rows, int port, String table) {
    return rows.writeStream()
        .format("questdb-sf")
        .option("checkpointLocation", temporary("cp").toString())
        .option("addr", "127.0.0.1:" + port)
        .option("reconnect_max_backoff_millis", 200)
        .option("table", table)
        .option("timestamp", "ts")
        .trigger(Trigger.AvailableNow());
  }

  /** The rows of a table, late duplicates included. Wait for the acknowledgements first. */
  public static long count(String table) {
    SERVER.awaitApplied(table);
    return number("select count() from " + table);
  }

  public static long number(String sql) {
    return (Long) SERVER.query(sql).get(0)[0];
  }

  /** Waits until all ids below {@code count} are in the table. */
  static void awaitIds(String table, long count) throws InterruptedException {
    Await.until(
        "all ids in " + table, () -> number("select count_distinct(id) from " + table) == count);
  }

  /** Creates a table for {@link #rows}; the TTL may be empty. */
  public static void create(String table, String ttl) {
    SERVER.sql(
        "CREATE TABLE "
            + table
            + " (id LONG, sym SYMBOL, txt VARCHAR, dbl DOUBLE, ts TIMESTAMP)"
            + " TIMESTAMP(ts) PARTITION BY DAY "
            + ttl
            + " WAL");
  }
}
