package org.questdbsf.spark.query;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.spark.TestSpark;

/** In each query, the first column is the key. */
@ExtendWith(TestSpark.class)
class StableKeysTest {
  @BeforeAll
  static void registerFunction() {
    TestSpark.SESSION.udf().register("opaque", (UDF1<Long, Long>) n -> n, DataTypes.LongType);
  }

  private static LogicalPlan plan(Dataset<Row> rows) {
    return rows.queryExecution().analyzed();
  }

  private static boolean isStable(Dataset<Row> rows) throws Exception {
    return StableKeys.in(plan(rows), null, List.of(0));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "true; SELECT id, uuid(), opaque(id) FROM range(9) WHERE id > 1 DISTRIBUTE BY id",
        "true; SELECT id % 2, avg(id), first(id) FROM range(9) GROUP BY 1",
        "true; SELECT max(id), sum(id) FROM range(9) GROUP BY id % 2",
        "true; SELECT a.id, rand() FROM range(9) a JOIN range(9) b ON a.id = b.id",
        "true; SELECT id, row_number() OVER (ORDER BY id % 2) FROM range(9)",
        "true; SELECT id, 'a' FROM range(9) UNION ALL SELECT 1L, uuid()",
        "false; SELECT r + 1 FROM (SELECT rand() r FROM range(9))",
        "false; SELECT opaque(id) FROM range(9)",
        "false; SELECT id FROM range(9) WHERE opaque(id) > 1",
        "false; SELECT id FROM (SELECT id, rand() r FROM range(9)) WHERE r < .5",
        "false; SELECT first(id) FROM range(9) GROUP BY id % 2",
        "false; SELECT max(id) FROM (SELECT id, rand() < .5 r FROM range(9)) GROUP BY r",
        "false; SELECT id FROM (SELECT id, rank() OVER (ORDER BY id) n FROM range(9)) WHERE n = 1",
        "false; SELECT id, explode(a) FROM (SELECT id, shuffle(array(1, 2)) a FROM range(9))",
        "false; SELECT 'a' UNION ALL SELECT uuid()",
        "false; SELECT id FROM range(9) LIMIT 3",
        "false; SELECT id FROM (SELECT id FROM range(9)) TABLESAMPLE (50 PERCENT)"
      })
  void provesOnlyKeysThatRepeat(boolean stable, String sql) throws Exception {
    assertEquals(stable, isStable(TestSpark.SESSION.sql(sql)));
  }

  @Test
  void droppingDuplicatesKeepsOnlyItsOwnKeysStable() throws Exception {
    Dataset<Row> rows = TestSpark.SESSION.sql("SELECT id, id % 2 parity FROM range(9)");
    assertTrue(isStable(rows.dropDuplicates("id")));
    assertFalse(isStable(rows.dropDuplicates("parity")));
  }

  @Test
  void filesRepeatTheirRowsButDatabasesMayNot(@TempDir Path folder) throws Exception {
    var reader = TestSpark.SESSION.read().schema("id LONG");
    assertTrue(isStable(reader.json(folder.toString())));
    String table = TestSpark.uniqueTable();
    TestSpark.create(table, "");
    String addr = "127.0.0.1:" + TestSpark.SERVER.port();
    assertFalse(
        isStable(TestSpark.SESSION.read().format("questdb-sf").option("addr", addr).load(table)));
  }

  @Test
  void theBatchOfForeachBatchIsJudgedByItsStream() throws Exception {
    Dataset<Row> stream = TestSpark.SESSION.sql("SELECT id, uuid() u FROM range(9)");
    Dataset<Row> batch = stream.localCheckpoint(false);
    assertFalse(isStable(batch));
    assertTrue(StableKeys.in(plan(batch), plan(stream), List.of(0)));
    assertFalse(StableKeys.in(plan(batch), plan(stream), List.of(1)));
    assertFalse(StableKeys.in(plan(batch), plan(stream.limit(3)), List.of(0)));
  }
}
