package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.spark.TestSpark.SERVER;
import static org.questdbsf.spark.TestSpark.SESSION;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.streaming.DataStreamWriter;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.fixture.Logs;

/** A write invents and erases no value, and only a write that would do so is rejected. */
@ExtendWith(TestSpark.class)
class ValueRulesTest {
  private static final String TS = "timestamp_seconds(0) ts";
  private static final String KEYS = "DEDUP UPSERT KEYS(ts, id)";

  private final String table = TestSpark.uniqueTable();
  private final String addr = "127.0.0.1:" + SERVER.port();
  private final String source = TestSpark.temporary("in").toString();
  private final String checkpoint = TestSpark.temporary("cp").toString();

  private void sql(String statement) {
    SERVER.sql(statement.replace("@", table));
    SERVER.awaitApplied(table);
  }

  /** The table has the row with ID 1, which has this value in the column {@code v}. */
  private void create(String type, String value, String keys) {
    sql(
        "CREATE TABLE @ (ts TIMESTAMP, id LONG, v %s) TIMESTAMP(ts) PARTITION BY DAY WAL %s"
            .formatted(type, keys));
    sql("INSERT INTO @ VALUES (0, 1, %s)".formatted(value));
  }

  private String stored(String columns) {
    SERVER.awaitApplied(table);
    String query = "SELECT %s FROM %s ORDER BY id".formatted(columns, table);
    return Arrays.deepToString(SERVER.query(query).toArray());
  }

  private void save(Dataset<Row> rows, String mode, Map<String, String> options) {
    var writer = rows.write().format("questdb-sf").mode(mode).option("addr", addr).options(options);
    (options.containsKey("table_column") ? writer : writer.option("table", table)).save();
  }

  private void append(String columns, Map<String, String> options) {
    save(SESSION.sql("SELECT " + columns), "append", options);
  }

  private void inCatalog(String statement) {
    SESSION.conf().set("spark.sql.catalog.value_rules", QuestDbCatalog.class.getName());
    SESSION.conf().set("spark.sql.catalog.value_rules.addr", addr);
    SESSION.sql(statement.replace("@", "value_rules." + table));
  }

  private static void fails(Executable write, String... words) {
    Errors.says(assertThrows(Exception.class, write).getMessage(), words);
  }

  @ParameterizedTest
  @CsvSource({"VARCHAR, '''x'''", "BOOLEAN, true", "SHORT, 3", "DOUBLE[], ARRAY[1.0]"})
  void anAppendFailsOnlyIfItWouldEraseAValue(String type, String value) {
    create(type, value, KEYS);
    Map<String, String> zeros = Map.of("nulls_boolean", "zero", "nulls_short", "zero");
    final String before = stored("id, cast(v AS VARCHAR)");
    fails(() -> append(TS + ", explode(array(1L, 2L)) id", zeros), "COLUMNS_OMITTED", "[v]");
    assertEquals(before, stored("id, cast(v AS VARCHAR)"));
    append(TS + ", 2L id", zeros);
    append(TS + ", 2L id", zeros); // replaces a row that has no value
    assertEquals("[[1], [2]]", stored("id"));
  }

  @Test
  void anAppendThatIsStagedForTheCheckHasTheRulesOfAnyAppend() {
    create("INT", "7", KEYS);
    String rows = TS + ", 2L id, explode(array(1, 2)) w";
    fails(() -> append(rows, Map.of()), "ROWS_MERGED", "No row was stored");
    append(rows, Map.of("atomic_max_bytes", "1", "allow", "ROWS_MERGED"));
    assertEquals("[[1, 7, null], [2, null, 2]]", stored("id, v, w"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "allow", "overwrite"})
  void valuesAreErasedOnRequest(String how) {
    create("INT", "7", KEYS);
    Dataset<Row> rows = SESSION.sql("SELECT " + TS + ", 1L id");
    switch (how) {
      case "null" -> save(rows.selectExpr("*", "NULL v"), "append", Map.of());
      case "allow" -> save(rows, "append", Map.of("allow", "COLUMNS_OMITTED"));
      default -> save(rows, "overwrite", Map.of("allow_truncate", "on"));
    }
    assertEquals("[[1, null]]", stored("id, v"));
  }

  @Test
  void sqlFollowsTheRulesAndMayStoreNumbersAsText() {
    create("VARCHAR", "'x'", KEYS);
    String row = "VALUES (timestamp_seconds(0), 1";
    fails(
        () -> inCatalog("INSERT INTO @ (ts, id) " + row + ")"),
        "SET spark.sql.catalog.value_rules.allow=COLUMNS_OMITTED");
    fails(() -> inCatalog("ALTER TABLE @ ADD COLUMN paid BOOLEAN"), "nulls_boolean=zero");
    Dataset<Row> number = SESSION.sql("SELECT " + TS + ", 1L id, 2.5D v");
    fails(() -> number.writeTo("value_rules." + table).append(), "as text");
    assertEquals("[[x]]", stored("v"));
    inCatalog("INSERT INTO @ " + row + ", 9.5D)");
    assertEquals("[[9.5]]", stored("v"));
    inCatalog("INSERT INTO @ (ts, id, v) " + row + ", 8)");
    assertEquals("[[8]]", stored("v"));
    inCatalog("TRUNCATE TABLE @");
    inCatalog("ALTER TABLE @ ADD COLUMN paid BOOLEAN");
  }

  private void feed(long id) {
    SESSION.range(id, id + 1, 1, 1).write().mode("append").parquet(source);
  }

  private StreamingQuery start(boolean inForeachBatch) throws Exception {
    DataStreamWriter<Row> writer =
        SESSION.readStream().schema("id LONG").parquet(source).selectExpr(TS, "id").writeStream();
    writer.option("checkpointLocation", checkpoint);
    VoidFunction2<Dataset<Row>, Long> each = (rows, batch) -> save(rows, "append", Map.of());
    return inForeachBatch
        ? writer.foreachBatch(each).start()
        : writer.format("questdb-sf").option("addr", addr).option("timestamp", "ts").start(table);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAddedColumnStopsOnlyARestartAfterItHasValues(boolean inForeachBatch) throws Exception {
    create("INT", "null", KEYS);
    feed(2);
    StreamingQuery running = start(inForeachBatch);
    running.processAllAvailable();
    sql("ALTER TABLE @ ADD COLUMN paid BOOLEAN");
    running.stop();
    feed(3);
    running = start(inForeachBatch);
    running.processAllAvailable();
    sql("ALTER TABLE @ ADD COLUMN open BOOLEAN");
    sql("INSERT INTO @ (ts, id, v, open) VALUES (0, 1, 7, true)");
    feed(4);
    running.processAllAvailable();
    running.stop();
    feed(1);
    fails(() -> start(inForeachBatch).processAllAvailable(), "nulls_boolean=zero");
    sql("ALTER TABLE @ DROP COLUMN open");
    fails(() -> start(inForeachBatch).processAllAvailable(), "COLUMNS_OMITTED");
    assertEquals("[[1, 7], [2, null], [3, null], [4, null]]", stored("id, v"));
  }

  @ParameterizedTest
  @CsvSource({"false, v", "true, v", "false, added", "true, added"})
  void aRunningStreamStopsBeforeItErasesALaterValue(boolean inForeachBatch, String column)
      throws Exception {
    create("INT", "null", KEYS);
    if (column.equals("added")) {
      sql("ALTER TABLE @ DROP COLUMN v");
    }
    feed(2);
    StreamingQuery running = start(inForeachBatch);
    running.processAllAvailable();
    sql("ALTER TABLE @ ADD COLUMN added INT");
    sql("UPDATE @ SET %s = 7 WHERE id = 1".formatted(column));
    feed(3);
    running.processAllAvailable();
    feed(1);
    fails(running::processAllAvailable, "COLUMNS_OMITTED", "would erase");
    assertEquals("[[1, 7], [2, null], [3, null]]", stored("id, " + column));
  }

  @ParameterizedTest
  @CsvSource({
    "INT, 7, 0 n, would erase",
    "BOOLEAN, true, 0 n, nulls_boolean=zero",
    "VARCHAR, 7::VARCHAR, 2.5D v, as text"
  })
  void aRoutedStreamHasTheRulesOfAnyOther(String type, String value, String column, String words)
      throws Exception {
    create(type, value, KEYS);
    final String before = stored("*");
    feed(1);
    StreamingQuery routed =
        SESSION
            .readStream()
            .schema("id LONG")
            .parquet(source)
            .selectExpr(TS, "id", column, "'%s' target".formatted(table))
            .writeStream()
            .format("questdb-sf")
            .options(
                Map.of(
                    "addr",
                    addr,
                    "timestamp",
                    "ts",
                    "table_column",
                    "target",
                    "checkpointLocation",
                    checkpoint))
            .start();
    fails(routed::processAllAvailable, words);
    assertEquals(before, stored("*"));
  }

  @Test
  void aDroppedColumnDoesNotEndTheCheckOfTheOthers() throws Exception {
    create("INT", "null", KEYS);
    sql("ALTER TABLE @ ADD COLUMN note INT");
    feed(2);
    StreamingQuery running = start(/* inForeachBatch= */ false);
    running.processAllAvailable();
    sql("ALTER TABLE @ DROP COLUMN note");
    sql("ALTER TABLE @ ADD COLUMN other INT");
    sql("UPDATE @ SET v = 7 WHERE id = 1");
    feed(1);
    fails(running::processAllAvailable, "COLUMNS_OMITTED", "would erase");
  }

  @Test
  void aStreamThatCannotEraseValuesRunsWithoutAWarning() throws Exception {
    create("INT", "null", KEYS);
    String log =
        Logs.of(() -> {
          runStream(2);
          sql("INSERT INTO @ VALUES (1, 3, 7)");
          runStream(3);
        });
    assertFalse(log.contains("COLUMNS_OMITTED"), log);
    assertEquals("[[4, 7]]", Arrays.deepToString(totals()));
  }

  /** Runs a stream of the rows that this query adds to its source, keyed by a name and an ID. */
  private void streamKeyed(String query) throws Exception {
    Dataset<Row> added = SESSION.sql(query);
    added.write().mode("append").parquet(source);
    TestSpark.sink(
            SESSION.readStream().schema(added.schema()).parquet(source), SERVER.port(), table)
        .option("checkpointLocation", checkpoint)
        .start()
        .awaitTermination();
  }

  @ParameterizedTest
  @CsvSource({"TIMESTAMP, SYMBOL", "TIMESTAMP_NS, VARCHAR"})
  void aRestartedStreamFailsOnlyAtTheKeysOfAStoredValue(String time, String text) throws Exception {
    sql(
        ("CREATE TABLE @ (ts %s, name %s, id LONG, v INT, k0 INT) TIMESTAMP(ts) PARTITION BY DAY"
                + " WAL DEDUP UPSERT KEYS(ts, name, id)")
            .formatted(time, text));
    String rows = "SELECT timestamp_micros(id) ts, '%s' name, %sL id FROM range(%s)";
    streamKeyed(rows.formatted("b", 1, "1"));
    // Another feed, with more keys than one query fetches.
    sql(
        "INSERT INTO @ (ts, name, id, v, k0) SELECT cast(x - 1 AS TIMESTAMP), 'a', 1,"
            + " CASE WHEN x < 20000 THEN 1 END, CASE WHEN x = 20000 THEN 1 END"
            + " FROM long_sequence(20000)");
    streamKeyed(rows.formatted("b", 1, "19999, -1, -1, 1"));
    streamKeyed(rows.formatted("a", 2, "0, 20000, 1000"));
    assertEquals("[[40020, 19999]]", Arrays.deepToString(totals()));
    String erasing =
        "SELECT timestamp_micros(id) ts, if(id = 19999, 'a', 'b') name, 1L id"
            + " FROM range(19999, -1, -1, 1)";
    fails(() -> streamKeyed(erasing), "COLUMNS_OMITTED", "[v, k0]", "00:00:00.019999Z");
    assertEquals("[[40020, 19999]]", Arrays.deepToString(totals()));
    assertEquals(1L, SERVER.query("SELECT count(k0) FROM " + table).get(0)[0]);
  }

  @Test
  void aKeyThatCannotBeComparedCountsAsEqual() throws Exception {
    sql(
        "CREATE TABLE @ (ts TIMESTAMP, id DOUBLE, v INT) TIMESTAMP(ts) PARTITION BY DAY WAL "
            + KEYS);
    streamKeyed("SELECT " + TS + ", 0.1D id");
    sql("UPDATE @ SET v = 7");
    fails(() -> streamKeyed("SELECT " + TS + ", 0.1D id"), "COLUMNS_OMITTED");
    assertEquals("[[1, 7]]", Arrays.deepToString(totals()));
  }

  private void runStream(long id) throws Exception {
    feed(id);
    StreamingQuery running = start(false);
    running.processAllAvailable();
    running.stop();
  }

  private Object[] totals() {
    SERVER.awaitApplied(table);
    return SERVER.query("SELECT count(), sum(v) FROM " + table).toArray();
  }

  @Test
  void aCopyThatLacksRowIdsIsToldToSelectThem() {
    String advice = "select(\"*\", \"sf_row_id\")";
    fails(
        () -> append(TS + ", 1L id", Map.of("timestamp", "ts", "dedup_keys", "sf_row_id")), advice);
    sql(
        "CREATE TABLE @ (ts TIMESTAMP, id LONG, sf_row_id UUID) TIMESTAMP(ts) PARTITION BY DAY"
            + " WAL");
    fails(() -> inCatalog("INSERT INTO @ SELECT " + TS + ", 1L id"), "SELECT *, sf_row_id", advice);
    assertEquals("[]", stored("id"));
  }

  @Test
  void aStreamWithRowIdsMayLackAColumn() throws Exception {
    sql(
        "CREATE TABLE @ (ts TIMESTAMP, id LONG, v INT, sf_row_id UUID) TIMESTAMP(ts)"
            + " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, sf_row_id)");
    sql("INSERT INTO @ (ts, id, v) VALUES (0, 1, 7)");
    feed(2);
    Dataset<Row> rows = SESSION.readStream().schema("id LONG").parquet(source).selectExpr(TS, "id");
    TestSpark.sink(rows, SERVER.port(), table)
        .option("exactly_once", "on")
        .start()
        .awaitTermination();
    assertEquals("[[1, 7], [2, null]]", stored("id, v"));
  }

  @ParameterizedTest
  @CsvSource({"BOOLEAN, true, nulls_boolean", "BYTE, 1, nulls_byte", "SHORT, 1, nulls_short"})
  void aColumnWithoutNullIsOmittedOrAddedOnlyWithItsOption(String type, String value, String option)
      throws Exception {
    create(type, value, "");
    String added = "%s, 3L id, %2$s v, %2$s w".formatted(TS, value);
    fails(() -> append(TS + ", 2L id", Map.of()), "TABLE_MISMATCH", option + "=zero");
    fails(() -> append(added, Map.of("column_types", "w " + type)), "'w'", option + "=zero");
    assertEquals("[[1]]", stored("id"));
    String log = Logs.of(() -> append(TS + ", 2L id", Map.of(option, "zero")));
    assertFalse(log.contains("OPTION_IGNORED"), log);
    append(added, Map.of("column_types", "w " + type, option, "zero"));
    assertEquals("[[1], [2], [3]]", stored("id"));
  }

  @Test
  void anOverwriteOfAllRowsMayAddAFlag() {
    create("INT", "7", "");
    Dataset<Row> rows = SESSION.sql("SELECT " + TS + ", 2L id, true paid");
    save(rows, "overwrite", Map.of("allow_truncate", "on"));
    assertEquals("[[2, true]]", stored("id, paid"));
  }

  @ParameterizedTest
  @CsvSource({
    "BOOLEAN, 1 w, nulls_boolean=zero",
    "VARCHAR, 2.5D v, as text",
    "INT, true w, the new column",
    "TIMESTAMP, localtimestamp() v, ntz_zone=UTC"
  })
  void aTaskChecksATableThatRowsName(String type, String column, String words) {
    create(type, "null", "");
    Map<String, String> options =
        Map.of(
            "table_column", "name",
            "timestamp", "ts",
            "on_row_error", "dead_letter",
            "dead_letter_dir", source);
    fails(() -> append("%s, 2L id, '%s' name, %s".formatted(TS, table, column), options), words);
    assertEquals("[[1]]", stored("id"));
  }

  private void route(Dataset<Row> rows, String... more) {
    Map<String, String> options = new HashMap<>(Map.of("table_column", "name", "timestamp", "ts"));
    for (int i = 0; i < more.length; i += 2) {
      options.put(more[i], more[i + 1]);
    }
    save(rows.selectExpr("*", "'%s' name".formatted(table)), "append", options);
  }

  @Test
  void aTaskErasesNoValueInATableThatRowsName() {
    create("INT", "7", KEYS);
    Dataset<Row> rows = SESSION.sql("SELECT " + TS + ", 1L id");
    fails(() -> route(rows), "COLUMNS_OMITTED", "[v]");
    assertEquals("[[1, 7]]", stored("id, v"));
    route(rows.selectExpr("*", "NULL v"));
    assertEquals("[[1, null]]", stored("id, v"));
    route(rows); // the column is empty now
  }

  @Test
  void tasksMayAddAFlagToAnEmptyTable() {
    create("INT", "7", "");
    sql("TRUNCATE TABLE @");
    route(SESSION.range(0, 4, 1, 4).selectExpr(TS, "id", "true w"));
    assertEquals("[[true], [true], [true], [true]]", stored("w"));
  }

  @Test
  void aTaskRequiresTheKeysOfATableThatMessagesName() {
    create("INT", "7", KEYS);
    String[] json = {"json_column", "m", "json_schema", "id LONG, v INT"};
    fails(() -> route(SESSION.sql("SELECT " + TS + ", '{\"v\": 1}' m"), json), "NULL_DEDUP_KEY");
    route(SESSION.sql("SELECT " + TS + ", '{\"id\": null, \"v\": 2}' m"), json);
    assertEquals("[[2, 9]]", Arrays.deepToString(totals()));
  }

  @Test
  void aTaskChecksTheKafkaKeysOfATableThatRowsName() {
    sql(
        "CREATE TABLE @ (ts TIMESTAMP, v INT, topic SYMBOL, \"partition\" INT, \"offset\" LONG)"
            + " TIMESTAMP(ts) PARTITION BY DAY WAL"
            + " DEDUP UPSERT KEYS(ts, topic, \"partition\", \"offset\")");
    sql("INSERT INTO @ VALUES (0, 7, 'a', 0, 0)");
    Dataset<Row> read = SESSION.read().format("questdb-sf").option("addr", addr).load(table);
    Dataset<Row> changed = read.selectExpr("ts", "v + 1 v", "topic", "partition", "offset");
    fails(() -> route(changed), "KAFKA_KEYS_COPIED");
    String nullKey = "SELECT %s, 1 v, string(NULL) topic, 0 partition, 0L offset".formatted(TS);
    fails(() -> route(SESSION.sql(nullKey)), "NULL_DEDUP_KEY");
    assertEquals("[[1, 7]]", Arrays.deepToString(totals()));
    route(changed, "allow", "KAFKA_KEYS_COPIED");
    assertEquals("[[1, 8]]", Arrays.deepToString(totals()));
  }

  @Test
  void onlyRowsWithoutATimestampGetTheServersUnasked() {
    create("TIMESTAMP", "null", "");
    fails(() -> append("now() seen, 2L id", Map.of()), "CONFIG_MISSING", "timestamp=seen");
    fails(() -> append("current_date() day, 2L id", Map.of()), "timestamp=day");
    fails(() -> append("now() v, 2L id", Map.of()), "Add a column 'ts'");
    append("3L id", Map.of());
    append("now() v, 4L id", Map.of("server_timestamp", "on"));
    assertEquals("[[1], [3], [4]]", stored("id"));
  }

  @Test
  void theHiddenTimestampIsAlwaysTheServers() {
    inCatalog("CREATE TABLE @ (id BIGINT, a TIMESTAMP, b TIMESTAMP)");
    append("now() a, 1L id", Map.of());
    assertEquals("[[1]]", stored("id"));
  }

  @Test
  void aNewTableTakesTheOnlyTimestamp() {

    for (int run = 0; run < 2; run++) {
      append("timestamp_seconds(5) seen, current_date() day, 1L id", Map.of());
    }
    assertEquals("[[5000000], [5000000]]", stored("cast(seen AS LONG)"));
    String designated = "SELECT designatedTimestamp FROM tables() WHERE table_name = '%s'";
    assertEquals("seen", SERVER.query(designated.formatted(table)).get(0)[0]);
  }
}
