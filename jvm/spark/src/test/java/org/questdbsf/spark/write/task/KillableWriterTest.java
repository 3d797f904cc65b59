package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.apache.spark.TaskContext$;
import org.apache.spark.TaskContextImpl;
import org.apache.spark.TaskKilledException;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.runtime.Threads;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;

/** A task without a server is killed as by a cancelled job group: without an interrupt. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class KillableWriterTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;
  private final TaskContextImpl task = TaskContext$.MODULE$.empty();
  private LaneSettings settings;

  @AfterEach
  void leaveTask() {
    TaskContext$.MODULE$.unset();
  }

  private DataWriter<InternalRow> writer(boolean lingers, String... options) {
    TaskContext$.MODULE$.setTaskContext(task);
    settings = Planned.stream("q", options);
    SfDataWriter writer =
        Writers.of(executor.pools, settings, Planned.SCHEMA, 0, WriteTask.NO_EPOCH);
    DataWriter<InternalRow> timed =
        lingers ? new LingeringWriter(writer, 0, executor.clock) : writer;
    return new KillableWriter(timed, task, writer.lanes());
  }

  private static InternalRow row(int bytes) {
    return new GenericInternalRow(new Object[] {UTF8String.fromString("x".repeat(bytes)), 1L});
  }

  private long value(SfMetric metric) {
    return executor.pools.report(settings).orElseThrow().snapshot().metrics().get(metric);
  }

  private void assertStops(DataWriter<InternalRow> writer, Executable call) throws IOException {
    assertThrows(TaskKilledException.class, call);
    writer.abort();
    writer.close();
    assertFalse(Thread.interrupted(), "the interrupt is left for the thread's next task");
  }

  private void killWhen(BooleanSupplier waits) {
    Runnable kill =
        () -> {
          try {
            Await.until("the task waits", waits);
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          } finally {
            task.markInterrupted("cancelled");
          }
        };
    Threads.daemon("kill", kill).start();
  }

  @Test
  void theWaitForAcknowledgementsEnds() throws Exception {
    var writer = writer(false, "sql_path", "off");
    writer.write(row(1));
    killWhen(() -> value(SfMetric.UNACKED_FRAMES) > 0);
    assertStops(writer, writer::commit);
    Await.until("the frame is dropped", () -> value(SfMetric.UNACKED_FRAMES) == 0);
  }

  /** A lane on disk is not closed, so only the interrupt can end this wait. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theWaitForSpaceEndsAndTheSlotKeepsItsFrames(boolean lingers) throws Exception {
    String[] small = {"sf_max_total_bytes", "256k", "sf_max_bytes", "64k", "frame_rows", "1"};
    var writer = writer(lingers, Planned.store(dir, small));
    killWhen(() -> value(SfMetric.BACKPRESSURE_STALLS) > 0);
    assertStops(
        writer,
        () -> {
          while (true) {
            writer.write(row(20_000));
          }
        });
    assertEquals(value(SfMetric.FRAMES_WRITTEN), value(SfMetric.UNACKED_FRAMES));
  }

  @Test
  void theWaitForAFreeLaneEnds() throws Exception {
    var writer = writer(false, "max_lanes", "1", "sql_path", "off");
    executor.borrow(settings);
    Thread waiter = Thread.currentThread();
    killWhen(() -> waiter.getState() == Thread.State.WAITING);
    assertStops(writer, () -> writer.write(row(1)));
  }

  /** This thread's wait stands for the source, and would throw if it were interrupted. */
  @Test
  void aTaskThatIsBlockedInItsSourceLosesItsFramesWithoutAnInterrupt() throws Exception {
    var writer = writer(false, "frame_rows", "1", "sql_path", "off");
    writer.write(row(1));
    assertEquals(1, value(SfMetric.UNACKED_FRAMES));
    task.markInterrupted("cancelled");
    Await.until("the frame is dropped", () -> value(SfMetric.UNACKED_FRAMES) == 0);
    assertStops(writer, () -> writer.write(row(1)));
  }

  @Test
  void aKilledTaskPublishesNothingAtItsCommit() throws Exception {
    var writer = writer(false, Planned.store(dir));
    writer.write(row(1));
    task.markInterrupted("cancelled");
    assertStops(writer, writer::commit);
    assertEquals(0, value(SfMetric.FRAMES_WRITTEN));
  }
}
