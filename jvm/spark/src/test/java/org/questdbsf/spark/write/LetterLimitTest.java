package org.questdbsf.spark.write;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.Relay;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.lane.TestExecutor;
import org.questdbsf.spark.lane.TestExecutor.Loan;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.Planned;
import org.questdbsf.spark.report.RunId;

/** Rows that were stored in an outage do not fit their table, and exceed max_dead_letter_rows. */
@ExtendWith(TestSpark.class)
@Timeout(Await.SECONDS)
class LetterLimitTest {
  private static final int UNFIT_ROWS = 5;

  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;
  private final String table = TestSpark.uniqueTable();
  private final Relay relay = new Relay(TestSpark.SERVER.port());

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
        "addr 127.0.0.1:%s table %s frame_rows 1 max_dead_letter_rows %s drain_orphans %s"
                .formatted(relay.port(), table, limit, drainOrphans)
            + " on_row_error dead_letter dead_letter_dir letters";
    return Planned.run(true, new RunId(table, number), Planned.store(dir, options.split(" ")));
  }

  /** Commits a task that writes one text so many times. */
  private void write(LaneSettings settings, long batch, String text, int rows) throws IOException {
    SfDataWriter writer = new SfDataWriter(executor.pools, settings, Planned.SCHEMA, 0, 0, batch);
    try {
      for (long n = 0; n < rows; n++) {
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
}
