package org.questdbsf.spark.write.rowid;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.task.ForwardingWriter;

class OrderedWriterTest {
  private int passed;
  private final OrderedWriter ordered =
      new OrderedWriter(
          new ForwardingWriter(null) {
            @Override
            public void write(InternalRow row) {
              passed++;
            }
          },
          SfOptions.of(
              Map.of("addr", "127.0.0.1:1", "table", "t", "timestamp", "ts", "exactly_once", "on")),
          StructType.fromDDL("v double, ts timestamp"),
          Set.of());

  private void add(Long time, Double value) throws IOException {
    ordered.write(new GenericInternalRow(new Object[] {value, time}));
  }

  @Test
  void takesSparksOrderOfNullsZerosAndNan() throws IOException {
    add(null, 1.0);
    for (Double value : new Double[] {null, -1.0, 0.0, -0.0, 0.0, 1.0, Double.NaN, Double.NaN}) {
      add(1L, value);
    }
    add(2L, null);
    assertEquals(10, passed);
  }

  @Test
  void stopsAtARowThatIsOutOfOrder() throws IOException {
    add(2L, 2.0);
    Errors.of(ErrorCode.SPARK_UNSUPPORTED, () -> add(1L, 3.0), "column 'ts'");
    Errors.of(ErrorCode.SPARK_UNSUPPORTED, () -> add(2L, 1.0), "column 'v'");
    assertEquals(1, passed);
  }
}
