package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.spark.TestSpark.SERVER;
import static org.questdbsf.spark.TestSpark.SESSION;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The catalog fits the advice of an error to SQL, by the error's facts. */
@ExtendWith(TestSpark.class)
class SqlAdviceTest {
  private static final String HINT =
      " In SQL, such an option applies to all tables until you RESET it, and is set with: ";

  private final String table = TestSpark.uniqueTable();
  private final String catalog = "c_" + table;
  private final String setting = "spark.sql.catalog." + catalog;

  @BeforeEach
  void createTable() {
    SESSION.conf().set(setting, QuestDbCatalog.class.getName());
    SESSION.conf().set(setting + ".addr", "127.0.0.1:" + SERVER.port());
    SERVER.sql(
        ("CREATE TABLE %s (ts TIMESTAMP, id LONG, b BOOLEAN, s SHORT) TIMESTAMP(ts)"
                + " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, id)")
            .formatted(table));
    SERVER.sql("INSERT INTO %s VALUES (0, 1, false, 0)".formatted(table));
    SERVER.awaitApplied(table);
  }

  private String failure(String statement) {
    String text = statement.replace("@", catalog + "." + table);
    return assertThrows(Exception.class, () -> SESSION.sql(text)).getMessage();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          INSERT INTO @ (ts, id) VALUES (timestamp_seconds(1), 2) | SET @.nulls_boolean=zero; SET @.nulls_short=zero
          ALTER TABLE @ ADD COLUMN t BOOLEAN                      | SET @.nulls_boolean=zero
          INSERT OVERWRITE @ SELECT timestamp_seconds(0), 1, true, smallint(id) FROM range(2) | SET @.allow=ROWS_MERGED
          """)
  void anErrorEndsInTheStatementsThatFollowItsAdvice(String statement, String settings) {
    String message = failure(statement);
    assertEquals(
        HINT + settings.replace("@", setting),
        message.substring(Math.max(0, message.indexOf(" In SQL, "))));
  }

  @Test
  void aMergeShowsHowToLiftARuleAndKeepsTheCatalogsList() {
    SESSION.conf().set(setting + ".ntz_zone", "Europe/Oslo");
    SESSION.conf().set(setting + ".allow", "ROWS_MERGED");
    Errors.says(
        failure(merge("TIMESTAMP_NTZ '2026-10-25 02:30:00'", "range(1)")),
        HINT + "SET %s.allow=ROWS_MERGED,AMBIGUOUS_LOCAL_TIME".formatted(setting));
  }

  /** One task exceeds the first limit, and only all tasks together exceed the second. */
  @ParameterizedTest
  @ValueSource(strings = {"1k", "60k"})
  void aMergeThatIsTooLargeSaysHowToSplitIt(String limit) {
    SESSION.conf().set(setting + ".atomic_max_bytes", limit);
    Errors.says(
        failure(merge("timestamp_seconds(id * id)", "range(0, 4000, 1, 4)")),
        "Cannot run MERGE",
        "atomic_max_bytes=" + limit,
        "one time range after another");
  }

  private static String merge(String time, String rows) {
    return ("MERGE INTO @ t USING (SELECT %s ts, id, true b, 1S s FROM %s) n ON t.ts = n.ts AND"
            + " t.id = n.id WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *")
        .formatted(time, rows);
  }
}
