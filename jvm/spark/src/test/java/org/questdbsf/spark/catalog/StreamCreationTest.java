package org.questdbsf.spark.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.questdbsf.spark.TestSpark.SERVER;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.Insertion;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.start.StartCheck;

/** The table that a first {@code toTable} creates from its stream's options. No stream runs. */
@ExtendWith(TestSpark.class)
class StreamCreationTest {
  private static final String JSON =
      "json_column=value; json_schema=ts TIMESTAMP, id LONG NOT NULL, value DOUBLE";
  private static final StreamPlan APPEND_MODE =
      new StreamPlan(Answer.NO, Answer.YES, Answer.NO, Optional.empty());

  private final String table = TestSpark.uniqueTable();
  private final String addr = "127.0.0.1:" + SERVER.port();
  private final CatalogOptions catalog = new CatalogOptions(Map.of("addr", addr));
  private final String queryId = UUID.randomUUID().toString();

  private record WriteInfo(String queryId, StructType schema, CaseInsensitiveStringMap options)
      implements LogicalWriteInfo {}

  static Stream<Arguments> shapes() {
    return Stream.of(
        arguments(
            "wall TIMESTAMP_NTZ, ts TIMESTAMP, day DATE, id LONG, tag STRING NOT NULL",
            "dedup_keys=id; symbols=tag; column_types=id INT; partition_by=HOUR; ttl=100 YEARS;"
                + " ntz_zone=Asia/Kolkata"),
        arguments("ts LONG, id LONG", "exactly_once=on; timestamp_unit=s"),
        arguments("value STRING", JSON + "; dedup_keys=id"),
        arguments(
            "ts TIMESTAMP, device STRUCT<id LONG> NOT NULL",
            "unsupported=flatten; dedup_keys=device.id"),
        arguments("ts TIMESTAMP, tags MAP<STRING, LONG> NOT NULL", "unsupported=json"));
  }

  @ParameterizedTest
  @MethodSource("shapes")
  void theTableAndItsRowsAreThoseOfTheFormat(String columns, String options)
      throws InterruptedException {
    StructType rows = StructType.fromDDL(columns);
    Map<String, String> given = OptionPairs.parse("timestamp=ts; " + options);
    String formatsTable = table + "_format";
    Map<String, String> ofFormat = new HashMap<>(given);
    ofFormat.putAll(Map.of("addr", addr, "table", formatsTable, "create_table", "on"));
    ofFormat.put("new_columns", "error"); // the catalog's default

    create(rows, given);
    startSink(SfOptions.of(ofFormat), rows);

    assertEquals(definitionOf(formatsTable), definitionOf(table));
    ReadTable created = read(table);
    assertEquals(read(formatsTable).schema(), created.schema());

    // Tasks encode the rows by these settings. The format starts again, so both find a table.
    LaneSettings wanted = startSink(SfOptions.of(ofFormat), rows);
    var insertion = new Insertion(catalog, created.described(), created.schema());
    StructType named = insertion.byName(rows);
    LaneSettings found = startSink(insertion.options(named, given, true), named);
    assertEquals(wanted.plan().designated(), found.plan().designated());
    assertEquals(wanted.plan().columns(), found.plan().columns());
    assertEquals(SenderSettings.rules(wanted.options()), SenderSettings.rules(found.options()));
  }

  static Stream<Arguments> unnamedTimes() {
    return Stream.of(
        arguments("ts TIMESTAMP, id LONG", null, "ts"),
        arguments("ts TIMESTAMP, timestamp TIMESTAMP NOT NULL", null, "_server_timestamp"),
        arguments("id LONG", "server_timestamp=on", "_server_timestamp"));
  }

  @ParameterizedTest
  @MethodSource("unnamedTimes")
  void choosesTheTimeOfAStreamThatNamesNone(String columns, String options, String time)
      throws InterruptedException {
    create(StructType.fromDDL(columns), OptionPairs.parse(options));
    assertEquals(
        Map.of("timestamp", time, "partition_by", "DAY"),
        TableProperties.of(read(table).described()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ts TIMESTAMP, id LONG | version_column=id | TABLE_MISMATCH
          id LONG               | exactly_once=on   | CONFIG_MISSING
          """)
  void aRefusedStreamLeavesNoTable(String columns, String options, ErrorCode code) {
    Errors.of(code, () -> create(StructType.fromDDL(columns), OptionPairs.parse(options)));
    assertEquals(Optional.empty(), catalog.server().describe(table));
  }

  @Test
  void aJsonStreamMustNameItsTimestamp() {
    StructType rows = StructType.fromDDL("value STRING, sent TIMESTAMP");
    Map<String, String> options = OptionPairs.parse(JSON + "; new_columns=add");
    Errors.of(ErrorCode.CONFIG_MISSING, () -> create(rows, options));
    assertEquals(Optional.empty(), catalog.server().describe(table));
  }

  private void create(StructType rows, Map<String, String> options) throws InterruptedException {
    var info = new WriteInfo(queryId, rows, new CaseInsensitiveStringMap(options));
    new StreamCreation(catalog, table, Map.of()).run(info, APPEND_MODE, false);
  }

  /** Does what the sink does before its first row, which includes creating a missing table. */
  private LaneSettings startSink(SfOptions options, StructType rows) throws InterruptedException {
    return new StartCheck(options, rows, true, queryId).run(1, APPEND_MODE);
  }

  private ReadTable read(String name) {
    return ReadTable.of(catalog.forRead(name, Map.of()), error -> error);
  }

  /** The server's statement for a table, from its columns on. */
  private static String definitionOf(String name) {
    String statement = (String) SERVER.query("SHOW CREATE TABLE " + name).get(0)[0];
    return statement.substring(statement.indexOf('('));
  }
}
