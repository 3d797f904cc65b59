package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.spark.TestSpark.SERVER;
import static org.questdbsf.spark.TestSpark.SESSION;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Different rows with equal keys fail a write, unless they have an order. */
@ExtendWith(TestSpark.class)
class EqualKeysTest {
  private static final String[] BY_ID = {"timestamp=none", "dedup_keys=id"};

  private final String table = TestSpark.uniqueTable();
  private final String addr = "127.0.0.1:" + SERVER.port();

  private DataFrameWriter<Row> writer(String query, String mode, String... options) {
    var writer = SESSION.sql(query).write().format("questdb-sf").mode(mode).option("addr", addr);
    for (String option : options) {
      writer.option(option.split("=")[0], option.split("=")[1]);
    }
    return writer;
  }

  private String stored(String query) {
    SERVER.awaitApplied(table);
    return Arrays.deepToString(SERVER.query(query.replace("@", table)).toArray());
  }

  private static void fails(Executable write, String... words) {
    Errors.says(assertThrows(Exception.class, write).getMessage(), words);
  }

  /** The tasks are large enough to send their hashes to the driver while they run. */
  @Test
  void oneDifferentRowAmongManyFailsAnAppend() {
    String rows = "SELECT id %% 99999 id, CAST(%s AS DECIMAL(9, 2)) v FROM range(0, 100000, 1, 2)";
    writer(rows.formatted("id % 3"), "append", BY_ID).save(table);
    assertEquals("[[99999]]", stored("SELECT count() FROM @"));
    fails(
        () -> writer(rows.formatted("id"), "append", BY_ID).save(table),
        "ROWS_MERGED",
        "for one key",
        "[id]");
    writer(rows.formatted("id"), "append", BY_ID).option("allow", "ROWS_MERGED").save(table);
  }

  @Test
  void aResentMessageIsNoOtherRow() {
    String file = TestSpark.temporary("in").toString();
    SESSION
        .sql("SELECT 'prices' topic, id partition, 40 + id offset, 7 value FROM range(2)")
        .write()
        .mode("append")
        .parquet(file);
    String rows =
        "SELECT 1 id, value, offset AS position, _metadata.file_name%s FROM parquet.`" + file + "`";
    writer(rows.formatted(""), "append", BY_ID).save(table);
    fails(
        () -> writer(rows.formatted(", offset % 2 side"), "append", BY_ID).save(table),
        "ROWS_MERGED");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStreamHasAnOrderOnlyWithinAFile(boolean inForeachBatch) throws Exception {
    String source = TestSpark.temporary("in").toString();
    String checkpoint = TestSpark.temporary("cp").toString();
    Consumer<String> feed =
        values ->
            SESSION
                .sql("SELECT 1 id, explode(array(%s)) v".formatted(values))
                .write()
                .mode("append")
                .parquet(source);
    Map<String, String> options =
        new HashMap<>(
            Map.of("addr", addr, "table", table, "timestamp", "none", "dedup_keys", "id"));
    VoidFunction2<Dataset<Row>, Long> each =
        (rows, batch) -> rows.write().format("questdb-sf").mode("append").options(options).save();
    AtomicReference<String> advised = new AtomicReference<>();
    Executable run =
        () -> {
          Dataset<Row> rows = SESSION.readStream().schema("id INT, v INT").parquet(source);
          if (options.containsKey("version_column")) {
            rows = rows.selectExpr("*", advised.get());
          }
          var writer =
              rows.coalesce(1)
                  .writeStream()
                  .option("checkpointLocation", checkpoint)
                  .trigger(Trigger.AvailableNow());
          (inForeachBatch
                  ? writer.foreachBatch(each)
                  : writer.format("questdb-sf").options(options))
              .start()
              .awaitTermination();
        };
    feed.accept("1, 2");
    assertDoesNotThrow(run);
    assertEquals("[[2]]", stored("SELECT v FROM @"));
    feed.accept("3");
    feed.accept("4, 5"); // the larger file, which Spark reads first
    String error = assertThrows(Exception.class, run).getMessage();
    Errors.says(error, "ROWS_MERGED", "different files", "version_column=file_order");
    advised.set(
        error.substring(error.indexOf("format_string"), error.indexOf("\") where the files")));
    options.put("version_column", "file_order");
    assertDoesNotThrow(run);
    assertEquals("[[5]]", stored("SELECT v FROM @"));
  }
}
