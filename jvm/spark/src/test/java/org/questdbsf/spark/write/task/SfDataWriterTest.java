package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.order.OrderFile;
import org.questdbsf.order.Stamp;
import org.questdbsf.sender.Sender;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.monitor.state.TestDriver;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.spark.write.pool.TestExecutor.Loan;
import org.questdbsf.testserver.NackRule;

/** One task's writer on pools of its own. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class SfDataWriterTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  private final TestDriver driver = new TestDriver();
  @TempDir Path dir;

  private SfDataWriter writer(LaneSettings settings) {
    return Writers.of(executor.pools, settings, Planned.SCHEMA, 0, 0);
  }

  private static InternalRow row(long n) {
    return new GenericInternalRow(
        new Object[] {UTF8String.fromString("a symbol with a long name, number " + n), n});
  }

  private static TaskReport commit(SfDataWriter writer) throws IOException {
    return ((SfCommitMessage) writer.commit()).report();
  }

  @Test
  void aTaskWhosePoolClosesBeforeItsFirstRowReportsTheNewPool() throws Exception {
    SfDataWriter writer = writer(Planned.stream("q", Planned.store(dir)));
    executor.pass(Duration.ofHours(2));
    writer.write(row(1));
    TaskReport report = commit(writer);
    assertEquals(1, report.snapshot().metrics().get(SfMetric.FRAMES_WRITTEN));
    assertEquals(
        report.output().parts().get(0).slot(),
        report.snapshot().slots().stream().filter(SlotStatus::isLane).toList().get(0).slot());
  }

  /** The slot's target is written whole, so a write for each table would grow with their square. */
  @Test
  void theTablesOfOneTaskAreRecordedTogetherBeforeTheirFrames() throws Exception {
    Map<String, String> given =
        new HashMap<>(Map.of("addr", "127.0.0.1:1", "table_column", "t", "timestamp", "ts"));
    given.putAll(Map.of("commit_on", "store", "sf_dir", dir.toString(), "sf_min_free_bytes", "0"));
    given.putAll(Map.of("max_lanes", "1", "drain_orphans", "off"));
    SfOptions options = SfOptions.of(given);
    StructType schema = StructType.fromDDL("t string, n long, ts timestamp");
    LaneSettings settings =
        Planned.settings(
            options, SchemaCheck.plan(options, schema, null), true, new RunId("q", 1), "family");
    SfDataWriter writer = Writers.of(executor.pools, settings, schema, 0, 0);
    for (long n = 0; n < 20; n++) {
      writer.write(new GenericInternalRow(new Object[] {UTF8String.fromString("t" + n), n, n}));
    }
    Callable<String> recorded =
        () -> SlotDirectory.list(dir, DiskIo.PRODUCTION).get(0).target().get("tables");
    assertEquals("0", recorded.call());
    assertEquals(20, commit(writer).snapshot().metrics().get(SfMetric.FRAMES_WRITTEN));
    assertEquals("20", recorded.call());
  }

  /** Returns the report of a task that writes the same 3,000 rows in one of Spark's two forms. */
  private TaskReport writeAs(UnaryOperator<InternalRow> form, String query) throws IOException {
    String[] options = Planned.store(dir.resolve(query), "frame_bytes", "8k");
    SfDataWriter writer = writer(Planned.stream(query, options));
    for (long n = 0; n < 3000; n++) {
      writer.write(form.apply(row(n)));
    }
    return commit(writer);
  }

  @Test
  void framesAreNearlyFullWhetherOrNotRowsGoInRuns() throws Exception {
    TaskReport single = writeAs(UnaryOperator.identity(), "single");
    TaskReport runs = writeAs(UnsafeProjection.create(Planned.SCHEMA)::apply, "runs");
    long frames = runs.snapshot().metrics().get(SfMetric.FRAMES_WRITTEN);
    assertEquals(single.snapshot().metrics().get(SfMetric.FRAMES_WRITTEN), frames);
    assertEquals(single.output().bytes(), runs.output().bytes());
    assertEquals(3000, runs.output().rows());
    assertEquals(runs.output().bytes() / 8192.0, frames, 2);
  }

  /** The first fault is met by a later write, the second by the commit. */
  @ParameterizedTest
  @ValueSource(ints = {700, 999})
  void theFaultOfARowInARunNamesThatRow(int bad) {
    SfDataWriter writer = writer(Planned.stream("q", Planned.store(dir)));
    UnsafeProjection unsafe = UnsafeProjection.create(Planned.SCHEMA);
    Errors.of(
        ErrorCode.VALUE_INVALID,
        () -> {
          for (int n = 1; n <= 1000; n++) {
            writer.write(unsafe.apply(row(n == bad ? -1 : n)));
          }
          writer.commit();
        },
        "row " + bad + " of");
    writer.abort();
  }

  @Test
  void metricsAreAddedUpOnlyFromTimeToTime() throws Exception {
    SfDataWriter writer = writer(Planned.stream("q", Planned.store(dir)));
    int all = writer.currentMetricsValues().length;
    writer.write(row(1));
    assertEquals(0, writer.currentMetricsValues().length);
    executor.pass(Duration.ofSeconds(1));
    assertEquals(1, writer.currentMetricsValues()[0].value(), "rows");
    commit(writer);
    assertEquals(all, writer.currentMetricsValues().length);
  }

  /** A task whose symbols filled two lanes: that the last is drained says nothing of the first. */
  @Test
  void rowsOfATaskAreTrackedByTheLaneThatTookThem() throws Exception {
    LaneSettings settings =
        Planned.stream("q", Planned.store(dir, "symbols", "sym", "max_symbols_per_slot", "1000"));
    SfDataWriter writer = writer(settings);
    for (long n = 0; n < 2500; n++) {
      writer.write(row(n));
    }
    TaskReport report = commit(writer);
    List<TaskReport.Part> parts = report.output().parts();
    assertTrue(parts.size() > 1, parts::toString);
    assertEquals(parts.size(), parts.stream().map(TaskReport.Part::incarnation).distinct().count());
    TestDriver.Write write = driver.begin(settings);
    write.commit(report);
    assertEquals(2500, write.undeliveredRows());
    TaskReport.Part last = parts.get(parts.size() - 1);
    write.commit(acknowledged(report.snapshot(), last));
    assertEquals(2500 - last.rows(), write.undeliveredRows());
    parts.forEach(part -> write.commit(acknowledged(report.snapshot(), part)));
    assertEquals(0, write.undeliveredRows());
  }

  @Test
  void eachFurtherSlotOfATaskComesLaterAlsoIfAnotherTaskHasUsedItsFirst() throws Exception {
    LaneSettings settings =
        Planned.stream("q", Planned.store(dir, "symbols", "sym", "max_symbols_per_slot", "1000"));
    for (int task = 0; task < 2; task++) {
      Stamp stamp = new Stamp(TaskSlots.driverBegan(), Stamp.STEP_MICROS, 0);
      SfDataWriter writer = Writers.stamped(executor.pools, settings, Planned.SCHEMA, 0, stamp);
      for (long n = 0; n < 2500; n++) {
        writer.write(row(task * 2500 + n));
      }
      List<Long> places = new ArrayList<>();
      for (TaskReport.Part part : commit(writer).output().parts()) {
        places.add(
            OrderFile.read(dir.resolve(part.slot()), DiskIo.PRODUCTION)
                .floorEntry(part.lastFsn())
                .getValue()
                .began());
      }
      assertTrue(places.size() > 1, places::toString);
      assertEquals(places.stream().distinct().sorted().toList(), places);
    }
  }

  private static TaskReport acknowledged(Snapshot old, TaskReport.Part part) {
    var lane =
        SlotStatus.ofLane(
            part.slot(),
            SlotStatus.State.CLOSED,
            part.incarnation(),
            part.lastFsn(),
            part.lastFsn());
    var now =
        new Snapshot(
            old.executor(),
            old.run(),
            old.series(),
            old.number() + 1,
            old.metrics(),
            old.health(),
            old.disk(),
            List.of(lane),
            false,
            false,
            List.of(),
            0);
    return new TaskReport(TaskReport.Output.NONE, now, List.of());
  }

  /** With one row per frame the write fails; with more, the commit does. */
  @ParameterizedTest
  @ValueSource(strings = {"1", "100"})
  void aTaskWhoseLaneFailsNamesTheSlot(String frameRows) throws Exception {
    String table = TestSpark.uniqueTable();
    TestSpark.create(table, "");
    String addr = "127.0.0.1:" + TestSpark.SERVER.port();
    LaneSettings settings =
        Planned.stream(
            "q", Planned.store(dir, "addr", addr, "table", table, "frame_rows", frameRows));
    Loan loan = executor.borrow(settings);
    loan.giveBack(); // the writer gets the same lane
    SfDataWriter writer = writer(settings);
    writer.write(row(1));
    Sender sender = loan.lane().sender();
    executor.awaitInTime("an acknowledgement", () -> sender.ackedFsn() == sender.publishedFsn());
    TestSpark.SERVER.script().nack(NackRule.always(0x03, "no"));
    executor.awaitInTime("the lane fails", loan.publishRow(table).lane()::failed);
    Errors.of(
        ErrorCode.SERVER_REJECTED,
        () -> {
          writer.write(row(2));
          writer.commit();
        },
        loan.lane().slot());
    writer.abort();
  }
}
