package org.questdbsf.spark.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.JsonText;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;

class MessageRowsTest {
  private static MessageRows rows(String schema) {
    var options =
        SfOptions.of(
            Map.of("addr", "localhost", "table", "t", "json_column", "m", "json_schema", schema));
    var flat = new FlatSchema(options, StructType.fromDDL("m BINARY"));
    return new MessageRows(flat, options, ZoneId.of("Europe/Paris"));
  }

  private static InternalRow parse(MessageRows rows, InternalRow message) {
    assertEquals(1, rows.parse(message));
    return rows.row(0);
  }

  private static InternalRow message(String value) {
    return new GenericInternalRow(new Object[] {("{\"x\":" + value + "}").getBytes(UTF_8)});
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          TIMESTAMP | "2026-01-01t07:00:00z" | "2026-01-01T07:00:00Z"
          TIMESTAMP | "2026-01-01 07:00:00 UTC" | "2026-01-01T07:00:00Z"
          TIMESTAMP | "2026-07-01 07:00" | "2026-07-01T05:00:00Z"
          TIMESTAMP | "2026/01/01" | "2025-12-31T23:00:00Z"
          TIMESTAMP | "2026-01-01 07:00:00,5-0330" | "2026-01-01T10:30:00.500Z"
          TIMESTAMP | "2026-01-01 07:00:00-00:30" | "2026-01-01T07:30:00Z"
          TIMESTAMP | "2026-01-01 07:00:00.1234560+02" | "2026-01-01T05:00:00.123456Z"
          TIMESTAMP | "2026-01-01 07:00 GMT+5:45" | "2026-01-01T01:15:00Z"
          TIMESTAMP | "2026-01-01 07:00:00 +0100 CET" | "2026-01-01T06:00:00Z"
          TIMESTAMP | "2026-01-01T07:00+09:00[Asia/Tokyo]" | "2025-12-31T22:00:00Z"
          TIMESTAMP | "20260101T070000Z" | "2026-01-01T07:00:00Z"
          TIMESTAMP | "1969-12-31T23:59:59.999999Z" | "1969-12-31T23:59:59.999999Z"
          TIMESTAMP | 100000000 | "1973-03-03T09:46:40Z"
          TIMESTAMP | 9999999999999 | "2286-11-20T17:46:39.999Z"
          TIMESTAMP | "1767254400123456" | "2026-01-01T08:00:00.123456Z"
          TIMESTAMP | 1767254400123456789 | "2026-01-01T08:00:00.123456789Z"
          TIMESTAMP | 1.767254400123E9 | "2026-01-01T08:00:00.123Z"
          TIMESTAMP_NTZ | "2026-03-29 02:30" | "2026-03-29T02:30"
          DATE | "2026-01-01T00:00:00" | "2026-01-01"
          STRING | { "a": [1.50, NaN, {}], "\\u00e9": "\\n" } | "{\\"a\\":[1.50,null,{}],\\"é\\":\\"\\\\n\\"}"
          STRING | NaN | null
          STRUCT<T INT> | {"t": {"x": "no"}, "T": 1} | {"T":1}
          DOUBLE | 0.10000000000000001 | 0.1
          ARRAY<STRUCT<a INT, b INT>> | [{"B": 1, "c": [2]}, null] | [{"a":null,"b":1},null]
          MAP<STRING, INT> | {"a": "1", "A": 2.0} | {"a":1,"A":2}
          """)
  void takes(String type, String value, String expected) {
    StringBuilder found = new StringBuilder();
    InternalRow row = parse(rows("x " + type), message(value));
    JsonText.struct(found, row, StructType.fromDDL("x " + type), JsonText.Invalid.REFUSED);
    assertEquals("{\"x\":" + expected + "}", found.toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          TIMESTAMP | "2026-03-29 02:30" | skips it
          TIMESTAMP | "2026-10-25 02:30" | repeats it
          TIMESTAMP | "2026-02-29" | does not exist
          TIMESTAMP | "2016-12-31T23:59:60Z" | does not exist
          TIMESTAMP | "2026-01-01 07:00 CST" | not in a form
          TIMESTAMP | "2026-01-01 07:00 PM" | not in a form
          TIMESTAMP | "2026-01-01T07:00:00.0000000001Z" | finer than
          TIMESTAMP | 1767254400.0000000001 | finer than
          TIMESTAMP | 99999999 | any unit
          TIMESTAMP | 10000000000 | any unit
          TIMESTAMP | 1e999 | any unit
          TIMESTAMP_NTZ | "2026-01-01T07:00Z" | lose its offset
          DATE | 20454 | json_formats
          INT | "ground" | json_nulls
          ARRAY<DOUBLE> | [1, "+Inf"] | json_nulls
          DECIMAL(9,2) | "B1vN" | base64
          BOOLEAN | 1 | json_formats
          DATE | "2026-01-01 07:00" | lose its time of day
          INT NOT NULL | null | NOT NULL
          STRUCT<a INT> | {"a": null, "a": 1} | field 'x.a': the key 'a' is repeated
          STRUCT<ab INT> | {"Ab": null, "AB": 1} | the key 'AB' is repeated
          STRUCT<a INT> | [] | not an object
          MAP<STRING, INT> | {"a": null, "a": 1} | repeated
          """)
  void refuses(String type, String value, String reason) {
    MessageRows rows = rows("x " + type);
    RowFault fault = assertThrows(RowFault.class, () -> parse(rows, message(value)));
    assertEquals("x", fault.column());
    assertTrue(fault.detail().contains(reason), fault.detail());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          city SYMBOL | CONFIG_INVALID_VALUE
          INT | CONFIG_INVALID_VALUE
          a STRUCT<b INT, B INT> | NAME_INVALID
          a MAP<INT, INT> | TYPE_UNSUPPORTED
          a ARRAY<INTERVAL DAY> | TYPE_UNSUPPORTED
          """)
  void refusesASchema(String schema, String code) {
    assertEquals(code, assertThrows(SfException.class, () -> rows(schema)).code().name());
  }

  private static MessageRows split(String path, String fields) {
    var options =
        SfOptions.of(
            Map.of(
                "addr", "localhost",
                "table", "t",
                "json_column", "m",
                "json_schema", "a STRING, b STRING",
                "json_rows", path,
                "json_fields", fields));
    var flat = new FlatSchema(options, StructType.fromDDL("m BINARY"));
    return new MessageRows(flat, options, ZoneId.of("UTC"));
  }

  /** Each message is the value of the key x. A refused row shows as an exclamation mark. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          x.* ; a *, b x.# ; {"*": [{"x": {"#": 5}, "*": 0}], "y": [{}]} ; 0=5
          x[*] ; a each, b `[key]` ; [{"each": 1, "[key]": 2}] ; 1=2
          x.t ; a $.x.t[#], b $.x.v[#] ; {"v": [1, 2], "t": [3, null]} ; 3=1 null=2
          x.t ; a @, b $.x.v[#] ; {"t": [1, 2], "v": null} ; 1=null 2=null
          x.t ; a @, b $.x.v[#] ; {"t": [1, 2], "v": 3} ; ! !
          x.t ; a @, b $.x.v[#] ; {"t": 1, "v": [3]} ; !
          x.t ; a @, b $.x.v[#][0] ; {"t": [1, 2], "v": [3, [4]]} ; ! 2=4
          x[0] ; a @, b $.x[1][#] ; [[1, 2], [3, 4]] ; 1=3 2=4
          x.s.v ; a $.x.t[#], b @ ; {"s": [{"v": [1, 2]}, {"v": [3, 4]}], "t": [8, 9]} ; 8=1 9=2 8=3 9=4
          x.s.v ; a $.x.t[#], b @ ; {"s": [{"v": [1]}, {"v": [3]}], "t": [8, 9]} ; cannot be paired
          x.t ; a @, b $.x.v[#] ; {"t": [1, 2], "v": [3]} ; cannot be paired
          x.t ; a @, b $.x.v[#] ; {"t": [], "v": [3]} ; cannot be paired
          x[each] ; a [key], b @ ; [{"k": [1, 2]}, {"k": 3, "K": null}] ; k=1 k=2 k=3 K=null
          x[each] ; a [key], b v ; {"k": 1, "l": null, "m": {"v": 2}} ; ! ! m=2
          x[each] ; a $.x, b @ ; {"k": 1} ; {"k":1}=1
          x[each][0] ; a @, b $.x[each][1] ; {"k": [1, 2]} ; 1=2
          x[each] ; a [key], b @ ; {"k": 1, "k": 2} ; is repeated
          x[each] ; a [key], b @ ; 5 ; !
          x[p | q] ; a [key], b @ ; {"q": [1], "r": [2]} ; q=1 !
          x[p|q] ; a $.x.p[0], b @ ; {} ; reads a key that json_rows splits
          x[p|q] ; a $.x[each].c, b @ ; {} ; splits an object that
          x ; a [key], b @ ; {} ; reads the key of no object
          x ; a t[#], b @ ; {} ; must have one [#]
          x.t ; a $.x[#], b @ ; {} ; must have one [#]
          x[#] ; a @ ; {} ; belong in json_fields
          """)
  void splits(String path, String fields, String value, String expected) {
    List<String> found = new ArrayList<>();
    try {
      MessageRows rows = split(path, fields);
      int count = rows.parse(message(value));
      for (int position = 0; position < count; position++) {
        try {
          InternalRow row = rows.row(position);
          found.add(row.getUTF8String(0) + "=" + row.getUTF8String(1));
        } catch (RowFault e) {
          found.add("!");
        }
      }
    } catch (SfException e) {
      assertTrue(e.detail().contains(expected) && expected.length() > 9, e.detail());
      return;
    }
    assertEquals(expected, String.join(" ", found));
  }

  @Test
  void nothingOfOneMessageReachesTheNext() {
    MessageRows rows = rows("x INT");
    // The last two end where a buffer of Jackson does.
    for (String value :
        List.of(
            "1}{\"x\":2",
            "1}",
            "1,\"y\":{",
            "1,\"y\":\"",
            "9".repeat(30),
            " ".repeat(7993) + "1}",
            " ".repeat(7993) + "1} {")) {
      assertThrows(RowFault.class, () -> parse(rows, message(value)));
      for (int n = 0; n < 3; n++) {
        assertEquals(n, parse(rows, message(n + ",\"\\ud83d\":1.5")).getInt(0));
        assertEquals(n, parse(rows, message(Integer.toString(n))).getInt(0));
      }
    }
  }

  @Test
  void limitsAlsoApplyToUnknownFields() {
    MessageRows rows = rows("y INT");
    Map<Integer, IntFunction<String>> limits =
        Map.of(
            63,
            n -> "[".repeat(n) + "]".repeat(n),
            1000,
            "1"::repeat,
            (16 << 20) - 8,
            n -> '"' + "a".repeat(n) + '"');
    limits.forEach((most, value) -> {
      parse(rows, message(value.apply(most)));
      var fault = assertThrows(RowFault.class, () -> parse(rows, message(value.apply(most + 1))));
      assertTrue(fault.detail().contains("limit"), fault.detail());
    });
  }

  @Test
  void memoryGrowsLinearlyWithTheMessage() {
    record Shape(String type, IntFunction<String> value) {}
    IntFunction<String> keys =
        n ->
            IntStream.range(0, n)
                .mapToObj(i -> "\"k" + (100_000 + i) + "\":1")
                .collect(Collectors.joining(",", "{", "}"));
    for (Shape shape :
        List.of(
            new Shape("STRING", n -> '"' + "é\\n".repeat(n) + '"'),
            new Shape("ARRAY<DOUBLE>", n -> "[" + "1.5,".repeat(n) + "1]"),
            new Shape("STRING", keys),
            new Shape("STRUCT<a INT>", keys),
            new Shape("MAP<STRING, INT>", keys))) {
      long usual = allocated(rows("x " + shape.type), message(shape.value.apply(300)));
      long tenfold = allocated(rows("x " + shape.type), message(shape.value.apply(3000)));
      assertTrue(tenfold < 20 * usual, shape.type + ": " + usual + " bytes, then " + tenfold);
    }
  }

  private static long allocated(MessageRows rows, InternalRow message) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    parse(rows, message);
    long before = threads.getCurrentThreadAllocatedBytes();
    parse(rows, message);
    return threads.getCurrentThreadAllocatedBytes() - before;
  }
}
