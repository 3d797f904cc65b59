package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.time.Duration;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.testserver.NackRule;

/** A task whose rows are published by age, on a manual clock. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class LingeringWriterTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;
  private final UnsafeProjection unsafe = UnsafeProjection.create(Planned.SCHEMA);
  private LaneSettings settings;

  private LingeringWriter writer(long lingerMillis, String... options) {
    settings = Planned.stream("q", options);
    SfDataWriter writer = Writers.of(executor.pools, settings, Planned.SCHEMA, 0, 0);
    return new LingeringWriter(writer, lingerMillis, executor.clock);
  }

  private InternalRow row(long n) {
    return unsafe.apply(new GenericInternalRow(new Object[] {UTF8String.fromString("s"), n}));
  }

  private long value(SfMetric metric) {
    return executor.pools.report(settings).orElseThrow().snapshot().metrics().get(metric);
  }

  @Test
  void rowsGoTogetherWhenTheyAreDueAndAreCountedOnce() throws Exception {
    try (LingeringWriter writer = writer(50, Planned.store(dir))) {
      for (int n = 1; n <= 10; n++) {
        executor.pass(Duration.ofMillis(4)); // with 5, nine rows are due before the tenth comes
        writer.write(row(n));
      }
      Await.until("the rows are counted", () -> value(SfMetric.ROWS_WRITTEN) == 10);
      assertEquals(0, value(SfMetric.FRAMES_WRITTEN), "the rows have waited 18 ms on average");
      executor.pass(Duration.ofMillis(7));
      Await.until("a frame", () -> value(SfMetric.FRAMES_WRITTEN) == 1);
      writer.write(row(11));
      executor.pass(Duration.ofMillis(25));
      Await.until("a single row's frame", () -> value(SfMetric.FRAMES_WRITTEN) == 2);
      writer.write(row(12));
      TaskReport report = ((SfCommitMessage) writer.commit()).report();
      assertEquals(3, value(SfMetric.FRAMES_WRITTEN));
      assertEquals(12, report.output().rows() + value(SfMetric.ROWS_WRITTEN));
      assertEquals(12, report.output().parts().get(0).rows());
    }
  }

  /** With no delay, the two threads take turns as often as they can. */
  @Test
  void aBusyTaskAndItsPublisherLoseNoRow() throws Exception {
    String table = TestSpark.uniqueTable();
    TestSpark.create(table, "");
    String addr = "127.0.0.1:" + TestSpark.SERVER.port();
    try (LingeringWriter writer = writer(0, Planned.store(dir, "addr", addr, "table", table))) {
      long rows = 0;
      while (rows % 100 != 0 || value(SfMetric.FRAMES_WRITTEN) < 50) {
        writer.write(row(++rows));
      }
      writer.commit();
      executor.awaitInTime("all is acknowledged", () -> value(SfMetric.UNACKED_FRAMES) == 0);
      assertEquals(rows, TestSpark.count(table));
      assertEquals(rows, TestSpark.number("select count_distinct(ts::long) from " + table));
    }
  }

  @Test
  void aRefusalEndsTheWaitForTheSourceAndIsThrownByTheNextCall() throws Exception {
    String table = TestSpark.uniqueTable();
    TestSpark.create(table, "");
    TestSpark.SERVER.script().nack(NackRule.always(0x03, "no"));
    String addr = "127.0.0.1:" + TestSpark.SERVER.port();
    try (LingeringWriter writer = writer(0, "addr", addr, "table", table)) {
      writer.write(row(1));
      assertThrows(InterruptedException.class, () -> executor.awaitInTime("never", () -> false));
      Errors.of(ErrorCode.SERVER_REJECTED, () -> writer.write(row(2)), "rows 1 to 1");
      Errors.of(ErrorCode.SERVER_REJECTED, writer::commit);
      writer.abort();
      assertFalse(Thread.interrupted());
    }
  }

  private boolean isStalled() {
    return value(SfMetric.BACKPRESSURE_STALLS) > 0;
  }

  @Test
  void anAbortEndsAPublisherThatWaitsForSpace() throws Exception {
    try (LingeringWriter writer = writer(50, "sf_max_total_bytes", "256k", "sql_path", "off")) {
      byte[] text = new byte[40_000];
      while (!isStalled()) {
        long frames = value(SfMetric.FRAMES_WRITTEN);
        writer.write(new GenericInternalRow(new Object[] {UTF8String.fromBytes(text), 1L}));
        executor.awaitInTime(
            "a frame or a stall", () -> value(SfMetric.FRAMES_WRITTEN) > frames || isStalled());
      }
      writer.abort();
      assertFalse(Thread.interrupted());
    }
  }
}
