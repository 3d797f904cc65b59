package org.questdbsf.spark.write.task;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.TestSpark;

/** Tests that rows in the dead-letter queue do not count for schema drift. */
@ExtendWith(TestSpark.class)
class StoredRowsDriftTest {
  private static final String GOOD = "{ts:NOW,k:1,v:1,n:1}";

  private final Map<String, String> options = new HashMap<>();
  private OneTask task;
  @TempDir private Path letters;

  /** Takes messages with bare keys, in which NOW stands for a count of seconds. */
  private List<Warning> batch(String... messages) throws Exception {
    if (task == null) {
      options.put("addr", "127.0.0.1:" + TestSpark.SERVER.port());
      options.put("table", TestSpark.uniqueTable());
      options.put("dead_letter_dir", letters.toString());
      Map.of(
              "json_column", "m",
              "json_schema", "ts TIMESTAMP, k INT, v INT, n INT NOT NULL",
              "timestamp", "ts",
              "dedup_keys", "k",
              "create_table", "on",
              "on_row_error", "dead_letter")
          .forEach(options::putIfAbsent);
      task = OneTask.creatingTable(StructType.fromDDL("m BINARY"), options);
    }
    List<InternalRow> rows =
        Stream.of(messages)
            .map(text -> text.replaceAll("([a-z]\\w*):", "\"$1\":").replace("NOW", "1700000000"))
            .<InternalRow>map(text -> new GenericInternalRow(new Object[] {text.getBytes(UTF_8)}))
            .toList();
    return task.warningsOf(task.runTask(rows));
  }

  private static List<WarningCode> codes(List<Warning> warnings) {
    return warnings.stream().map(Warning::code).toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{n:1,%s:1}",
        "{ts:NOW000,%s:1}",
        "{ts:NOW000,n:[],%s:1}",
        "{ts:\"1960-01-01T00:00:00Z\",n:1,%s:1}",
        "{ts:NOW000,n:1,%s:1} and more",
        "{ts:NOW000,%s:1,"
      })
  void rejectedMessagesNeitherWarnNorHideANewField(String rejected) throws Exception {
    for (String key : List.of("a", "b", "c", "d", "late")) {
      assertEquals(List.of(), batch(GOOD, rejected.formatted(key)));
    }
    List<Warning> warnings = batch("{ts:NOW,k:1,v:1,n:1,late:1}");
    assertEquals(List.of(WarningCode.NEW_JSON_FIELDS), codes(warnings));
    assertTrue(warnings.get(0).message().contains("'late'"), warnings::toString);
  }

  @Test
  void rejectedMessagesDoNotHideAMissingField() throws Exception {
    String[] messages = new String[201];
    for (int i = 0; i < 200; i++) {
      messages[i] = "{ts:NOW,k:%s,n:1}".formatted(i);
    }
    messages[200] = "{v:1,status:1}";
    List<Warning> warnings = batch(messages);
    assertEquals(List.of(WarningCode.JSON_FIELDS_MISSING), codes(warnings));
    assertEquals(-1, warnings.get(0).message().indexOf("status"), warnings::toString);
  }

  /** The second row has another unit and no key. It is rejected unless %s is a number. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          $      | v v | [{ts:NOW,k:1,v:1},{ts:NOW001,v:%s}]
          d.r    | k $.d.k, v v | {d:[{k:1,r:[{ts:NOW,v:1}]},{r:[{ts:NOW001,v:%s}]}]}
          [each] | v v | {a:{ts:NOW,k:1,v:1},b:{ts:NOW001,v:%s}}
          r      | ts $.t[#].ts, k $.t[#].k | {t:[{ts:NOW,k:1},{ts:NOW001}],r:[{v:1},{v:%s}]}
          """)
  void eachRowOfAMessageCountsByItself(String rows, String fields, String message)
      throws Exception {
    options.putAll(
        Map.of(
            "json_schema", "ts TIMESTAMP, k INT, v INT", "json_rows", rows, "json_fields", fields));
    options.put("allow", "NULL_DEDUP_KEY");
    assertEquals(List.of(), batch(message.formatted("true")));
    assertEquals(List.of(WarningCode.TIMESTAMP_UNIT_GUESSED), codes(batch(message.formatted("2"))));
  }

  @Test
  void anAbsentKeyIsRejectedButANullIsStored() throws Exception {
    batch(GOOD, "{ts:NOW,k:null,v:2,n:1}", "{ts:NOW,v:3,n:1}");
    assertEquals(2, TestSpark.count(options.get("table")));
    assertEquals(3, TestSpark.number("SELECT sum(v) FROM " + options.get("table")));
    try (Stream<Path> files = Files.walk(letters)) {
      String letter = Files.readString(files.filter(Files::isRegularFile).findAny().orElseThrow());
      assertTrue(letter.contains("NULL_DEDUP_KEY") && letter.contains("\"keys\""), letter);
    }
  }

  @Test
  void theLastWarningOfNewKeysSaysSo() throws Exception {
    batch(GOOD);
    for (String key : List.of("x", "y", "z")) {
      String warning = batch("{ts:NOW,k:1,v:1,n:1,%s:1}".formatted(key)).get(0).message();
      assertEquals(key.equals("z"), warning.contains("last warning"), warning);
    }
  }
}
