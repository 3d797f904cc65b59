package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.spark.TestSpark.SERVER;
import static org.questdbsf.spark.TestSpark.SESSION;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.write.start.WritePreview;

/** Writes frames whose names, structs, timestamp and keys the sink has to work out. */
@ExtendWith(TestSpark.class)
class NamesAndKeysTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final String table = TestSpark.uniqueTable();

  /** Options from text like {@code a=1 b=2}, with the server and the table. */
  private Map<String, String> options(String text) {
    Map<String, String> options = new HashMap<>(Map.of("addr", "127.0.0.1:" + SERVER.port()));
    for (String pair : text.split(" ")) {
      options.put(pair.split("=", 2)[0], pair.split("=", 2)[1]);
    }
    if (!options.containsKey("table_column")) {
      options.put("table", table);
    }
    return options;
  }

  private void write(Dataset<Row> rows, String options) {
    rows.write().format("questdb-sf").mode("append").options(options(options)).save();
  }

  private List<String> read(String what) {
    SERVER.awaitApplied(table);
    return SERVER.query("SELECT " + what + " FROM " + table).stream()
        .map(Arrays::toString)
        .sorted()
        .toList();
  }

  private static List<JsonNode> letters(Path dir) throws IOException {
    List<JsonNode> letters = new ArrayList<>();
    try (Stream<Path> files = Files.list(dir)) {
      for (Path file : files.filter(f -> f.toString().endsWith(".jsonl")).toList()) {
        for (String line : Files.readAllLines(file)) {
          letters.add(JSON.readTree(line));
        }
      }
    }
    return letters;
  }

  private void assertRefusedWithoutTable(ErrorCode code, Executable write) {
    SfException error = Errors.within(assertThrows(Exception.class, write));
    assertEquals(code, error.code(), error.getMessage());
    assertEquals(
        0, TestSpark.number("SELECT count() FROM tables() WHERE table_name = '" + table + "'"));
  }

  private void aggregate(String options) throws Exception {
    Dataset<Row> averages =
        TestSpark.stream(14, 2, 1)
            .groupBy(functions.window(functions.col("ts"), "10 seconds"), functions.col("sym"))
            .agg(functions.avg("id"));
    assertTrue(
        TestSpark.sink(averages, SERVER.port(), table)
            .outputMode("update")
            .options(options("timestamp=window.start column_names=clean " + options))
            .start()
            .awaitTermination(Await.MILLIS));
  }

  @ParameterizedTest
  @CsvSource({"update_keys=sym", "'dedup_keys=window.start,sym'"})
  void aWindowedAggregationUpdatesItsRows(String keys) throws Exception {
    aggregate("create_table=on " + keys);
    assertEquals(
        List.of("[7, 45.5, 1600000000000000, 1600000010000000]"),
        read("count(), sum(avg_id), max(window_start::long), max(window_end::long)"));
  }

  @Test
  void updateKeysFindTheTablesNameForTheTimestamp() throws Exception {
    SERVER.sql(
        "CREATE TABLE "
            + table
            + " (sym SYMBOL, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts,"
            + " sym)");
    aggregate("update_keys=window.start,sym");
    assertEquals(List.of("[7, 45.5]"), read("count(), sum(avg_id)"));
  }

  @Test
  void keysThatDifferCreateNoTable() {
    assertRefusedWithoutTable(
        ErrorCode.TABLE_MISMATCH,
        () -> aggregate("create_table=on update_keys=sym dedup_keys=window.end"));
  }

  @ParameterizedTest
  @CsvSource({
    "CONFIG_MISSING, dedup_keys=id",
    "CONFIG_CONFLICT, dedup_keys=id server_timestamp=on",
    "TABLE_MISMATCH, timestamp=ts require_dedup=on"
  })
  void aPlanAndAWriteRefuseAlikeAndCreateNoTable(ErrorCode code, String options) {
    Dataset<Row> rows = TestSpark.rows(1).selectExpr("*", "ts AS seen");
    String all = "create_table=on " + options;
    assertRefusedWithoutTable(code, () -> WritePreview.jsonOf(rows.schema(), options(all), false));
    assertRefusedWithoutTable(code, () -> write(rows, all));
  }

  @Test
  void aBatchTakesTheTablesTimestampOrWarns() throws Exception {
    TestSpark.create(table, "");
    write(TestSpark.rows(1), "server_timestamp=off");
    assertEquals(List.of("[1600000000000000]"), read("ts::long"));
    assertEquals(0, warnings(TestSpark.rows(1), "create_table=on"));
    assertEquals(1, warnings(TestSpark.rows(1).drop("ts"), "create_table=on"));
    assertEquals(0, warnings(TestSpark.rows(1).drop("ts"), "server_timestamp=on"));
  }

  @Test
  void rowsWithoutATimeNeedTheServers() {
    Dataset<Row> rows = TestSpark.rows(1).drop("ts");
    assertRefusedWithoutTable(ErrorCode.CONFIG_MISSING, () -> write(rows, "server_timestamp=off"));
  }

  private int warnings(Dataset<Row> rows, String options) throws Exception {
    return JSON.readTree(WritePreview.jsonOf(rows.schema(), options(options), false))
        .get("warnings")
        .size();
  }

  @Test
  void structsAreFlatInTheTableAndInDeadLetters(@TempDir Path dir) throws IOException {
    Dataset<Row> rows =
        SESSION
            .range(0, 3, 1, 1)
            .selectExpr(
                "named_struct('at', timestamp_micros(nullif(id, 2))) AS `the-time`",
                "if(id = 1, null, named_struct('n', id, 'in', named_struct('s', 'x' || id))) AS a");
    write(
        rows,
        "create_table=on unsupported=flatten column_names=clean timestamp=the-time.at"
            + " on_row_error=dead_letter dead_letter_dir="
            + dir);
    assertEquals(
        List.of("[0, 0, x0]", "[1, -1, none]"),
        read("the_time_at::long, coalesce(a_n, -1), coalesce(a_in_s, 'none')"));
    JsonNode letter = letters(dir).get(0);
    assertEquals("the_time_at", letter.get("timestamp").asText());
    assertEquals(
        "{\"the_time_at\":null,\"a_n\":2,\"a_in_s\":\"x2\"}", letter.get("row").toString());
  }

  @Test
  void aBadTableNameIsAnErrorOfItsRow(@TempDir Path dir) throws IOException {
    Dataset<Row> rows =
        SESSION
            .range(0, 4, 1, 1)
            .selectExpr(
                "id",
                "timestamp_micros(id) AS ts",
                "CASE id WHEN 1 THEN 'hall/7' WHEN 2 THEN cast(X'61FF' AS STRING) ELSE '"
                    + table
                    + "' END AS route");
    write(
        rows,
        "table_column=route timestamp=ts create_table=on on_row_error=dead_letter dead_letter_dir="
            + dir);
    assertEquals(List.of("[0]", "[3]"), read("id"));
    assertEquals(
        List.of("NAME_INVALID route", "NAME_INVALID route"),
        letters(dir).stream()
            .map(l -> l.get("code").asText() + " " + l.get("column").asText())
            .toList());
  }
}
