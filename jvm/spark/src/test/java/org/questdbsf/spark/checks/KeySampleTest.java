package org.questdbsf.spark.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.spark.internals.UnsafeRows;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.plan.SchemaCheck;

class KeySampleTest {
  private static final int ROWS = 1_000_000;

  private static Collisions sample(
      LongUnaryOperator time, LongUnaryOperator key, LongUnaryOperator value) {
    var options = SfOptions.of(Map.of("addr", "localhost", "table", "t", "timestamp", "ts"));
    var schema = StructType.fromDDL("k STRING, v LONG, ts TIMESTAMP");
    var sample = new KeySample(SchemaCheck.plan(options, schema, null), 0);
    var target = sample.target(new Collisions.Table("t", List.of("at", "K")));
    for (long n = 0; n < ROWS; n++) {
      long at = time.applyAsLong(n);
      if (sample.wants(at)) {
        Object[] row = {
          UTF8String.fromString("pump" + key.applyAsLong(n)), value.applyAsLong(n), at
        };
        sample.add(target, new GenericInternalRow(row), at);
      }
    }
    return sample.result();
  }

  @Test
  void rowsThatAreFarApartAreCompared() {
    assertEquals(50.0, (double) sample(n -> n % (ROWS / 2), n -> 0, n -> n).percent(), 5);
  }

  @Test
  void oneKeyAmongManyUniqueOnesIsFound() {
    assertEquals(25.0, (double) sample(n -> 0, n -> n % 4 == 0 ? -1 : n, n -> n).percent(), 5);
  }

  @Test
  void theEndOfATaskCountsAsMuchAsItsBeginning() {
    assertEquals(
        20.0, (double) sample(n -> Math.min(n, ROWS / 5 * 4), n -> 0, n -> n).percent(), 5);
    assertFalse(sample(n -> Math.max(n, 5000), n -> 0, n -> n).areMany());
  }

  @Test
  void uniqueKeysAndExactRepeatsAreNoCollisions() {
    assertEquals(0, sample(n -> n / 1000, n -> n % 1000, n -> n).found());
    assertEquals(0, sample(n -> 0, n -> n, n -> n).found());
    assertEquals(0, sample(n -> n / 3, n -> 0, n -> n / 3).found());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5000})
  void runsGiveTheSameSampleAsSingleRows(int times) {
    var options = SfOptions.of(Map.of("addr", "localhost", "table", "t", "timestamp", "ts"));
    var schema = StructType.fromDDL("s STRING, i INT, l LONG, d DOUBLE, v INT, ts TIMESTAMP");
    var plan = SchemaCheck.plan(options, schema, null);
    var single = new KeySample(plan, 0);
    var inRuns = new KeySample(plan, 0);
    var target = single.target(new Collisions.Table("t", List.of("ts", "s", "i", "l", "d")));
    var unsafe = UnsafeRows.copier(schema);
    var run = new RowRun(schema.length());
    for (int n = 0; n < 20_000; ) {
      int first = n;
      for (run.restart(100); !run.isFull(); n++) {
        int key = n % 5000;
        long time = n % times;
        var text = UTF8String.fromString("abcdefghijklmnopqrstuvwxyz".substring(key % 27));
        Object[] values = {text, -key, (long) key, key / 2.0, n, time};
        values[key % 4] = null;
        var row = new GenericInternalRow(values);
        assertTrue(run.add(unsafe.apply(row)));
        if (single.wants(time)) {
          single.add(target, row, time);
        }
      }
      inRuns.addRun(target, run, run.size(), i -> (first + i) % times);
    }
    assertEquals(single.result(), inRuns.result());
    assertEquals(75.0, (double) inRuns.result().percent(), 5);
  }

  @Test
  void theSampleStaysSmall() {
    Collisions all = sample(n -> 0, n -> 0, n -> n);
    assertEquals(99, all.percent());
    assertTrue(all.found() < 2500, all.toString());
  }
}
