package org.questdbsf.spark.catalog;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.metadata.Sql;
import org.questdbsf.spark.TestSpark;

/**
 * The time that the rows of a CREATE TABLE AS SELECT allow. Spark reads them, and writes nothing.
 */
@ExtendWith(TestSpark.class)
class TimeChoiceTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rand() r, current_date() d, timestamp_seconds(id * 9e6) a, now() b | a                 | MONTH
          date_from_unix_date(int(id)) d                                     | d                 | DAY
          date_from_unix_date(int(rand() * 9)) d                             | _server_timestamp | DAY
          """)
  void choosesByTheValues(String columns, String time, String unit) {
    Dataset<Row> rows = TestSpark.SESSION.sql("SELECT id, " + columns + " FROM range(0, 3, 1, 1)");
    var catalog = new CatalogOptions(Map.of("addr", "127.0.0.1:" + TestSpark.SERVER.port()));
    var definition = new TableDefinition(catalog, "t", rows.schema(), Map.of(), rows, null, false);
    String statement = definition.statement("t");
    String clause = "TIMESTAMP(%s) PARTITION BY %s ".formatted(Sql.identifier(time), unit);
    assertTrue(statement.contains(clause), statement);
  }
}
