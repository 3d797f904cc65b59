package org.questdbsf.spark.query;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.query.StreamPlan.Grouping;

@ExtendWith(TestSpark.class)
class GroupingTest {
  private static Dataset<Row> means;

  @BeforeAll
  static void createViews() {
    var rate = TestSpark.SESSION.readStream().format("rate").load();
    rate.selectExpr("timestamp ts", "value % 3 k", "value v")
        .createOrReplaceTempView("grouping_input");
    means =
        sql("SELECT ts, k, avg(v) m, count(*) n FROM grouping_input WHERE v > 0 GROUP BY ts, k");
    means.createOrReplaceTempView("grouping_means");
  }

  private static Dataset<Row> sql(String query) {
    return TestSpark.SESSION.sql(query);
  }

  private static LogicalPlan plan(Dataset<Row> rows) {
    return rows.queryExecution().analyzed();
  }

  private static Grouping groupingOf(Dataset<Row> stream) {
    LogicalPlan query = plan(stream);
    return Grouping.of(StreamPlan.streamingNodes(query), query).orElseThrow();
  }

  private static boolean dropsGroups(Dataset<Row> stream) {
    return groupingOf(stream).dropsGroups();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "true;  SELECT * FROM means WHERE m > 50",
        "true;  SELECT k FROM (SELECT k, m > 50 high FROM means) WHERE high AND k = 1",
        "true;  WITH high AS (SELECT * FROM means WHERE m > 50) SELECT * FROM high",
        "true;  WITH every AS (SELECT * FROM means) SELECT * FROM every WHERE m > 50",
        "true;  SELECT * FROM means ORDER BY m LIMIT 2",
        "true;  SELECT * FROM (SELECT *, rank() OVER (ORDER BY m) r FROM means) WHERE r < 3",
        "true;  SELECT * FROM means JOIN range(3) ON k = id AND m > id",
        "true;  SELECT * FROM means WHERE n > 1 AND n < 5",
        "true;  SELECT * FROM means WHERE NOT n > 1",
        "true;  SELECT * FROM means ANTI JOIN range(3) ON k = id AND n > id",
        "true;  SELECT * FROM means WHERE n > m",
        "true;  SELECT * FROM (SELECT -n n, nullif(m, 1) m FROM means) WHERE n > -5",
        "true;  SELECT * FROM (SELECT nullif(m, 1) m FROM means) WHERE m IS NOT NULL",
        "false; SELECT * FROM means WHERE n >= 2 AND m IS NOT NULL",
        "false; SELECT *, m > 50 high FROM means ORDER BY m",
        "false; SELECT * FROM means WHERE k = 1",
        "false; SELECT * FROM means WHERE ts < current_timestamp()",
        "false; SELECT * FROM means LEFT JOIN range(3) ON m > id",
        "false; SELECT * FROM means JOIN (SELECT * FROM range(9) LIMIT 3) ON k = id"
      })
  void findsWhatDropsAGroup(boolean drops, String query) {
    assertEquals(drops, dropsGroups(sql(query.replace("means", "grouping_means"))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING avg(v) > 50",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING last(v) IS NOT NULL",
        "false; SELECT k FROM grouping_input GROUP BY k HAVING count(*) > 5",
        "false; SELECT k FROM grouping_input GROUP BY k HAVING max(v) > 5 OR min(v) <= 0",
        "false; SELECT k FROM grouping_input GROUP BY k HAVING count_if(v < 0) > 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING count_if(v < 0) < 5",
        "false; SELECT k FROM grouping_input GROUP BY k HAVING sum(if(v < 0, 1, 0)) > 5",
        "false; SELECT k FROM grouping_input GROUP BY k HAVING sum(CASE WHEN v < 0 THEN 1 END) > 5",
        "false; SELECT k FROM grouping_input GROUP BY k HAVING sum(int(v < 0)) >= 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING sum(int(v < 0)) < 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING sum(if(v < 0, 1, -1)) > 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING sum(nvl2(v, 1, v)) > 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING sum(CASE v WHEN 0 THEN v END) > 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING sum(CASE v WHEN 0 THEN 1 ELSE v END)"
            + " > 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING sum(v) > 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING max(v) < 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING min(v) > 5",
        "true;  SELECT k FROM grouping_input GROUP BY k HAVING max(ts) > now()",
        "false; SELECT k, avg(v) FROM grouping_input GROUP BY k HAVING k > 0",
        "false; SELECT k, avg(v) FROM (SELECT * FROM grouping_input LIMIT 9) GROUP BY k",
        "false; SELECT avg(v) FROM grouping_input LIMIT 1"
      })
  void looksOnlyBehindTheAggregation(boolean drops, String query) {
    assertEquals(drops, dropsGroups(sql(query)));
  }

  @ParameterizedTest
  @CsvSource({"false, avg(v)", "false, min(v / 2)", "true, avg(v / 2)", "true, max(v / 2)"})
  void dropnaDropsOnlyAGroupThatCanBecomeNan(boolean drops, String value) {
    String query = "SELECT k, %s a FROM grouping_input GROUP BY k".formatted(value);
    assertEquals(drops, dropsGroups(sql(query).na().drop()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "[x]; (SELECT k, v x FROM input)",
        "[];  (SELECT k, k % 2 x FROM input)",
        "[x]; (SELECT k, k + rand() x FROM input)",
        "[];  (SELECT k, 'one' x FROM input)",
        "[x]; (SELECT k, 'one' x FROM input UNION ALL SELECT k, 'two' FROM input)",
        "[];  (SELECT k, v x FROM input) WHERE x = 1L AND k > 0",
        "[x]; (SELECT k, v x FROM input) WHERE x = 1L OR k > 0",
        "[];  input JOIN (SELECT id, id * 2 x FROM range(3)) ON k = id",
        "[x]; input JOIN (SELECT id, id * 2 x FROM range(3)) ON v = id",
        "[x]; input CROSS JOIN (SELECT id x FROM range(3))"
      })
  void theKeysNeedNoGroupThatFollowsFromThem(String missing, String from) {
    String query = "SELECT k, x, count(*) FROM %s GROUP BY k, x".formatted(from);
    Grouping grouping = groupingOf(sql(query.replace("input", "grouping_input")));
    assertEquals(missing, grouping.missingFrom(List.of("k")).toString());
  }
}
