package org.questdbsf.spark.advice;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.write.task.OneTask;

/** Which value gets which fix. {@code make mistakes} pastes the fixes. */
class RowAdviceTest extends WithTestServer {
  private static final long TIME = 1_767_225_600_000_000L;

  private OneTask task(String schema, String... more) throws Exception {
    Map<String, String> options = new HashMap<>();
    options.putAll(Map.of("addr", "127.0.0.1:" + server.port(), "table", table, "timestamp", "ts"));
    options.put("create_table", "on");
    for (int i = 0; i < more.length; i += 2) {
      options.put(more[i], more[i + 1]);
    }
    return OneTask.creatingTable(StructType.fromDDL(schema), options);
  }

  private static List<InternalRow> row(Object... values) {
    return List.of(new GenericInternalRow(values));
  }

  private static void fails(OneTask task, List<InternalRow> rows, String with, String without) {
    String error = assertThrows(SfException.class, () -> task.write(rows)).getMessage();
    Errors.says(error, "VALUE_INVALID", with);
    assertFalse(error.contains(without), error);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          2026-06-02T04:50:00.5         | to_timestamp(concat(`ts`, ' UTC'))    | PATTERN
          2026-06-02 04:50:00.123456789 | beyond microseconds                   | PATTERN
          2026-06-02                    | 'yyyy-M-d VV'                         | PATTERN
          13/06/2026                    | 'd/M/yyyy'                            | M/d
          06/13/2026                    | 'M/d/yyyy'                            | d/M
          06/06/2026                    | M/d/yyyy if the month does            | 'd/M
          20260602                      | 'yyyyMMdd'                            | since 1970
          202606020450                  | has the form yyyyMMddHHmm instead     | PATTERN
          1780375800000                 | timestamp_millis(CAST(`ts` AS LONG))  | to_timestamp
          2 June 2026                   | PATTERN                               | since 1970
          n/a                           | on_row_error=dead_letter              | df.
          """)
  void aTextGetsTheConversionForItsForm(String text, String with, String without) throws Exception {
    fails(task("ts STRING"), row(UTF8String.fromString(text)), with, without);
  }

  @Test
  void aFieldOfAMessageGetsAnOptionAndNoCode() throws Exception {
    OneTask task = task("m STRING", "json_column", "m", "json_schema", "ts STRING, n INT");
    fails(task, row(UTF8String.fromString("{\"ts\":\"2026-06-02\"}")), "json_schema", "df.");
    fails(task, row(UTF8String.fromString("{\"n\":1}")), "on_row_error=dead_letter", "df.");
  }

  @Test
  void theFilterNamesTheColumnOfTheDataFrame() throws Exception {
    OneTask task = task("a STRUCT<ts: TIMESTAMP>", "timestamp", "a.ts");
    fails(task, row((Object) null), "col(\"a.ts\").isNotNull()", "json_schema");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DOUBLE       | false | DECIMAL(4,2) | 19.99        | CAST(`v` AS DOUBLE)       | more digits
          FLOAT        | false | DECIMAL(4,2) | 19.99        | CAST(`v` AS FLOAT)        | decimals_double
          FLOAT        | false | DOUBLE       | 19.99        | AS FLOAT)")). Otherwise   | more digits
          FLOAT        | false | DOUBLE       | 0.1234567891 | more digits than FLOAT    | binary
          FLOAT        | false | DOUBLE       | 1e300        | out of the range          | CAST
          FLOAT        | true  | DOUBLE       | 19.99        | ALTER                     | CAST
          DECIMAL(3,1) | false | DECIMAL(4,2) | 19.99        | CAST(`v` AS DECIMAL(4,1)) | round(
          DECIMAL(3,1) | false | DOUBLE       | 99.99        | ALTER                     | round(
          """)
  void aNumberGetsItsReasonAndACastIfThatIsSafe(
      String column, boolean isKey, String type, String text, String with, String without)
      throws Exception {
    server.sql(
        "CREATE TABLE %s (v %s, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL %s"
            .formatted(table, column, isKey ? "DEDUP UPSERT KEYS(ts, v)" : ""));
    Object value = type.equals("DOUBLE") ? Double.valueOf(text) : Decimal.apply(text);
    fails(task("v " + type + ", ts TIMESTAMP"), row(value, TIME), with, without);
  }

  @Test
  void aDeadLetterHasNoCode(@TempDir Path letters) throws Exception {
    task("ts STRING", "on_row_error", "dead_letter", "dead_letter_dir", letters.toString())
        .write(row(UTF8String.fromString("2026-06-02")));
    try (Stream<Path> files = Files.walk(letters)) {
      Path file = files.filter(one -> one.toString().endsWith(".jsonl")).findAny().orElseThrow();
      assertFalse(Files.readString(file).contains("to_timestamp"));
    }
  }
}
