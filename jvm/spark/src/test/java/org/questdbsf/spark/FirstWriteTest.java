package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.spark.TestSpark.SERVER;
import static org.questdbsf.spark.TestSpark.SESSION;

import java.util.Arrays;
import java.util.List;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No guess changes the table that a write creates, or the times of its rows. */
@ExtendWith(TestSpark.class)
class FirstWriteTest {
  private static final String CATALOG = "first_writes";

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

  @BeforeEach
  void addCatalog() {
    SESSION.conf().set("spark.sql.catalog." + CATALOG, QuestDbCatalog.class.getName());
    SESSION.conf().set("spark.sql.catalog." + CATALOG + ".addr", addr);
  }

  private boolean exists(String name) {
    return !SERVER
        .query("SELECT 1 FROM tables() WHERE table_name = '%s'".formatted(name))
        .isEmpty();
  }

  @Test
  void aGuessedTimestampNeverBecomesAKey() {
    String rows = "SELECT 1 id, now() updated, current_date() day";
    String name = CATALOG + "." + table;
    fails(
        () -> writer(rows, "append", "dedup_keys=id").save(table),
        "CONFIG_MISSING",
        "timestamp=none",
        "[updated, day]");
    fails(
        () ->
            SESSION.sql(
                "CREATE TABLE %s TBLPROPERTIES (dedup_keys 'id') AS %s".formatted(name, rows)),
        "timestamp=none");
    fails(
        () ->
            writer(rows, "append", "dedup_keys=id", "timestamp=updated", "version_column=updated")
                .save(table),
        "CONFIG_CONFLICT",
        "set timestamp=none");
    assertFalse(exists(table));
    writer(rows, "append", "dedup_keys=id,day").save(table);
    assertEquals(
        "[[id], [day]]", stored("SELECT \"column\" FROM table_columns('@') WHERE upsertKey"));
    fails(
        () -> writer(rows, "append", "version_column=day").save(table),
        "CONFIG_CONFLICT",
        "new table");
  }

  @ParameterizedTest
  @ValueSource(strings = {"public.", "Default.", CATALOG + ".", CATALOG + ".public."})
  void aNameOfTheCatalogCreatesNoSecondTable(String prefix) {
    String name = prefix + table;
    String rows = "SELECT now() ts, '%s' target".formatted(name);
    fails(
        () -> writer(rows, "append", "create_table=on").save(name),
        "NAME_INVALID",
        "Write to '" + table + "'");
    fails(
        () -> writer(rows, "append", "timestamp=ts", "table_column=target").save(), "NAME_INVALID");
    assertFalse(exists(name));
    SERVER.sql(
        "CREATE TABLE \"%s\" (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL".formatted(name));
    writer(rows, "append").save(name);
    SERVER.awaitApplied(name);
    assertEquals(
        1, TestSpark.number("SELECT sum(numRows) FROM table_partitions('%s')".formatted(name)));
    SERVER.sql("DROP TABLE \"%s\"".formatted(name));
  }

  @Test
  void aTableThatALaneCreatesHasItsPartitioningBeforeItsRows() {
    String rows =
        "SELECT timestamp_seconds(9) ts, explode(array('us', 'de')) country, '%s' target"
            .formatted(table);
    writer(rows, "append", "timestamp=ts", "table_column=target").partitionBy("country").save();
    writer(
            "SELECT timestamp_seconds(8) ts, 'us' country",
            "overwrite",
            "timestamp=ts",
            "partitionOverwriteMode=dynamic")
        .save(table);
    assertEquals("[[us], [de]]", stored("SELECT country FROM @"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ts TIMESTAMP                        | '2026-01-05T09:00:00Z' | append    | Set timestamp=seen
          ts TIMESTAMP                        | 1767603600000L         | overwrite | timestamp_unit
          ts TIMESTAMP                        | '05/01/2026'           | append    | Set timestamp=seen
          ts TIMESTAMP, seen VARCHAR          | '2026-01-05 09:00'     | append    | Add a column 'ts'
          ts TIMESTAMP, seen VARCHAR          | '1980-01-05'           | append    |
          ts TIMESTAMP                        | 42                     | append    |
          timestamp TIMESTAMP, seen VARCHAR   | '2026-01-05T09:00:00Z' | append    |
          _server_timestamp TIMESTAMP         | '2026-01-05T09:00:00Z' | append    |
          """)
  void rowsWithATimeDoNotGetThatOfTheServer(
      String columns, String value, String mode, String advice) {
    SERVER.sql(
        "CREATE TABLE %s (%s) TIMESTAMP(%s) PARTITION BY DAY WAL"
            .formatted(table, columns, columns.split(" ")[0]));
    var writer = writer("SELECT %s seen".formatted(value), mode);
    if (advice != null) {
      fails(() -> writer.save(table), "CONFIG_MISSING", advice, "server_timestamp=on");
      assertEquals("[[0]]", stored("SELECT count() FROM @"));
      writer.option("server_timestamp", "on");
    }
    writer.save(table);
    assertEquals("[[1]]", stored("SELECT count() FROM @"));
  }

  @ParameterizedTest
  @CsvSource({"symbols=s, '', true", "timestamp=added, '', false", "symbols=s, ', 1 more', false"})
  void aFullOverwriteChoosesAgainOnlyWhatTheConnectorHasChosen(
      String option, String more, boolean chooses) {
    writer("SELECT 'a' s, DATE '1997-03-01' added" + more, "append", option).save(table);
    var overwrite = writer("SELECT 'b' s, DATE '1957-03-04' added", "overwrite");
    if (chooses) {
      overwrite.save(table);
    } else {
      fails(() -> overwrite.save(table), "VALUE_INVALID");
    }
    List<Row> rows =
        SESSION.table(CATALOG + "." + table).selectExpr("s", "string(added)").collectAsList();
    assertEquals(chooses ? "[[b,1957-03-04]]" : "[[a,1997-03-01]]", rows.toString());
    assertEquals(
        option.startsWith("symbols") ? "[[SYMBOL]]" : "[[VARCHAR]]",
        stored("SELECT type FROM table_columns('@') WHERE \"column\" = 's'"));
  }
}
