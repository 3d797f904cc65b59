package org.questdbsf.spark.write.encode;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.BoundReference;
import org.apache.spark.sql.catalyst.expressions.JsonToStructs;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.RowReceiver;
import org.questdbsf.spark.json.SampleFeed;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.task.OneTask;
import scala.Option;

/**
 * What a write makes of a column x, by its Spark type and the options. The tables give Spark's
 * values as {@code from_json} reads them, and the results as {@code ShownRows}. The types that
 * Spark 3.5 lacks are in {@code test_conversions.py}.
 */
class ConversionsTest {
  @RegisterExtension final RowReceiver receiver = new RowReceiver();

  /** Takes options of the form {@code key=value; key=value}, or null. */
  private Map<String, String> options(String text) {
    var options = receiver.options(Map.of());
    if (text != null) {
      for (String option : text.split("; ")) {
        String[] keyAndValue = option.split("=", 2);
        options.put(keyAndValue[0], keyAndValue[1]);
      }
    }
    return options;
  }

  private OneTask planned(String sparkType, String optionsText) throws Exception {
    var options = options(optionsText);
    options.put("server_timestamp", "on");
    return OneTask.ofBatch(StructType.fromDDL("x " + sparkType), options);
  }

  /** Returns a row for each value. Semicolons separate the values. */
  private static List<InternalRow> rows(String sparkType, String values) {
    StructType schema = StructType.fromDDL("x " + sparkType);
    var strictly = new scala.collection.immutable.Map.Map1<>("mode", "FAILFAST");
    var fromJson =
        new JsonToStructs(
            schema,
            strictly,
            new BoundReference(0, DataTypes.StringType, false),
            Option.apply("UTC"));
    List<InternalRow> rows = new ArrayList<>();
    for (String value : values.split("; ")) {
      rows.add((InternalRow) fromJson.nullSafeEval(UTF8String.fromString("{\"x\":" + value + "}")));
    }
    return rows;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          BOOLEAN | true; null | nulls_boolean=zero | BOOLEAN | true; false
          SHORT | -32768; null | column_types=x SHORT; nulls_short=zero | SHORT | -32768; 0
          INT | -2147483648; 5 | sentinel_values=null | INT | null; 5
          LONG | 1; null | column_types=x INT | INT | 1; null
          DOUBLE | "Infinity"; 1.5 | sentinel_values=null | DOUBLE | null; 1.5
          DOUBLE | "NaN" | | DOUBLE | null
          DECIMAL(10,2) | 1.25 | column_types=x DOUBLE; decimals_double=x | DOUBLE | 1.25
          STRING | "a"; null; "a"; "" | symbols=x | SYMBOL | "a"; null; "a"; ""
          TIMESTAMP | "2024-02-29T23:59:59.123456Z" | column_types=x TIMESTAMP_NS | TIMESTAMP_NS | "2024-02-29T23:59:59.123456000Z"
          TIMESTAMP_NTZ | "2024-07-01T12:00:00" | ntz_zone=Europe/Paris | TIMESTAMP | "2024-07-01T10:00:00.000000Z"
          # Paris has this time twice, and the earlier instant wins.
          TIMESTAMP_NTZ | "2024-10-27T02:30:00" | ntz_zone=Europe/Paris | TIMESTAMP | "2024-10-27T00:30:00.000000Z"
          DATE | "2024-02-29" | column_types=x DATE | DATE | "2024-02-29T00:00:00.000Z"
          LONG | 1704067200123; null | column_types=x TIMESTAMP; timestamp_unit=ms | TIMESTAMP | "2024-01-01T00:00:00.123000Z"; null
          ARRAY<FLOAT> | [0.5] | | DOUBLE[] | [0.5]
          ARRAY<INT> | [1, -2] | column_types=x DOUBLE[] | DOUBLE[] | [1, -2]
          BINARY | "ABEiM0RVZneImaq7zN3u/w==" | column_types=x UUID | UUID | "00112233-4455-6677-8899-aabbccddeeff"
          BINARY | "AAAAAAAABwAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=" | column_types=x LONG256 | LONG256 | "0x700000000000000000000000000000000000000000000000000"
          INTERVAL DAY TO SECOND | "0 00:00:01.000005"; null | column_types=x LONG | LONG | 1000005; null
          STRUCT<a INT, b STRING> | {"a": 1, "b": "ü"}; null | unsupported=json | VARCHAR | "{\\"a\\":1,\\"b\\":\\"ü\\"}"; null
          MAP<STRING, DOUBLE> | {"k": 1.5} | unsupported=json | VARCHAR | "{\\"k\\":1.5}"
          ARRAY<STRING> | ["a", null] | unsupported=json | VARCHAR | "[\\"a\\",null]"
          """)
  void converts(String sparkType, String values, String options, String columnType, String shown)
      throws Exception {
    OneTask task = planned(sparkType, options);
    task.write(rows(sparkType, values));
    assertEquals("x " + columnType, task.settings().plan().describe());
    LaneSettings settings = task.settings();
    TableSpec table =
        SenderSettings.table(settings.options(), settings.plan(), "t", OnMissingTable.CREATE);
    Errors.says(table.createDdl(), "\"x\" " + columnType);
    List<String> expected = Stream.of(shown.split("; ")).map(value -> "[" + value + "]").toList();
    assertEquals(expected, receiver.rowsOf(task));
  }

  /** The check that refuses these runs before any server is asked, so no table is created. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          STRUCT<a: INT>         | unsupported=json
          MAP<STRING, INT>       | unsupported=json
          ARRAY<STRING>          | unsupported=json
          INTERVAL YEAR TO MONTH | json
          INTERVAL DAY TO SECOND | [LONG]
          INTERVAL               | cast
          """)
  void aRefusedTypeIsNamedWithItsCure(String sparkType, String cure) {
    SfOptions options = SfOptions.of(options("timestamp=ts"));
    StructType schema = StructType.fromDDL("ts TIMESTAMP, x " + sparkType);
    Errors.of(
        ErrorCode.TYPE_UNSUPPORTED,
        () -> SchemaCheck.precheck(options, schema),
        "'x'",
        sparkType,
        cure);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          LONG | -9223372036854775808 | 1 | | -9223372036854775808; sentinel_values=null
          INT | -2147483648 | 1 | | -2147483648; sentinel_values=null
          BOOLEAN | null | true | | BOOLEAN; nulls_boolean=zero
          BYTE | null | 1 | column_types=x BYTE | BYTE; nulls_byte=zero
          INT | 300 | 1 | column_types=x BYTE | 300; BYTE
          STRING | "12-34" | null | column_types=x UUID | 12-34; UUID
          STRING | "1.2.3" | null | column_types=x IPV4 | 1.2.3; IPv4
          STRING | "0.0.0.0" | null | column_types=x IPV4 | 0.0.0.0
          STRING | "u3a" | null | column_types=x GEOHASH(3c) | u3a
          STRING | "ab" | "a" | column_types=x CHAR | text 'ab'; CHAR
          ARRAY<ARRAY<DOUBLE>> | [[1], [1, 2]] | null | | 1 and 2
          ARRAY<ARRAY<DOUBLE>> | [[1], null] | null | | index 1
          LONG | 9007199254740993 | null | column_types=x DOUBLE | 9007199254740993
          TIMESTAMP | "1970-01-01T00:00:00.000001Z" | null | column_types=x DATE | milliseconds
          """)
  void aRefusedValueIsNamedWithItsRowAndNothingIsSent(
      String sparkType, String wrong, String good, String options, String words) throws Exception {
    OneTask task = planned(sparkType, options);
    List<InternalRow> rows = rows(sparkType, String.join("; ", good, good, good, wrong, good));
    SfException error =
        Errors.of(ErrorCode.VALUE_INVALID, () -> task.write(rows), words.split("; "));
    Errors.says(error.getMessage(), "table 't'", "'x'", "row 4 of partition 0");
    assertEquals(List.of(), receiver.blocks());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1767603600.000001   | timestamp_unit=s            | 000001
          1767603600123.456   |                             | 123456
          1767603600.1234567  | time_precision=truncate     | 123456
          1767603600.1234567  | column_types=x TIMESTAMP_NS | 123456700
          1.7676036001E18     |                             | 100000
          """)
  void aFractionGivesTheSameTimeAsInAMessage(String number, String optionsText, String fraction)
      throws Exception {
    var options = options(optionsText);
    options.put("timestamp", "x");
    OneTask ofColumn = OneTask.ofBatch(StructType.fromDDL("x DOUBLE"), options);
    ofColumn.write(rows("DOUBLE", number));

    options.putAll(SampleFeed.parsing("x TIMESTAMP"));
    OneTask.ofBatch(SampleFeed.FRAME, options)
        .write(SampleFeed.frameOf(List.of("{\"x\":" + number + "}")));

    String row = "[\"2026-01-05T09:00:00." + fraction + "Z\"]";
    assertEquals(List.of(row, row), receiver.rowsOf(ofColumn));
  }
}
