package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.spark.Errors;

/** The advice to change a column's type works, and says what happens to the stored values. */
class TypeAdviceTest extends WithTestServer {
  private static final Pattern ALTER =
      Pattern.compile("ALTER TABLE \".*?\" TYPE \\w+(\\(\\d+,\\d+\\))?");
  private static final String KEYED = "DEDUP UPSERT KEYS(ts, \"order by\")";
  private static final long TIME = 1_767_225_600_000_000L;

  private void create(String name, String type, String keys, String... stored) {
    server.sql(
        "CREATE TABLE %s (\"order by\" %s, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL %s"
            .formatted(name, type, keys));
    for (int i = 0; i < stored.length; i++) {
      server.sql("INSERT INTO %s VALUES (%s, %s)".formatted(name, stored[i], i));
    }
    server.awaitApplied(name);
  }

  private Map<String, String> options(String... more) {
    Map<String, String> options = new HashMap<>();
    options.putAll(Map.of("addr", "127.0.0.1:" + server.port(), "table", table, "timestamp", "ts"));
    for (int i = 0; i < more.length; i += 2) {
      options.put(more[i], more[i + 1]);
    }
    return options;
  }

  private static StructType schema(String type) {
    return StructType.fromDDL("`order by` " + type + ", ts TIMESTAMP");
  }

  private static InternalRow row(Object... values) {
    return new GenericInternalRow(values);
  }

  private static Object value(String type, String text) {
    return switch (type) {
      case "BOOLEAN" -> Boolean.valueOf(text);
      case "INT", "DATE" -> Integer.valueOf(text);
      case "LONG", "TIMESTAMP" -> Long.valueOf(text);
      case "FLOAT" -> Float.valueOf(text);
      case "DOUBLE" -> Double.valueOf(text);
      case "STRING" -> UTF8String.fromString(text);
      default -> Decimal.apply(text);
    };
  }

  private List<String> write(String type, String text, String... more) throws Exception {
    return OneTask.creatingTable(schema(type), options(more))
        .write(List.of(row(value(type, text), TIME)));
  }

  private String only(List<String> warnings, String... phrases) {
    assertEquals(1, warnings.size(), warnings.toString());
    Errors.says(warnings.get(0), phrases);
    return warnings.get(0);
  }

  private void follow(String advice) {
    ALTER.matcher(advice).results().map(MatchResult::group).forEach(server::sql);
    server.awaitApplied(table);
  }

  /** The column's type and then its values, without the zeros that end a fraction. */
  private String column() {
    List<String> all = new ArrayList<>();
    all.add((String) queryApplied("SHOW COLUMNS FROM " + table).get(0)[1]);
    queryApplied("SELECT cast(\"order by\" AS VARCHAR) FROM " + table)
        .forEach(row ->
            all.add(
                String.valueOf(row[0]).replaceFirst("\\.0+(?=Z?$)|(?<=\\.\\d{1,3})0+(?=Z?$)", "")));
    return String.join(" ", all);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          VARCHAR | '9'     | INT          | 10    | not an integer   | LONG 9 null 10
          VARCHAR | '9.5'   | LONG         | 10    | not a number     | DOUBLE 9.5 null 10
          STRING  | '9.5'   | DOUBLE       | 10.25 | not a number     | DOUBLE 9.5 null 10.25
          VARCHAR | '9'     | FLOAT        | 0.5   | not a number     | DOUBLE 9 null 0.5
          VARCHAR | null    | BOOLEAN      | true  | become false     | BOOLEAN false false true
          VARCHAR | null    | TIMESTAMP    | 1000  | becomes null     | TIMESTAMP null null 1970-01-01T00:00:00.001Z
          SYMBOL  | null    | DATE         | 1     | becomes null     | TIMESTAMP null null 1970-01-02T00:00:00Z
          """)
  void aTextColumnFailsWithAStatementThatWorks(
      String column, String stored, String type, String value, String loss, String result)
      throws Exception {
    create(table, column, "", stored, "'n/a'");
    String error = rejection(type, value);
    Errors.says(error, table, "'order by'", loss, "stop the table's writers");
    follow(error);
    String[] zoneOfDates = type.equals("DATE") ? new String[] {"ntz_zone", "UTC"} : new String[0];
    assertEquals(List.of(), write(type, value, zoneOfDates));
    assertEquals(result, column());
  }

  /** The statements are not run, because this QuestDB is too old to convert text to a DECIMAL. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          VARCHAR | DECIMAL(2,1)   | DECIMAL(38,18)
          VARCHAR | DECIMAL(38,2)  | DECIMAL(38,2)
          SYMBOL  | DECIMAL(30,20) | VARCHAR DECIMAL(38,20)
          """)
  void decimalsGetRoomForOtherStoredValues(String column, String type, String steps) {
    create(table, column, "");
    assertEquals(
        steps,
        ALTER
            .matcher(rejection(type, "9.5"))
            .results()
            .map(statement -> statement.group().replaceFirst(".* TYPE ", ""))
            .collect(Collectors.joining(" ")));
  }

  @Test
  void textAndRequestedTextAndIntegersAsSymbolsPass() throws Exception {
    create(table, "SYMBOL", "");
    assertEquals(List.of(), write("STRING", "1.5"));
    assertEquals(List.of(), write("DOUBLE", "2.5", "column_types", "`order by` SYMBOL"));
    assertEquals(List.of(), write("LONG", "2"));
    assertEquals("SYMBOL 1.5 2.5 2", column());
    Errors.says(rejection("DOUBLE", "2.5"), "add `order by` SYMBOL to column_types");
  }

  @Test
  void aRequestedNumberDoesNotChangeTheTable() {
    create(table, "VARCHAR", "");
    Errors.of(
        ErrorCode.TABLE_MISMATCH,
        () -> write("STRING", "1.5", "column_types", "`order by` DOUBLE"),
        "TYPE DOUBLE");
  }

  @Test
  void aTaskFindsWhatTheDriverHasNotSeen() throws Exception {
    create(table, "VARCHAR", "");
    OneTask blind = OneTask.ofBatch(schema("DOUBLE"), options());
    only(blind.write(List.of(row(1.5, TIME))), "TYPE DOUBLE");
  }

  @Test
  void eachTableThatRowsNameIsJudged() throws Exception {
    create(table, "VARCHAR", "");
    create(table + "_right", "DOUBLE", "");
    Map<String, String> options = options("table_column", "name");
    options.remove("table");
    List<InternalRow> rows =
        List.of(
            row(1.5, TIME, UTF8String.fromString(table + "_right")),
            row(1.5, TIME, UTF8String.fromString(table)));
    OneTask task = OneTask.creatingTable(schema("DOUBLE").add("name", "STRING"), options);
    only(task.write(rows), "ALTER TABLE \"" + table + "\" ");
  }

  @Test
  void oneErrorNamesAllColumns() {
    String columns =
        IntStream.range(0, 40).mapToObj(i -> "c" + i + " @, ").collect(Collectors.joining());
    server.sql(
        "CREATE TABLE %s (%s ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
            .formatted(table, columns.replace("@", "VARCHAR")));
    StructType schema = StructType.fromDDL(columns.replace("@", "DOUBLE") + "ts TIMESTAMP");
    Errors.of(
        ErrorCode.TABLE_MISMATCH,
        () -> OneTask.creatingTable(schema, options()),
        "'c0'",
        "[c1, ",
        "c39]");
  }

  @Test
  void aTextKeyGetsNoStatement() {
    create(table, "VARCHAR", KEYED, "'07'");
    String error = rejection("INT", "7");
    Errors.says(error, "deduplication key");
    assertFalse(error.contains("ALTER"), error);
  }

  private String rejection(String type, String value) {
    return assertThrows(SfException.class, () -> write(type, value)).getMessage();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          LONG  | 9007199254740993 | DOUBLE       | 21.5       | are rounded | DOUBLE 9.007199254740992E15 21.5
          LONG  | 7                | STRING       | 21.5       | are rounded | DOUBLE 7 21.5
          LONG  | 9007199254740993 | DECIMAL(3,1) | 21.1       | keeps all   | DECIMAL(38,18) 9007199254740993 21.1
          INT   | 7                | FLOAT        | 0.5        | keeps all   | DOUBLE 7 0.5
          INT   | 7                | DOUBLE       | 1e100      | keeps all   | DOUBLE 7 1.0E100
          SHORT | 7                | LONG         | 3000000000 | keeps all   | LONG 7 3000000000
          FLOAT | 0.5              | DOUBLE       | 0.1        | keeps all   | DOUBLE 0.5 0.1
          DATE  | 0                | TIMESTAMP    | 1001       | keeps all   | TIMESTAMP 1970-01-01T00:00:00Z 1970-01-01T00:00:00.001001Z
          """)
  void aNarrowColumnFailsWithAStatementThatWorks(
      String column, String stored, String type, String value, String loss, String result)
      throws Exception {
    create(table, column, "", stored);
    String error = rejection(type, value);
    Errors.says(error, "in QuestDB", loss, "materialized view");
    follow(error);
    assertEquals(List.of(), write(type, value));
    assertEquals(result, column());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          LONG      | true  | DOUBLE | 21.5                           | deduplication key
          TIMESTAMP | true  | STRING | 2026-01-01T00:00:00.000000001Z | deduplication key
          TIMESTAMP | false | STRING | 2300-01-01T00:00:00.000000001Z | cannot widen
          DOUBLE    | false | LONG   | 9007199254740993               | cannot widen
          """)
  void noStatementIsShownIfNoneIsSafe(
      String column, boolean isKey, String type, String value, String why) {
    create(table, column, isKey ? KEYED : "");
    String error = rejection(type, value);
    Errors.says(error, why);
    assertFalse(error.contains("ALTER"), error);
  }

  @Test
  void onlyAnOrdinaryTimestampCanGetNanoseconds() throws Exception {
    String fine = "2026-01-01T00:00:00.000000001Z";
    create(table, "TIMESTAMP", "");
    OneTask designated = OneTask.creatingTable(StructType.fromDDL("ts STRING"), options());
    List<InternalRow> rows = List.of(row(UTF8String.fromString(fine)));
    String error = assertThrows(SfException.class, () -> designated.write(rows)).getMessage();
    assertFalse(error.contains("ALTER"), error);
    error = rejection("STRING", fine);
    Errors.says(error, "1678 to 2261");
    follow(error);
    write("STRING", fine);
    assertEquals("TIMESTAMP_NS " + fine, column());
  }
}
