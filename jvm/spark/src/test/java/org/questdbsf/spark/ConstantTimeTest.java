package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.spark.TestSpark.SERVER;
import static org.questdbsf.spark.TestSpark.SESSION;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.questdbsf.deadletter.RowReplay;

/** A table with {@code timestamp=none} keeps one row for each key, whatever writes to it. */
@ExtendWith(TestSpark.class)
class ConstantTimeTest {
  private static final String ADDR = "127.0.0.1:" + SERVER.port();
  private static final String KEYED = "TBLPROPERTIES (timestamp 'none', dedup_keys 'id')";
  private static final Map<String, String> CREATES =
      Map.of("create_table", "on", "timestamp", "none", "dedup_keys", "id");

  private final String table = TestSpark.uniqueTable();

  @BeforeAll
  static void addCatalog() {
    SESSION.conf().set("spark.sql.catalog.constant_time", QuestDbCatalog.class.getName());
    SESSION.conf().set("spark.sql.catalog.constant_time.addr", ADDR);
  }

  private Dataset<Row> sql(String statement) {
    return SESSION.sql(statement.replace("@", "constant_time." + table));
  }

  private void save(String columns, String mode, Map<String, String> options) {
    var writer = sql("SELECT " + columns).write().format("questdb-sf").mode(mode);
    writer.option("addr", ADDR).options(options).save(table);
  }

  private void assertRows(String expected) {
    Dataset<Row> rows = SESSION.read().format("questdb-sf").option("addr", ADDR).load(table);
    assertEquals(
        expected, rows.collectAsList().stream().map(Row::toString).sorted().toList().toString());
  }

  private static void fails(Executable write, String... words) {
    Errors.says(assertThrows(Exception.class, write).getMessage(), words);
  }

  @Test
  void laterWritesOfTheFormatNeedNoOption() {
    save("explode(array(1, 2)) id, 'a' v", "append", CREATES);
    save("1 id, 'b' v", "append", Map.of());
    save("3 id, 'c' v", "append", Map.of("atomic", "on"));
    save(
        "'{\"id\":2,\"v\":\"d\"}' m",
        "append",
        Map.of("json_column", "m", "json_schema", "id INT, v STRING"));
    assertRows("[[1,b], [2,d], [3,c]]");
    save("1 id, 'e' v", "overwrite", Map.of("allow_truncate", "on", "replaceWhere", "id < 3"));
    assertRows("[[1,e], [3,c]]");
  }

  @Test
  void aDynamicOverwriteReplacesAllRows() {
    save("1 id, now() seen", "append", CREATES);
    save(
        "2 id, timestamp(NULL) seen",
        "overwrite",
        Map.of("allow_truncate", "on", "partitionOverwriteMode", "dynamic"));
    assertRows("[[2,null]]");
  }

  @Test
  void anOverwriteAndAnAppendKeepTheNewestVersion() {
    sql("CREATE TABLE @ (id INT, n INT) " + KEYED);
    save(
        "1 id, explode(array(2, 1)) n",
        "overwrite",
        Map.of("allow_truncate", "on", "version_column", "n"));
    assertRows("[[1,2]]");
    save("explode(array(1, 2, 3)) id, 1 n", "append", Map.of("version_column", "n"));
    assertRows("[[1,2], [2,1], [3,1]]");
  }

  @Test
  void theCatalogKeepsTheKeys() {
    sql("CREATE TABLE @ " + KEYED + " AS SELECT explode(array(1, 2, 3)) id, 'a' v");
    sql("INSERT INTO @ VALUES (1, 'b')");
    sql("DELETE FROM @ WHERE id = 2");
    assertRows("[[1,b], [3,a]]");
    sql("REPLACE TABLE @ AS SELECT id, 5 n FROM @");
    sql("INSERT INTO @ VALUES (1, 6)");
    assertRows("[[1,6], [3,5]]");
    assertEquals(
        "[[dedup_keys,id], [timestamp,none]]",
        sql("SHOW TBLPROPERTIES @").collectAsList().toString());
    sql("ALTER TABLE @ SET " + KEYED);
    fails(() -> sql("ALTER TABLE @ SET TBLPROPERTIES (ttl '1 DAY')"), "use DELETE");
  }

  @Test
  void aStreamInUpdateModeTakesTheKeysFromTheTable() throws Exception {
    sql("CREATE TABLE @ (id BIGINT, count BIGINT) " + KEYED);
    TestSpark.stream(6, 2, 1)
        .selectExpr("id % 2 id")
        .groupBy("id")
        .count()
        .writeStream()
        .format("questdb-sf")
        .outputMode("update")
        .option("addr", ADDR)
        .option("checkpointLocation", TestSpark.temporary("cp").toString())
        .trigger(Trigger.AvailableNow())
        .start(table)
        .awaitTermination();
    assertRows("[[0,3], [1,3]]");
  }

  @Test
  void noOtherTimestampIsStored() {
    sql("CREATE TABLE @ (id INT, seen TIMESTAMP) " + KEYED);
    for (var time : List.of(Map.of("timestamp", "seen"), Map.of("server_timestamp", "on"))) {
      fails(() -> save("1 id, now() seen", "append", time), "TABLE_MISMATCH", "timestamp=none");
    }
    assertRows("[]");
  }

  @Test
  void theConstantGoesToNoOtherTable() {
    fails(
        () -> save("1 id", "append", Map.of("create_table", "on", "timestamp", "none")),
        "needs dedup_keys");
    sql("CREATE TABLE @ (id INT, ts TIMESTAMP) TBLPROPERTIES (dedup_keys 'id')");
    fails(() -> save("1 id", "append", CREATES), "TABLE_MISMATCH", "new table");
    assertRows("[]");
  }

  @Test
  void aReplayFillsTheConstant() throws Exception {
    sql("CREATE TABLE @ (id INT, v INT) " + KEYED);
    Path queue = TestSpark.temporary("dlq");
    save(
        "1 id, explode(array(1.0D, 2.5D)) v",
        "append",
        Map.of("on_row_error", "dead_letter", "dead_letter_dir", queue.toString()));
    String letter;
    try (Stream<Path> files = Files.walk(queue)) {
      letter =
          Files.readString(
              files.filter(one -> one.toString().endsWith(".jsonl")).findAny().orElseThrow());
    }
    String line =
        "[{\"table\":\"%s\"},%s]".formatted(table, letter.strip().replace("\"v\":2.5", "\"v\":2"));
    String withTime =
        line.replace("\"v\":2", "\"v\":3,\"_constant_timestamp\":\"2026-01-05T00:00:00Z\"");
    try (RowReplay replay = new RowReplay("ws::addr=" + ADDR + ";")) {
      String[] reasons = replay.send(List.of(line, withTime));
      Errors.says(reasons[0], "with id=1, which differs in column 'v'");
      Errors.says(reasons[1], "timestamp=none");
      assertNull(replay.send(List.of(line.replaceFirst("\\{", "{\"replace\":true,")))[0]);
    }
    assertRows("[[1,2]]");
  }
}
