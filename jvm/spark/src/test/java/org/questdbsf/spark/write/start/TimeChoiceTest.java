package org.questdbsf.spark.write.start;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.ExistingTables;
import org.questdbsf.spark.catalog.table.TableDefinition;
import org.questdbsf.spark.write.plan.FlatSchema;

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
    var definition =
        new TableDefinition(
            catalog, "t", rows.schema(), Map.of(), rows, null, TimeChoice.Occasion.WRITE);
    String statement = definition.statement("t");
    String clause = "TIMESTAMP(%s) PARTITION BY %s ".formatted(Sql.identifier(time), unit);
    assertTrue(statement.contains(clause), statement);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          now() a                     |                   |                       |
          current_date() a            |                   |                       |
          now() a, now() b            | b                 |                       |
          now() a, now() b            |                   | TIMESTAMP_CHOSEN      | timestamp=a
          now() a, now() b            | gone              | TIMESTAMP_CHOSEN      | timestamp=a
          '2026-01-01' a              |                   |                       |
          now() a                     | _server_timestamp |                       |
          """)
  void warnsOnlyOfAChoiceAmongSeveral(
      String columns, String former, WarningCode code, String advice) {
    StructType schema = TestSpark.SESSION.sql("SELECT " + columns).schema();
    var catalog = new CatalogOptions(Map.of("addr", "127.0.0.1:" + TestSpark.SERVER.port()));
    String table = TestSpark.uniqueTable();
    TableDescription replaced = null;
    if (former != null) {
      TestSpark.SERVER.sql(
          "CREATE TABLE %s (%2$s TIMESTAMP) TIMESTAMP(%2$s) PARTITION BY DAY WAL"
              .formatted(table, former));
      replaced = ExistingTables.require(catalog.server(), table);
    }
    var flat = new FlatSchema(catalog.forNew(table, Map.of()), schema);
    var choice = new TimeChoice(flat, schema, null, replaced, TimeChoice.Occasion.DEFINITION);
    Optional<Warning> warning = choice.warning(choice.options());
    assertEquals(Optional.ofNullable(code), warning.map(Warning::code));
    warning.ifPresent(one -> assertTrue(one.message().contains(advice), one::message));
  }

  @Test
  void serverTimestampConfirmsTheHiddenColumnOfAReplacedTable() {
    var catalog = new CatalogOptions(Map.of("addr", "127.0.0.1:" + TestSpark.SERVER.port()));
    String table = TestSpark.uniqueTable();
    StructType schema = StructType.fromDDL("timestamp STRING");
    TestSpark.SERVER.sql(
        new TableDefinition(
                catalog, table, schema, Map.of(), null, null, TimeChoice.Occasion.DEFINITION)
            .statement(table));
    TableDescription replaced = ExistingTables.require(catalog.server(), table);
    Map<String, String> confirmed = Map.of("server_timestamp", "on");
    assertTrue(
        new TableDefinition(
                catalog, table, schema, confirmed, null, replaced, TimeChoice.Occasion.DEFINITION)
            .agreesWith(replaced));
  }
}
