package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;

/** An overwrite of every second partition runs in batches, so that its statements stay short. */
class ScatteredTest extends WithMeters {
  private static final int DAYS = TimeRanges.MAX_RANGES + 6;
  private static final String ODD_DAYS = "timestamp_sequence('2025-01-01', 172800000000L)";

  /** Meter 'a' has the value 1 on every second day, and meter 'b' has 100 on the days between. */
  @BeforeEach
  void createDays() {
    sql("CREATE TABLE {} (ts TIMESTAMP, k SYMBOL, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL");
    sql(
        "INSERT INTO {} SELECT timestamp_sequence('2025-01-01', 86400000000L), CASE WHEN x %% 2 = 1 THEN 'a' ELSE 'b' END, CASE WHEN x %% 2 = 1 THEN 1 ELSE 100 END FROM long_sequence(%s)"
            .formatted(2 * DAYS));
  }

  private void replace(DrivenWrite write) throws InterruptedException {
    try {
      write.chooseNumbering(List.of("k", "v"), false);
      write.open();
      server.sql(
          "INSERT INTO %s SELECT %s, 'a', 2, x FROM long_sequence(%s)"
              .formatted(write.stagingName(), ODD_DAYS, DAYS));
      write.commit(new Committed(List.of(0L), DAYS, 0, 0, false));
    } finally {
      write.close();
    }
  }

  private DrivenWrite dynamic() throws InterruptedException {
    return prepared(new Replaced.Touched(ZoneOffset.UTC, Replaced.Column.NAMED));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void noStatementNamesAllPartitions(boolean isDynamic) throws Exception {
    // One survivor in each batch, unless the whole days are replaced.
    sql("INSERT INTO {} VALUES ('2025-01-01T05:00', 'c', 7), ('2025-05-09T05:00', 'c', 7)");
    replace(isDynamic ? dynamic() : prepared(meter("a", TimeRanges.all())));
    assertSum(102L * DAYS + (isDynamic ? 0 : 14));
    assertEquals(List.of(), warnings);
    for (String sent : gateway.statements) {
      // A statement may repeat its ranges, so count the different timestamps.
      long times =
          Pattern.compile("17\\d{14}|2025-\\d\\d-\\d\\d")
              .matcher(sent)
              .results()
              .map(found -> found.group())
              .distinct()
              .count();
      assertTrue(times <= 2 * TimeRanges.MAX_RANGES + 4, sent);
    }
  }

  @Test
  void aFailureBetweenBatchesSaysWhichRowsAreNew() throws Exception {
    DrivenWrite write = dynamic();
    write.guardReadRows(TimeRanges.all(), Map.of());
    gateway.rule =
        sent -> sent.contains(DROP) && wasSent(INSERT) ? Answer.error(400, "no space") : null;
    StagedFailure failure = assertThrows(StagedFailure.class, () -> replace(write));
    assertEquals(TargetState.INCOMPLETE, failure.state());
    assertTrue(
        failure.getMessage().contains("only for the timestamps before 2025-05-09T00:00:00Z"),
        failure::getMessage);
    assertEquals(12L, value("SELECT sum(v) FROM {} WHERE k = 'a' AND ts >= '2025-05-09'"));
    assertSum(101L * DAYS + 6);
  }

  @Test
  void aChangeOfTheOldestReadRowFailsBeforeTheFirstBatch() throws Exception {
    DrivenWrite write = dynamic();
    write.guardReadRows(TimeRanges.all(), Map.of());
    sql("UPDATE {} SET v = 5 WHERE ts = '2025-01-01'");
    assertEquals(
        TargetState.UNCHANGED, assertThrows(StagedFailure.class, () -> replace(write)).state());
    assertSum(101L * DAYS + 4);
  }

  @Test
  void theNextWriteReportsAnOverwriteThatWasCutOffBetweenBatches() throws Exception {
    gateway.rule =
        sent -> {
          boolean isReleased =
              gateway.statements.stream()
                  .dropWhile(earlier -> !earlier.contains(INSERT))
                  .anyMatch(earlier -> !earlier.equals(sent) && earlier.contains("batch_times"));
          return isReleased ? Answer.error(400, "Access denied") : null;
        };
    assertThrows(StagedFailure.class, () -> replace(dynamic()));
    gateway.rule = sent -> null;
    delete(meter("none", TimeRanges.all()));
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "before 2025-05-09");
  }

  @Test
  void recoveryFillsOnlyTheBatchThatWasDropped() throws Exception {
    gateway.answer(INSERT, Answer.error(400, "no space"));
    assertThrows(StagedFailure.class, () -> replace(dynamic()));
    gateway.rule = sent -> null;
    delete(meter("none", TimeRanges.all()));
    assertEquals(2L * DAYS, value("SELECT count() FROM {}"));
    assertSum(101L * DAYS + 6);
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "before 2025-05-09");
  }
}
