package org.questdbsf.spark.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.Warning;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;

class NewKeysTest {
  private final NewKeys watch = new NewKeys();
  private SfOptions options =
      SfOptions.of(
          Map.of("addr", "localhost", "table", "t", "json_column", "m", "json_schema", "v INT"));

  /** Takes one message in each line, with bare keys. Returns the keys that the warning names. */
  private String batch(String messages) {
    var flat = new FlatSchema(options, StructType.fromDDL("m BINARY"));
    var rows = new MessageRows(flat, options, ZoneOffset.UTC);
    messages
        .replaceAll("(\\w+):", "\"$1\":")
        .lines()
        .forEach(line -> rows.parse(new GenericInternalRow(new Object[] {line.getBytes(UTF_8)})));
    return watch
        .add(List.of(rows.seen()), List.of(), options)
        .map(Warning::message)
        .orElse("")
        .replaceAll("^.*stored: |\\. .*|'", "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          v INT | $ | v v | {v:1,old:1} | {v:1,old:1,x:1} | x
          v INT | d | v v | {d:[{v:1}]} | {d:[{v:1,x:1}]} | x in d
          v ARRAY<STRUCT<a INT>> | $ | v v | {v:[{a:1}]} | {v:[{a:1,x:1}]} | x in v
          v INT | [each] | v v | {a:{v:1}} | {b:{v:1,x:1}} | x in [each]
          v MAP<STRING,INT> | $ | v v | {v:{a:1}} | {v:{b:1}} | ''
          v INT, raw STRING | $ | raw $ | {v:1} | {v:1,x:1} | ''
          v STRUCT<a INT>, b INT | $ | b v.b | {v:{a:1}} | {v:{a:1,b:1}} | ''
          v INT | $ | v before.v | {before:null} | {before:{v:1,old:1}} | ''
          """)
  void onlyANewAndUnreadKeyIsNamedAndOnlyOnce(
      String schema, String rows, String fields, String first, String later, String named) {
    options =
        options
            .with(SfOption.JSON_SCHEMA, schema)
            .with(SfOption.JSON_ROWS, rows)
            .with(SfOption.JSON_FIELDS, fields);
    assertEquals(List.of("", named, ""), List.of(batch(first), batch(later), batch(later)));
  }

  @Test
  void theFirstBatchReportsOnlyTheSuccessorOfAField() {
    assertEquals("value", batch("{v:1}\n".repeat(300) + "{v:1,note:1}\n{value:1}"));
  }

  @Test
  void namesOfDevicesNeitherFloodTheLogNorHideARenamedField() {
    batch("{v:1,pump1:1,pump2:1}");
    assertEquals("", batch("{v:1,pump3:1}"));
    assertEquals(
        3,
        IntStream.range(1, 40)
            .filter(n -> !batch("{v:1,%s:1}".formatted("x".repeat(n))).isEmpty())
            .count());
    assertEquals("value, oven", batch("{oven:1,value:1}\n{value:1}"));
  }
}
