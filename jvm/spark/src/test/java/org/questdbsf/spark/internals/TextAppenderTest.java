package org.questdbsf.spark.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A row that is copied in one piece has the values that Spark's own projection gives. */
class TextAppenderTest {
  private record Kind(String type, Function<Random, Object> value) {}

  private static final List<Kind> KINDS =
      List.of(
          new Kind("string", r -> UTF8String.fromString("é".repeat(r.nextInt(30)))),
          new Kind("timestamp", Random::nextLong),
          new Kind("binary", r -> Long.toString(r.nextLong()).getBytes()),
          new Kind("int", Random::nextInt),
          new Kind("decimal(18,2)", r -> Decimal.apply(r.nextInt(), 18, 2)),
          new Kind("decimal(19,2)", r -> Decimal.apply(r.nextInt(), 19, 2)),
          new Kind("array<double>", r -> new GenericArrayData(r.doubles(r.nextInt(4)).toArray())),
          new Kind("boolean", Random::nextBoolean),
          new Kind("struct<a:int>", r -> new GenericInternalRow(new Object[] {r.nextInt()})));

  @ParameterizedTest
  @CsvSource({"1,1", "8,8", "9,9", "63,8", "64,8", "65,8"})
  void everyValueSurvives(int fields, int kinds) {
    StructType schema = new StructType();
    for (int i = 0; i < fields; i++) {
      schema = schema.add("c" + i, KINDS.get(i % kinds).type());
    }
    byte[] text = new byte[36];
    TextAppender appender = new TextAppender(schema, text);
    UnaryOperator<InternalRow> packed = UnsafeRows.copier(schema);
    UnaryOperator<InternalRow> projected = UnsafeRows.copier(schema.add("id", "string"));
    Random random = new Random(fields);
    for (int n = 0; n < 200; n++) {
      random.nextBytes(text);
      InternalRow row = new GenericInternalRow(fields);
      for (int i = 0; i < fields; i++) {
        if (random.nextInt(4) > 0) {
          row.update(i, KINDS.get(i % kinds).value().apply(random));
        }
      }
      InternalRow expected = projected.apply(TextAppender.joining(text).apply(row)).copy();
      assertEquals(expected, appender.append(row));
      UnsafeRow copy = ((UnsafeRow) appender.append(packed.apply(row))).copy();
      assertEquals(expected, projected.apply(copy));
    }
  }
}
