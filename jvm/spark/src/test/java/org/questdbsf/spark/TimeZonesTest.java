package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.spark.sql.SfSql;

/** Dates, local times and nanoseconds keep their meaning in a session in New York. */
@ExtendWith(TestSpark.class)
class TimeZonesTest {
  private static final String ADDR = "127.0.0.1:" + TestSpark.SERVER.port();
  private static final String NOON = "TIMESTAMP_NTZ '2026-01-05 12:00:00'";
  private static final String DAY = "DATE '2026-01-05'";
  private static final String UPSERT =
      " s ON t.ts = s.ts WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *";

  private final String table = TestSpark.uniqueTable();
  private SparkSession spark;

  @BeforeEach
  void begin() {
    useCatalog(Map.of());
  }

  @AfterEach
  void end() {
    SparkSession.setActiveSession(TestSpark.SESSION);
  }

  private void useCatalog(Map<String, String> options) {
    spark = TestSpark.SESSION.newSession();
    SparkSession.setActiveSession(spark);
    spark.conf().set("spark.sql.catalog.q", QuestDbCatalog.class.getName());
    spark.conf().set("spark.sql.catalog.q.addr", ADDR);
    options.forEach((key, value) -> spark.conf().set("spark.sql.catalog.q." + key, value));
  }

  private List<String> sql(String statement) {
    return texts(spark.sql(statement.replace("@", "q." + table)));
  }

  private static List<String> texts(Dataset<Row> rows) {
    return rows.collectAsList().stream().map(row -> row.mkString(" ")).toList();
  }

  private void assertRejected(String statement, String... words) {
    Exception error = assertThrows(RuntimeException.class, () -> sql(statement), statement);
    Errors.says(error.getMessage(), words);
  }

  private void create(String time) {
    TestSpark.SERVER.sql(
        "CREATE TABLE %s (ts %s, n INT) TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts)"
            .formatted(table, time));
  }

  private List<String> storedHours() {
    return sql("SELECT unix_seconds(ts) div 3600 % 24, n FROM @ ORDER BY ts");
  }

  @Test
  void queriesViewsAndStatementsKeepRecordedTypes() {
    useCatalog(Map.of("ntz_zone", "Asia/Tokyo"));
    sql("CREATE TABLE @ (day DATE, wall TIMESTAMP_NTZ, n INT) PARTITIONED BY (days(day))");
    sql("INSERT INTO @ VALUES (%s, %s, 1)".formatted(DAY, NOON));
    String query =
        "SELECT day, wall w, dateadd('h', 5, day) wall FROM %s LATEST ON day PARTITION BY n"
            .formatted(table);
    TestSpark.SERVER.sql("CREATE VIEW %s_v AS (%s)".formatted(table, query));
    useCatalog(Map.of());
    for (Dataset<Row> rows :
        List.of(
            spark.read().format("questdb-sf").option("addr", ADDR).option("query", query).load(),
            spark.table("q." + table + "_v"),
            SfSql.execute(spark, "SELECT * FROM " + table + "_v"))) {
      assertEquals(
          List.of("2026-01-05 2026-01-05 12:00:00 2026-01-05 00:00:00"),
          texts(rows.where("day = " + DAY).selectExpr("string(day)", "string(w)", "string(wall)")));
    }
  }

  @Test
  void appendAndMergeNeedAZoneAndThenAgree() {
    create("TIMESTAMP");
    for (String time : List.of(NOON, DAY)) {
      String fix = time.equals(DAY) ? "column_types=ts DATE" : "ntz_zone=UTC";
      String setting = "SET spark.sql.catalog.q." + fix;
      assertRejected("INSERT INTO @ VALUES (%s, 1)".formatted(time), setting, "'ts'");
      assertRejected("MERGE INTO @ t USING (SELECT %s ts, 2 n)".formatted(time) + UPSERT, "CAST");
    }
    useCatalog(Map.of("ntz_zone", "Asia/Tokyo"));
    assertRejected("INSERT INTO @ VALUES (%s, 1)".formatted(DAY), "column_types='ts DATE'");
    useCatalog(Map.of("ntz_zone", "Asia/Tokyo", "column_types", "ts TIMESTAMP"));
    for (String time : List.of(NOON, DAY)) {
      sql("INSERT INTO @ VALUES (%s, 1)".formatted(time));
      sql("MERGE INTO @ t USING (SELECT %s ts, 2 n)".formatted(time) + UPSERT);
    }
    assertEquals(List.of("0 2", "3 2"), storedHours());
  }

  @Test
  void datesThatAreStoredAsAdvisedEqualTheirDays() {
    create("TIMESTAMP");
    sql("SET spark.sql.catalog.q.column_types=ts DATE");
    sql("INSERT INTO @ SELECT %s + int(id), 1 FROM range(3)".formatted(DAY));
    sql("MERGE INTO @ t USING (SELECT %s ts, 2 n)".formatted(DAY) + UPSERT);
    sql("UPDATE @ SET n = 3 WHERE ts = DATE '2026-01-06'");
    sql("DELETE FROM @ WHERE ts = DATE '2026-01-07'");
    assertEquals(List.of("2"), sql("SELECT n FROM @ WHERE ts = " + DAY));
    sql("RESET spark.sql.catalog.q.column_types");
    assertEquals(List.of("0 2", "0 3"), storedHours());
  }

  @Test
  void datesForADateColumnNeedItsRecordOrColumnTypes() {
    create("TIMESTAMP");
    TestSpark.SERVER.sql("ALTER TABLE %s ADD COLUMN due DATE".formatted(table));
    String row = "SELECT timestamp_seconds(1) ts, 1 n, %s due".formatted(DAY);
    String update = "UPDATE @ SET due = DATE '2026-01-06'";
    assertRejected("INSERT INTO @ " + row, "CONFIG_MISSING", "column_types='due DATE'");
    assertRejected(update, "column_types");
    assertRejected("MERGE INTO @ t USING (%s)".formatted(row) + UPSERT, "column_types");
    useCatalog(Map.of("column_types", "due DATE"));
    sql("INSERT INTO @ " + row);
    assertEquals(List.of("1"), sql("SELECT n FROM @ WHERE due = " + DAY));
    sql(update);
    assertEquals(List.of("2026-01-06"), sql("SELECT string(due) FROM @"));

    useCatalog(Map.of());
    sql("CREATE TABLE @_own TBLPROPERTIES (column_types 'due DATE') AS " + row);
    sql("INSERT INTO @_own " + row);
    assertEquals(List.of("2"), sql("SELECT count(*) FROM @_own WHERE due = " + DAY));
  }

  @Test
  void mergeKeepsAnExplicitCastAndAConstantBound() {
    create("TIMESTAMP");
    sql("INSERT INTO @ VALUES (CAST(%s AS TIMESTAMP), 1)".formatted(NOON));
    sql(
        ("MERGE INTO @ t USING (SELECT %s ts) s ON t.ts = CAST(s.ts AS TIMESTAMP) AND t.ts >= %s"
                + " WHEN MATCHED THEN UPDATE SET n = 2")
            .formatted(NOON, DAY));
    assertEquals(List.of("17 2"), storedHours());
  }

  @Test
  void mergeRejectsWhatAClockChangeRepeatsOrSkips() {
    create("TIMESTAMP");
    useCatalog(Map.of("ntz_zone", "Europe/Oslo"));
    String merge = "MERGE INTO @ t USING (SELECT TIMESTAMP_NTZ '%s 02:30:00' ts, 1 n)" + UPSERT;
    assertRejected(merge.formatted("2026-10-25"), "allow=AMBIGUOUS_LOCAL_TIME");
    assertRejected(merge.formatted("2026-03-29"), "does not fit");
    sql("SET spark.sql.catalog.q.allow=AMBIGUOUS_LOCAL_TIME");
    sql(merge.formatted("2026-10-25"));
    sql("RESET spark.sql.catalog.q.allow");
    assertRejected(merge.formatted("2026-10-25"), "allow=AMBIGUOUS_LOCAL_TIME");
    assertEquals(List.of("0 1"), storedHours());
  }

  @Test
  void nanosecondsAreNotUsedAsATime() {
    create("TIMESTAMP_NS");
    sql("INSERT INTO @ VALUES (1767614400000000000, 1)");
    for (String statement :
        List.of(
            "SELECT * FROM @ WHERE ts >= '2026-01-01'",
            "SELECT * FROM @ WHERE ts BETWEEN '2026-01-01' AND '2027-01-01'",
            "SELECT * FROM @ WHERE ts IN ('2026-01-05 12:00:00')",
            "SELECT * FROM @ WHERE ts < unix_timestamp()",
            "SELECT to_timestamp(t) FROM (SELECT ts t FROM @)",
            "SELECT to_date(ts) FROM @",
            "SELECT (SELECT max(CAST(ts AS TIMESTAMP)) FROM @)",
            "SELECT CAST(max(ts) AS TIMESTAMP) FROM @",
            "SELECT n FROM @ GROUP BY n HAVING min(ts) >= '2026-01-01'",
            "SELECT to_timestamp(t) FROM (SELECT max_by(ts, n) t FROM @)",
            "WITH w AS (SELECT lag(ts) OVER (ORDER BY n) t FROM @) SELECT to_date(t) FROM w",
            "SELECT 1 WHERE unix_timestamp() > (SELECT coalesce(max(ts), 0L) FROM @)",
            "DELETE FROM @ WHERE ts >= '2026-01-01'",
            "UPDATE @ SET n = 2 WHERE ts >= '2026-01-01'",
            "UPDATE @ SET ts = now()",
            "UPDATE @ SET ts = CAST(now() AS BIGINT)")) {
      assertRejected(statement, "nanos=timestamp");
    }
    assertEquals(
        List.of("2026-01-05 07:00:00 1"),
        sql("SELECT string(timestamp_micros(ts div 1000)), n FROM @ WHERE ts > '17'"));
    assertEquals(
        List.of("2026 1969"),
        sql(
            "SELECT year(timestamp_micros(max(ts) div 1000)), year(timestamp(max_by(n, ts)))"
                + " FROM @"));
  }
}
