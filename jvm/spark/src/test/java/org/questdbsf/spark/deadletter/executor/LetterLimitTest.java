package org.questdbsf.spark.deadletter.executor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.order.PendingSlot;
import org.questdbsf.order.Stamp;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.Relay;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.spark.write.pool.TestExecutor.Loan;
import org.questdbsf.spark.write.task.SfDataWriter;
import org.questdbsf.spark.write.task.Writers;

/** Rows that were stored in an outage do not fit their table, and exceed max_dead_letter_rows. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class LetterLimitTest {
  private static final int UNFIT_ROWS = 5;

  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @RegisterExtension final TestExecutor restarted = new TestExecutor();
  @TempDir Path dir;
  private final String table = TestSpark.uniqueTable();
  private final Relay relay = new Relay(TestSpark.SERVER.port());
  private int frameRows = 1;

  @BeforeEach
  void createTable() {
    TestSpark.SERVER.sql(
        "CREATE TABLE " + table + " (sym CHAR, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
  }

  @AfterEach
  void closeRelay() {
    relay.close();
  }

  private LaneSettings run(int number, int limit, String drainOrphans) {
    String options =
        "addr 127.0.0.1:%s table %s frame_rows %s max_dead_letter_rows %s drain_orphans %s"
                .formatted(relay.port(), table, frameRows, limit, drainOrphans)
            + " on_row_error dead_letter dead_letter_dir letters";
    return Planned.run(true, new RunId(table, number), Planned.store(dir, options.split(" ")));
  }

  /** Commits a task that writes one text so many times. */
  private void write(LaneSettings settings, long batch, String text, int rows) throws IOException {
    write(settings, batch, Collections.nCopies(rows, text));
  }

  private void write(LaneSettings settings, long batch, List<String> texts) throws IOException {
    SfDataWriter writer =
        Writers.stamped(
            executor.pools, settings, Planned.SCHEMA, batch, new Stamp(1, batch + 1, batch));
    try {
      for (long n = 0; n < texts.size(); n++) {
        String text = texts.get((int) n);
        writer.write(new GenericInternalRow(new Object[] {UTF8String.fromString(text), n}));
      }
      writer.commit();
    } finally {
      writer.close();
    }
  }

  /** Stores the unfit rows, and lets their lane halt. */
  private void halt(LaneSettings settings) throws Exception {
    Loan loan = executor.borrow(settings);
    loan.giveBack(); // the task gets the same lane
    write(settings, 0, "too long", UNFIT_ROWS);
    relay.up();
    executor.awaitInTime("the lane halts", loan.lane()::failed);
  }

  @Test
  void theErrorOfAHaltedLaneEndsTheNextTaskAndIsNotBlamedOnItsRow() throws Exception {
    LaneSettings settings = run(1, 2, "off");
    halt(settings);
    String message =
        Errors.of(ErrorCode.VALUE_INVALID, () -> write(settings, 1, "a", 1)).getMessage();
    assertTrue(message.contains("max_dead_letter_rows=2"), message);
  }

  @Test
  void anAdopterHaltsAtTheLimitUntilItIsRaised() throws Exception {
    write(run(1, 2, "off"), 0, "too long", UNFIT_ROWS);
    executor.pools.closeLanes();
    relay.up();
    executor.borrow(run(2, 2, "own")).giveBack();
    awaitHalt(executor, "max_dead_letter_rows=2 rows of this slot");
    assertEquals(2, letters().size());

    executor.borrow(run(3, UNFIT_ROWS, "own")).giveBack();
    executor.awaitInTime(
        "the slot is sent", () -> slotsWithFrames().stream().allMatch(s -> errorOf(s).isEmpty()));
    assertEquals(UNFIT_ROWS, letters().size());
  }

  @Test
  void aSlotThatTheLimitHasHaltedGetsNoMoreLettersAfterARestart() throws Exception {
    halt(run(1, 2, "off"));
    awaitHalt(executor, "max_dead_letter_rows=2 rows of this task");
    letters().forEach(File::delete); // a repeated letter would replace its own file unnoticed
    restarted.borrow(run(2, 2, "own")).giveBack();
    awaitHalt(restarted, "max_dead_letter_rows=2 rows of this slot");
    assertEquals(List.of(), letters());
  }

  /** Leaves a slot with a task for each word, in which an x is an unfit row. */
  private void leaveBacklog(String tasks) throws Exception {
    frameRows = 65_536;
    for (String task : tasks.split(" ", -1)) {
      write(run(1, 2, "off"), 0, task.chars().mapToObj(c -> c == 'x' ? "too long" : "a").toList());
    }
    executor.pools.closeLanes();
    relay.up();
  }

  private void assertDelivered(long rows) throws InterruptedException {
    restarted.borrow(run(2, 2, "own")).giveBack();
    restarted.awaitInTime("the good rows", () -> TestSpark.count(table) == rows);
  }

  /** The last backlog is that of a shuffle, whose writer puts several tasks into one frame. */
  @ParameterizedTest
  @ValueSource(strings = {"axa axa axa axa", "xx xx x aaaaaa", "aaaaaa xx xx xa", "axaaxaaxa"})
  void aBacklogOfTasksWithinTheLimitIsDelivered(String tasks) throws Exception {
    leaveBacklog(tasks);
    assertDelivered(tasks.chars().filter(c -> c == 'a').count());
  }

  @Test
  void aSlotThatAnEarlierReleaseHasHaltedByItsCountIsDelivered() throws Exception {
    leaveBacklog("axa axa axa axa");
    Files.writeString(
        slotsWithFrames().get(0).directory().resolve(".last_error"),
        "more than max_dead_letter_rows=2 rows of this slot cannot be written; last error: row 2");
    assertDelivered(8);
  }

  @Test
  void aMostlyUnfitBacklogHaltsAndStaysHalted() throws Exception {
    leaveBacklog("xxa xxa xxa xxa");
    executor.borrow(run(2, 2, "own")).giveBack();
    awaitHalt(executor, "most of its rows");
    executor.pools.closeLanes();
    restarted.borrow(run(3, 2, "own")).giveBack();
    awaitHalt(restarted, "an earlier attempt");
    assertEquals(3, letters().size());
  }

  @Test
  void aLargeTaskThatFitsNothingHaltsAtTheLimit() throws Exception {
    leaveBacklog("x".repeat(100_000));
    restarted.borrow(run(2, 15_000, "own")).giveBack();
    awaitHalt(restarted, "most of frames 0 to");
  }

  /** The halted slot has a fit row for the fourth microsecond. */
  private void haltBeforeKeyedTable() throws Exception {
    TestSpark.SERVER.sql("ALTER TABLE " + table + " DEDUP ENABLE UPSERT KEYS(ts)");
    TestSpark.SERVER.awaitApplied(table);
    leaveBacklog("xxxa");
    executor.borrow(run(2, 2, "own")).giveBack();
    awaitHalt(executor, "rows of this slot");
  }

  @Test
  void laterRowsDoNotWaitForASlotThatHasHaltedHere() throws Exception {
    haltBeforeKeyedTable();
    long frozenAt = executor.clock.epochMillis() + PendingSlot.PATIENCE_MILLIS - 1000;
    write(run(2, 2, "own"), 1, "b", 4);
    Await.until(
        "the later rows",
        () -> {
          executor.pass(Duration.ofMillis(executor.clock.epochMillis() < frozenAt ? 10 : 0));
          return TestSpark.count(table) == 4;
        });
  }

  @Test
  void theRowsOfARunThatCuresAHaltedSlotStillWin() throws Exception {
    haltBeforeKeyedTable();
    write(run(3, 3, "own"), 1, "b", 4);
    executor.awaitInTime(
        "both slots are sent",
        () ->
            slotsWithFrames().stream().allMatch(s -> errorOf(s).isEmpty())
                && TestSpark.count(table) == 4);
    assertEquals(4, TestSpark.number("SELECT count() FROM " + table + " WHERE sym = 'b'"));
  }

  private void awaitHalt(TestExecutor on, String error) throws InterruptedException {
    on.awaitInTime(
        error,
        () -> slotsWithFrames().stream().anyMatch(s -> !s.locked() && errorOf(s).contains(error)));
  }

  private List<SlotInfo> slotsWithFrames() {
    return SlotDirectory.list(dir, DiskIo.PRODUCTION).stream()
        .filter(SlotInfo::hasSegments)
        .toList();
  }

  private static String errorOf(SlotInfo slot) {
    try {
      return SlotDirectory.error(slot.directory(), DiskIo.PRODUCTION);
    } catch (IOException e) {
      return "";
    }
  }

  /** One for each frame. Settings that no driver has planned keep letters beside the slots. */
  private List<File> letters() {
    File rejected = dir.resolve(".rejected").toFile();
    return List.of(rejected.listFiles((parent, name) -> name.endsWith(".qwp")));
  }
}
