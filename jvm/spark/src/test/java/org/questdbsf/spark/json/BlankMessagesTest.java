package org.questdbsf.spark.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;

/** Each message is given in hexadecimal, and is tried in a text column and in a binary column. */
class BlankMessagesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0d",
        "200920",
        "0d0a",
        "0c",
        "c2a0",
        "efbbbf",
        "efbbbf0d",
        "fffe",
        "feff000a"
      })
  void aBlankMessageIsSkipped(String hex) {
    inEachColumn(
        hex,
        (rows, message) -> {
          assertNull(rows.unlessTombstone(message));
          assertEquals(0, rows.parse(message));
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"00", "2000", "ff", "a0", "efbb", "fffe20", "c3a9", "207b", "6e756c6c"})
  void aDamagedMessageIsStillRejected(String hex) {
    inEachColumn(
        hex,
        (rows, message) -> {
          assertNotNull(rows.unlessTombstone(message));
          assertThrows(RowFault.class, () -> rows.parse(message));
        });
  }

  private static void inEachColumn(String hex, BiConsumer<MessageRows, InternalRow> check) {
    byte[] bytes = HexFormat.of().parseHex(hex);
    var options =
        SfOptions.of(Map.of("addr", "h", "table", "t", "json_column", "m", "json_schema", "x INT"));
    for (String type : List.of("STRING", "BINARY")) {
      var flat = new FlatSchema(options, StructType.fromDDL("m " + type));
      Object value = type.equals("STRING") ? UTF8String.fromBytes(bytes) : bytes;
      check.accept(
          new MessageRows(flat, options, ZoneOffset.UTC),
          new GenericInternalRow(new Object[] {value}));
    }
  }
}
