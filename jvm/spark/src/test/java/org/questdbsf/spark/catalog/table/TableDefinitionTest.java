package org.questdbsf.spark.catalog.table;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.catalog.OptionPairs;
import org.questdbsf.spark.write.start.TimeChoice;

/** What the clauses of a CREATE TABLE without rows mean. No server is asked. */
class TableDefinitionTest {
  private static final CatalogOptions CATALOG = new CatalogOptions(Map.of("addr", "127.0.0.1:1"));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          n INT, ts TIMESTAMP               |              | ts
          d DATE, ts TIMESTAMP_NTZ          |              | ts
          a TIMESTAMP, b TIMESTAMP NOT NULL |              | b
          a TIMESTAMP, b TIMESTAMP          | timestamp=b  | b
          a TIMESTAMP, b TIMESTAMP          |              | _server_timestamp
          n INT                             |              | _server_timestamp
          n INT, d DATE                     |              | _server_timestamp
          n INT, d DATE                     | dedup_keys=n | d
          n INT, d DATE                     | ttl=1 DAY    | d
          n INT, ts TIMESTAMP               | timestamp=None;dedup_keys=n | _constant_timestamp
          n INT, none TIMESTAMP             | timestamp=none;dedup_keys=n | none
          """)
  void choosesTheDesignatedTimestamp(String columns, String properties, String time) {
    assertTime(time, "DAY", define(columns, properties));
  }

  @ParameterizedTest
  @CsvSource({
    "hours, ts, HOUR",
    "days, ts, DAY",
    "DAYS, ts, DAY",
    "day, ts, DAY",
    "Date, ts, DAY",
    "month, d, MONTH",
    "YEAR, ts, YEAR",
    "hour, ts, HOUR",
    "months, ts, MONTH",
    "years, d, YEAR",
    "identity, d, DAY"
  })
  void thePartitioningNamesTheTimeAndItsUnit(String function, String column, String unit) {
    assertTime(
        column, unit, define("other TIMESTAMP, ts TIMESTAMP, d DATE", null, by(function, column)));
  }

  @ParameterizedTest
  @CsvSource({
    "bucket, n, , SPARK_UNSUPPORTED",
    "hours, ts, partition_by=DAY, CONFIG_CONFLICT",
    "days, ts, timestamp=d, CONFIG_CONFLICT"
  })
  void refusesAPartitioning(String function, String column, String properties, ErrorCode code) {
    Errors.of(code, () -> define("n INT, ts TIMESTAMP, d DATE", properties, by(function, column)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          n INT, ts TIMESTAMP         | addr=x               | CONFIG_UNKNOWN_KEY   | addr
          n INT, ts TIMESTAMP         | ttl=1 DAY BYPASS WAL | CONFIG_INVALID_VALUE | ttl
          a DATE, b DATE              | ttl=1 DAY            | CONFIG_MISSING       | [a, b]
          n INT                       | server_timestamp=off | CONFIG_MISSING       | server_timestamp
          _server_timestamp TIMESTAMP |                      | NAME_INVALID         | reserved
          _constant_timestamp INT     |                      | NAME_INVALID         | reserved
          n INT, at STRING            | dedup_keys=n         | CONFIG_MISSING       | timestamp=none
          n INT                       | timestamp=none       | CONFIG_MISSING       | dedup_keys
          n INT | timestamp=none;dedup_keys=n;ttl=1 DAY      | CONFIG_CONFLICT      | remove ttl
          """)
  void refusesADefinition(String columns, String properties, ErrorCode code, String words) {
    Errors.of(code, () -> define(columns, properties), words);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          n    |                | _constant_timestamp
          n,d  |                | _constant_timestamp
          n,ts |                | ts
          n,ts | timestamp=none | _constant_timestamp
          n,d  | timestamp=d    | d
          n    | dedup_keys=N   | _constant_timestamp
          """)
  void aPrimaryKeyHasNoTimestampButItsOwn(String key, String properties, String time) {
    assertTime(time, "DAY", defineKeyed(key, properties));
  }

  @ParameterizedTest
  @CsvSource({"timestamp=ts, lacks the designated timestamp", "dedup_keys=d, keep one"})
  void rejectsWhatContradictsAPrimaryKey(String properties, String words) {
    Errors.of(ErrorCode.CONFIG_CONFLICT, () -> defineKeyed("n", properties), words);
  }

  private static String defineKeyed(String columns, String properties) {
    StructType schema = StructType.fromDDL("n INT NOT NULL, d DATE, ts TIMESTAMP");
    PrimaryKey key = new PrimaryKey(List.of(columns.split(",")));
    Map<String, String> given = key.addTo(OptionPairs.parse(properties), schema);
    return new TableDefinition(
            CATALOG, "t", key.nullableIn(schema), given, null, null, TimeChoice.Occasion.DEFINITION)
        .checkNulls()
        .statement("t");
  }

  private static Transform by(String function, String column) {
    return Expressions.apply(function, Expressions.column(column));
  }

  /** Returns the statement that the server would get. */
  private static String define(String columns, String properties, Transform... partitioning) {
    StructType schema = StructType.fromDDL(columns);
    Map<String, String> given =
        TableProperties.options(schema, partitioning, OptionPairs.parse(properties));
    return new TableDefinition(
            CATALOG, "t", schema, given, null, null, TimeChoice.Occasion.DEFINITION)
        .statement("t");
  }

  private static void assertTime(String column, String unit, String statement) {
    String clause = "TIMESTAMP(%s) PARTITION BY %s ".formatted(Sql.identifier(column), unit);
    assertTrue(statement.contains(clause), statement);
  }
}
