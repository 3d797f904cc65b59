package org.questdbsf.spark.query;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.Map;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.types.StructField;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.spark.TestSpark;

/** Which declared lengths hold for the result of a query. Spark only analyzes the queries. */
@ExtendWith(TestSpark.class)
class OutdatedLengthsTest {
  /** The second input has other texts for {@code code} and {@code kind}. */
  private static final String UNITED =
      "SELECT * FROM places UNION ALL SELECT now(), 'unknown', 'x', kept FROM places";

  private static final Map<String, String> ONLY_KEPT = Map.of("kept", "varchar(3)");

  @BeforeAll
  static void createPlaces() {
    sql(
        "CREATE TABLE places (ts TIMESTAMP, code VARCHAR(3), kind CHAR(2), kept VARCHAR(3))"
            + " USING parquet");
    sql("CREATE TEMPORARY VIEW all_places AS " + UNITED);
  }

  @AfterAll
  static void dropPlaces() {
    sql("DROP VIEW all_places");
    sql("DROP TABLE places");
  }

  /** In a query, %s is {@link #UNITED}. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT * FROM all_places",
        "SELECT ts, c code, k kind, kept FROM (%s) u (ts, c, k, e) JOIN (SELECT kept FROM places)",
        "WITH u AS (%s) SELECT max(ts) ts, code, kind, kept FROM u"
            + " GROUP BY ROLLUP (code, kind, kept) HAVING grouping_id() = 0",
        "SELECT * FROM places WHERE false UNION SELECT * FROM (%s)",
        "SELECT ts, CASE id WHEN 0 THEN code ELSE 'unknown' END code,"
            + " coalesce(if(id = 0, kind, NULL), 'x') kind, kept FROM places, range(2)"
      })
  void otherTextsFreeAColumnOfItsLength(String query) {
    assertEquals(ONLY_KEPT, lengthsOf(sql(query.replace("%s", UNITED))));
  }

  @Test
  void aUnionByNameFreesTheColumnsOfThoseNames() {
    Dataset<Row> more = sql("SELECT 'x' kind, kept, 'unknown' code, ts FROM places");
    assertEquals(ONLY_KEPT, lengthsOf(sql("TABLE places").unionByName(more)));
  }

  private static Dataset<Row> sql(String statement) {
    return TestSpark.SESSION.sql(statement);
  }

  /** The lengths that a write of these rows is told, by column. */
  private static Map<String, String> lengthsOf(Dataset<Row> rows) {
    var outdated = OutdatedLengths.in(rows.queryExecution().analyzed());
    Map<String, String> lengths = new HashMap<>();
    for (StructField field : OutdatedLengths.removed(rows.schema(), outdated).fields()) {
      if (field.metadata().contains(OutdatedLengths.NOTE)) {
        lengths.put(field.name(), field.metadata().getString(OutdatedLengths.NOTE));
      }
    }
    return lengths;
  }
}
