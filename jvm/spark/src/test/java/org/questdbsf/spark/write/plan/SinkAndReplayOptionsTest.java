package org.questdbsf.spark.write.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.deadletter.ReplayOptions;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.spark.options.SfOptions;

/** An option means the same to a write, and to a replay of the letters of a write without it. */
class SinkAndReplayOptionsTest {
  private static final String FIELDS =
      "ts TIMESTAMP, `created-at` TIMESTAMP, `seen at` TIMESTAMP, `sold (utc)` TIMESTAMP,"
          + " `a,b` TIMESTAMP, trip STRUCT<end TIMESTAMP, `due day` DATE, fare DOUBLE>,"
          + " `round(avg(v), 2)` DOUBLE";

  private record Meaning(ConversionRules rules, MessageLayout layout) {}

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          timestamp_unit  | ms                              | ms
          timestamp_units | TS s                            | ts s
          timestamp_units | ts\ts,                          | ts s
          timestamp_units | ts 's', created_at  "ms"        | ts s, created_at ms
          timestamp_units | "ts" s                          | ts s
          timestamp_units | `ts`=s                          | ts s
          timestamp_units | `ts`ms                          | ts ms
          timestamp_units | Created-At s                    | created_at s
          timestamp_units | `created-at` column             | created_at column
          timestamp_units | "seen at" s                     | `seen at` s
          timestamp_units | sold (utc) s                    | sold_utc s
          timestamp_units | `a,b` s, trip.end ns            | a_b s, trip_end ns
          timestamp_units | {'created-at': 's', 'ts': 'ms'} | created_at s, ts ms
          timestamp_units | ['ts s']                        | ts s
          decimals_double | trip.fare, round(avg(v), 2)     | trip_fare, round_avg_v_2
          decimals_double | ['trip.fare']                   | trip_fare
          json_formats    | created-at days                 | created_at days
          json_formats    | {'trip.due day': 'days'}        | `trip_due day` days
          json_fields     | {'created-at': 'made'}          | created-at made
          json_nulls      | ['n/a']                         | n/a
          json_nulls      | ["n/a"]                         | n/a
          time_precision  | truncate                        | truncate
          sentinel_values | null                            | null
          nulls_boolean   | zero                            | zero
          nulls_byte      | zero                            | zero
          nulls_short     | zero                            | zero
          nulls_char      | zero                            | zero
          """)
  void bothTakeASpelling(String option, String spelling, String plain) {
    Meaning wanted = ofSink(Map.of(option, plain));
    assertNotEquals(ofSink(Map.of()), wanted);
    assertEquals(wanted, ofSink(Map.of(option, spelling)));
    assertEquals(wanted, ofReplay(option, spelling));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          timestamp_unit  | days                        | CONFIG_INVALID_VALUE
          timestamp_units | ts                          | CONFIG_INVALID_VALUE
          timestamp_units | ts days                     | CONFIG_INVALID_VALUE
          timestamp_units | ts s, ts ms                 | CONFIG_CONFLICT
          timestamp_units | created-at s, created_at ms | CONFIG_CONFLICT
          json_formats    | trip.fare days              | CONFIG_INVALID_VALUE
          json_fields     | creatd_at made              | CONFIG_INVALID_VALUE
          """)
  void bothRefuseAMistake(String option, String text, ErrorCode code) {
    Map<String, String> options = Map.of(option, text);
    assertEquals(code, assertThrows(SfException.class, () -> ofSink(options)).code());
    assertEquals(code, assertThrows(SfException.class, () -> ofReplay(option, text)).code());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          timestamp_units | ts ms, TS s | ts s
          decimals_double | ,trip_fare, | trip_fare
          json_nulls      | ["a,b", ""] | "a,b", ""
          json_nulls      | ['a', 'b']  | a, b
          json_nulls      | []          | "[]"
          """)
  void aReplayTakesFurtherSpellings(String option, String spelling, String plain) {
    assertEquals(ofSink(Map.of(option, plain)), ofReplay(option, spelling));
  }

  /** A replay decides by each letter's values; {@code RowReplayTest} has those cases. */
  @ParameterizedTest
  @CsvSource({
    "timestamp_units, creatd_at s",
    "timestamp_units, ts s created_at s",
    "json_formats, creatd_at days"
  })
  void theSinkRejectsAnUnknownName(String option, String text) {
    SfException error = assertThrows(SfException.class, () -> ofSink(Map.of(option, text)));
    assertEquals(ErrorCode.CONFIG_INVALID_VALUE, error.code());
  }

  private static Meaning ofSink(Map<String, String> more) {
    Map<String, String> options = new HashMap<>(more);
    options.putAll(Map.of("addr", "127.0.0.1:1", "table", "t", "timestamp", "ts"));
    options.putAll(Map.of("json_column", "m", "json_schema", FIELDS));
    options.putAll(Map.of("column_names", "clean", "unsupported", "flatten"));
    var flat = new FlatSchema(SfOptions.of(options), StructType.fromDDL("m STRING"));
    SchemaCheck.precheck(flat.options(), flat.schema());
    ConversionRules rules = SenderSettings.rules(flat.options()).withoutOptions();
    return new Meaning(rules, flat.layout(ZoneOffset.UTC));
  }

  private static Meaning ofReplay(String option, String text) {
    Meaning letter = ofSink(Map.of());
    List<String> columns =
        letter.layout().columns().stream().map(MessageLayout.Column::name).toList();
    var options = new ReplayOptions(Map.of(option, text, "columns", columns));
    return new Meaning(
        options.amend(letter.rules()), options.correctPaths(options.amend(letter.layout())));
  }
}
