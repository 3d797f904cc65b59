package org.questdbsf.spark.query;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.apache.spark.sql.api.java.UDF0;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.spark.TestSpark;

@ExtendWith(TestSpark.class)
class RandomnessTest {
  @BeforeAll
  static void registerFunctions() {
    var draw = functions.udf((UDF0<Long>) System::nanoTime, DataTypes.LongType);
    var costly = functions.udf((UDF1<Long, Long>) n -> n, DataTypes.LongType);
    TestSpark.SESSION.udf().register("draw", draw.asNondeterministic());
    TestSpark.SESSION.udf().register("costly", costly.asNondeterministic());
  }

  private static Randomness of(String sql) {
    return new Randomness(TestSpark.SESSION.sql(sql).queryExecution().analyzed(), null);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "STABLE; SELECT uuid() u, id c FROM range(1)",
        "STABLE; SELECT upper(input_file_name()) c FROM range(1)",
        "STABLE; SELECT id c FROM range(1) DISTRIBUTE BY rand()",
        "RANDOM; SELECT concat('e', u) c FROM (SELECT uuid() u)",
        "RANDOM; SELECT monotonically_increasing_id() c",
        "RANDOM; SELECT draw() c",
        "RANDOM; WITH w AS (SELECT rand() r) SELECT b.r c FROM w a JOIN w b",
        "MIXED; SELECT id + rand() c FROM range(1)",
        "MIXED; SELECT 'a' c UNION ALL SELECT uuid()",
        "DOUBTFUL; SELECT costly(id) c FROM range(1)",
        "DOUBTFUL; SELECT s.id c FROM (SELECT struct(id, uuid()) s FROM range(1))",
        "DOUBTFUL; SELECT explode(a) c FROM (SELECT array(rand()) a)"
      })
  void tracesAColumn(Randomness.Kind kind, String sql) {
    assertEquals(kind, of(sql).ofColumn("c"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "true;  SELECT current_timestamp() c",
        "true;  WITH w AS (SELECT now() t) SELECT date_trunc('hour', t) c FROM w",
        "true;  SELECT timestamp_seconds(0) c UNION ALL SELECT timestamp_seconds(unix_timestamp())",
        "false; SELECT now() t, timestamp_seconds(id) c FROM range(1) WHERE now() IS NOT NULL"
      })
  void findsTheClockOfAFunctionButNotThatOfAStream(boolean reads, String sql) {
    var query = TestSpark.SESSION.sql(sql).queryExecution().analyzed();
    var stream = TestSpark.SESSION.sql("SELECT 1").queryExecution().analyzed();
    assertEquals(reads, new Randomness(query, stream).readsClock("c"));
    assertFalse(of(sql).readsClock("c"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT id, current_timestamp() FROM range(1)",
        "SELECT id b, uuid() a FROM range(1)",
        "VALUES (1, now()), (2, now())"
      })
  void aVaryingColumnIsFoundUnderTheNameThatItIsWrittenTo(String sql) {
    assertEquals(Set.of("b"), of(sql).varying(StructType.fromDDL("a INT, B INT")));
  }

  @Test
  void findsARandomFilter() {
    assertTrue(
        of("SELECT id FROM (SELECT id, rand() r FROM range(1)) WHERE r < .5").filtersByChance());
    assertFalse(
        of("SELECT * FROM (SELECT id, rand() r FROM range(1)) WHERE id < 5").filtersByChance());
  }
}
