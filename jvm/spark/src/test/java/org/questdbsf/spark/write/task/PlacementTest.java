package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.RepartitionByExpression;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.streaming.StreamingQueryException;
import org.apache.spark.sql.streaming.Trigger;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.internals.ShuffleKeys;
import scala.collection.JavaConverters;

@ExtendWith(TestSpark.class)
class PlacementTest {
  private static final int TASKS = 3;
  private final ShuffleKeys keys =
      new ShuffleKeys(StructType.fromDDL("ts timestamp"), List.of(List.of(0)));

  private boolean passes(int times, ToIntFunction<InternalRow> shuffle, boolean splitsLastTime)
      throws Exception {
    var discard =
        new ForwardingWriter(null) {
          @Override
          public void write(InternalRow row) {}
        };
    List<PlacementWriter> tasks = new ArrayList<>();
    for (int task = 0; task < TASKS; task++) {
      tasks.add(new PlacementWriter(discard, keys, task, TASKS));
    }
    for (long time = 1; time <= times; time++) {
      InternalRow row = new GenericInternalRow(new Object[] {time});
      int task = shuffle.applyAsInt(row);
      tasks.get(task).write(row);
      tasks.get(splitsLastTime && time == times ? (task + 1) % TASKS : task).write(row);
    }
    return Placement.areDisjoint(tasks.stream().map(PlacementWriter::placement).toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10, 5000})
  void oneSplitTimeIsFoundUnderAnyHash(int times) throws Exception {
    ToIntFunction<InternalRow> ofPlugin = row -> (int) (row.getLong(0) % TASKS);
    for (var shuffle : List.of(keys.partitionAmong(TASKS), ofPlugin)) {
      assertTrue(passes(times, shuffle, false));
      assertFalse(passes(times, shuffle, true));
    }
  }

  private static final class WithoutShuffle extends Rule<LogicalPlan> {
    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      return plan instanceof RepartitionByExpression shuffle
          ? shuffle.child()
          : plan.mapChildren(this::apply);
    }
  }

  private static void run(SparkSession session, String table, Path checkpoint) throws Exception {
    session
        .readStream()
        .format("rate-micro-batch")
        .option("rowsPerBatch", 10)
        .option("numPartitions", 2)
        .load()
        .where("value < 10") // a restart adds a micro-batch
        .selectExpr("timestamp ts", "value")
        .writeStream()
        .format("questdb-sf")
        .option("addr", "127.0.0.1:" + TestSpark.SERVER.port())
        .option("table", table)
        .option("timestamp", "ts")
        .option("create_table", "on")
        .option("exactly_once", "on")
        .option("checkpointLocation", checkpoint.toString())
        .trigger(Trigger.AvailableNow())
        .start()
        .awaitTermination();
  }

  @Test
  void aBatchWithoutItsShuffleDoesNotCommitAndARestartMendsIt(@TempDir Path checkpoint)
      throws Exception {
    String table = TestSpark.uniqueTable();
    SparkSession broken = TestSpark.SESSION.newSession();
    List<Rule<LogicalPlan>> rules = List.of(new WithoutShuffle());
    broken.experimental().extraOptimizations_$eq(JavaConverters.asScalaBuffer(rules));
    var failure = assertThrows(StreamingQueryException.class, () -> run(broken, table, checkpoint));
    assertTrue(failure.getMessage().contains("SPARK_UNSUPPORTED"), failure.getMessage());
    assertFalse(Files.exists(checkpoint.resolve("commits/0")));

    run(TestSpark.SESSION, table, checkpoint);
    assertEquals(10, TestSpark.count(table));
  }
}
