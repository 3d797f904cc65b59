package org.questdbsf.spark;

import static org.apache.spark.sql.functions.expr;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.spark.TestSpark.SERVER;
import static org.questdbsf.spark.TestSpark.SESSION;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that {@code sf_row_id} is hidden from reads, and that corrected rows keep it. */
@ExtendWith(TestSpark.class)
class RowIdColumnTest {
  private static final String UNCHANGED = "1:1 2:2";

  private final String table = TestSpark.uniqueTable();
  private final String name = "row_ids." + table;
  private final String addr = "127.0.0.1:" + SERVER.port();

  /** The column is in the middle, as in a table whose stream has added another since. */
  @BeforeEach
  void createTable() {
    SESSION.conf().set("spark.sql.catalog.row_ids", QuestDbCatalog.class.getName());
    SESSION.conf().set("spark.sql.catalog.row_ids.addr", addr);
    SERVER.sql(
        ("CREATE TABLE %s (ts TIMESTAMP, sf_row_id UUID, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
                + " DEDUP UPSERT KEYS(ts, sf_row_id)")
            .formatted(table));
    SERVER.sql(
        "INSERT INTO %s SELECT 0::TIMESTAMP, to_uuid(x, 0), x FROM long_sequence(2)"
            .formatted(table));
  }

  /** Takes each row as its value and its ID, which is 1 or 2 if it is an old one. */
  private void assertRows(String expected) {
    SERVER.awaitApplied(table);
    assertEquals(
        expected,
        SERVER.query("SELECT v, sf_row_id::VARCHAR FROM %s ORDER BY v".formatted(table)).stream()
            .map(row -> row[0] + ":" + shortened(String.valueOf(row[1])))
            .collect(Collectors.joining(" ")));
  }

  private static String shortened(String id) {
    return id.matches("[0-]+[12]") || id.equals("null") ? id.replaceAll("[0-]", "") : "new";
  }

  private void assertRejected(String words, Executable write) {
    String message = assertThrows(Exception.class, write).getMessage();
    assertTrue(message.contains(words), message);
    assertRows(UNCHANGED);
  }

  private Dataset<Row> read() {
    return SESSION.read().format("questdb-sf").option("addr", addr).load(table);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          UPDATE $ SET v = 5 WHERE sf_row_id LIKE '%2'                               | 1:1 5:2
          DELETE FROM $ WHERE sf_row_id = '00000000-0000-0000-0000-000000000001'     | 2:2
          MERGE INTO $ t USING $ s ON t.sf_row_id = s.sf_row_id WHEN MATCHED THEN UPDATE SET v = s.v + 2 | 3:1 4:2
          INSERT OVERWRITE $ SELECT ts, max(v) OVER (ORDER BY v) + 2 FROM $          | 3:1 4:2
          INSERT OVERWRITE $ SELECT ts, x FROM VALUES (2, 7) u(v, x) JOIN $ USING (v) | 7:2
          INSERT OVERWRITE $ SELECT * FROM $ UNION ALL SELECT ts, sum(v) FROM $ GROUP BY ts | 1:1 2:2 3:new
          INSERT INTO $ REPLACE WHERE v BETWEEN 2 AND 4 SELECT ts, v + 2 FROM $      | 1:1 3:new 4:2
          REPLACE TABLE $ AS SELECT ts, v + 2 v, 0 more FROM $                       | 3:1 4:2
          INSERT INTO $ SELECT ts, v + 2, sf_row_id FROM $                           | 3:1 4:2
          INSERT INTO $ SELECT ts, uuid(), 3L FROM $ WHERE v = 1                     | 1:1 2:2 3:new
          INSERT INTO $ (v, ts, sf_row_id) SELECT 3, ts, uuid() FROM $ WHERE v = 1   | 1:1 2:2 3:new
          """)
  void aRowKeepsItsIdUnlessItIsANewOne(String statement, String rows) {
    SESSION.sql(statement.replace("$", name));
    assertRows(rows);
  }

  @Test
  void anOverwriteOfTheFormatKeepsTheIdsOfTheRowsThatItReplaces() {
    TestSpark.batch(read().withColumn("v", expr("v + 2")), SERVER.port(), table)
        .mode("overwrite")
        .option("allow_truncate", "on")
        .option("replaceWhere", "v > 1")
        .save();
    assertRows("1:1 3:new 4:2");
  }

  @Test
  void derivedRowsDoNotReplaceTheirSource() {
    assertEquals(List.of("ts", "v"), List.of(read().columns()));
    assertRejected(
        "the rows lack 'sf_row_id'",
        () -> SESSION.sql("INSERT INTO %1$s SELECT ts, v + 2 FROM %1$s".formatted(name)));
    Dataset<Row> all =
        SESSION
            .read()
            .format("questdb-sf")
            .option("addr", addr)
            .option("query", "SELECT * FROM " + table)
            .load();
    assertRejected("comes from a query", all.withColumn("v", expr("v + 2")).writeTo(name)::append);
    Dataset<Row> split = read().selectExpr("ts", "explode(array(v, 9)) v", "sf_row_id");
    assertRejected("ROWS_MERGED", () -> split.writeTo(name).overwrite(expr("true")));
  }

  @Test
  void anOverwriteFromTheCacheMustSelectItsIds() {
    Dataset<Row> cached = read().cache();
    try {
      assertRejected("would lose their IDs", () -> cached.writeTo(name).overwrite(expr("true")));
      assertRejected("would lose their IDs", cached.selectExpr("*", "0 w").writeTo(name)::replace);
    } finally {
      cached.unpersist();
    }
  }

  @Test
  void anOverwriteFromACheckpointMustSelectItsIds() throws Exception {
    Dataset<Row> other = SESSION.sql("SELECT timestamp_seconds(0) ts, 3L v").localCheckpoint();
    Dataset<Row> stored = read().withColumn("ts", expr("ts + INTERVAL 0 DAY")).localCheckpoint();
    for (Dataset<Row> rows :
        List.of(
            stored,
            stored.where("v > 0").localCheckpoint(),
            other.union(read()).localCheckpoint())) {
      assertRejected("would lose their IDs", () -> rows.writeTo(name).overwrite(expr("true")));
    }
    assertRejected("would lose their IDs", stored.writeTo(name)::replace);
    read().selectExpr("*", "sf_row_id").localCheckpoint().writeTo(name).overwrite(expr("true"));
    assertRows(UNCHANGED);
    Dataset<Row> unseen = other.join(read().selectExpr("v w"), expr("v = w"), "left_anti");
    other.union(unseen.localCheckpoint()).writeTo(name).overwrite(expr("true"));
    assertRows("3:new 3:new");
  }

  @Test
  void theShownDefinitionCreatesTheColumn() {
    String shown = SESSION.sql("SHOW CREATE TABLE " + name).first().getString(0);
    SESSION.sql(shown.replace(table, table + "_copy"));
    String ids = "SELECT count() FROM table_columns('%s_copy') WHERE type = 'UUID' AND upsertKey";
    assertEquals(1, TestSpark.number(ids.formatted(table)));
  }

  @Test
  void aNullIdIsAppendedOnlyIfItIsAllowed() throws Exception {
    Dataset<Row> row = SESSION.sql("SELECT timestamp_seconds(0) ts, 3L v, string(NULL) sf_row_id");
    assertRejected("NULL_DEDUP_KEY", row.writeTo(name).option("atomic", "on")::append);
    row.writeTo(name).option("allow", "NULL_DEDUP_KEY").append();
    SESSION.sql("UPDATE %s SET v = 4 WHERE v = 3".formatted(name));
    assertRows("1:1 2:2 4:null");
  }
}
