package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.Replaced.Column;
import org.questdbsf.staged.rows.Committed;

/**
 * An overwrite without a condition is rejected if other days may be meant. Old rows have the value
 * 1, and new rows 100. Times are lists of UTC timestamps in 2026.
 */
class DayRulesTest extends WithMeters {
  private static final ZoneId NEW_YORK = ZoneId.of("America/New_York");

  private void load(String unit, String times) {
    sql("CREATE TABLE {} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY " + unit + " WAL");
    sql("INSERT INTO {} SELECT t, 1 FROM (" + select(times) + ")");
  }

  private static String select(String times) {
    return Stream.of(times.split(" "))
        .map("SELECT '2026-%s'::timestamp t"::formatted)
        .collect(Collectors.joining(" UNION ALL "));
  }

  private void overwrite(Replaced replaced, String times) throws InterruptedException {
    DrivenWrite write = prepared(replaced);
    try {
      write.chooseNumbering(List.of("v"), false);
      write.open();
      server.sql(
          "INSERT INTO %s (ts, v, _staged_row) SELECT t, 100, row_number() OVER () FROM (%s)"
              .formatted(write.stagingName(), select(times)));
      write.commit(new Committed(List.of(0L), times.split(" ").length, 0, 0, false));
    } finally {
      write.close();
    }
  }

  private void assertRejected(ErrorCode code, String words, Replaced replaced, String times) {
    long before = (Long) sumOf("");
    StagedFailure failure = assertThrows(StagedFailure.class, () -> overwrite(replaced, times));
    assertEquals(code, failure.code(), failure::getMessage);
    assertTrue(failure.isRejection() && failure.getMessage().contains(words), failure::getMessage);
    assertSum(before);
  }

  private static Replaced.Touched dynamic(ZoneId zone, ErrorCode... allowed) {
    return new Replaced.Touched(
        zone, Column.NAMED, /* hasOwnZone= */ false, new Allowed(Set.of(allowed)));
  }

  private void recordGuess() {
    ServerTables tables =
        new ServerTables(gateway.client("", EngineContext.shared()), List.of(gateway.endpoint()));
    RecordedTypes.recordGuess(tables, tables.describe(table).orElseThrow(), true);
  }

  @ParameterizedTest
  @CsvSource({
    "DAY, UTC, 01-04T23, true",
    "MONTH, UTC, 01-06T00, true",
    "HOUR, UTC, 01-05T01, false",
    "DAY, America/New_York, 01-06T02, false",
    "DAY, America/New_York, 01-05T02, true",
    "DAY, , 01-04T23, false"
  })
  void aPartitionClauseMustNotDeleteOtherDays(
      String unit, ZoneId zone, String old, boolean isRejected) throws Exception {
    load(unit, old);
    Replaced all = new Replaced.All(Optional.ofNullable(zone));
    if (isRejected) {
      assertRejected(ErrorCode.CONFIG_MISSING, "delete 1 rows", all, "01-05T12");
    } else {
      overwrite(all, "01-05T12");
      assertSum(100);
    }
  }

  @Test
  void aColumnThatNobodyDeclaredMustNotMatter() throws Exception {
    load("DAY", "01-04 01-05");
    Replaced ofTable = new Replaced.Touched(ZoneOffset.UTC, Column.OF_TABLE);
    Replaced unnamed = new Replaced.Touched(ZoneOffset.UTC, Column.UNNAMED);
    assertRejected(ErrorCode.CONFIG_MISSING, "replace 1 old rows and keep 1", unnamed, "01-05");
    overwrite(ofTable, "01-05");
    recordGuess();
    assertRejected(ErrorCode.CONFIG_MISSING, "timestamp=ts", ofTable, "01-06");
    overwrite(ofTable, "01-04 01-05");
    assertSum(200);
    sql("ALTER TABLE {} ADD COLUMN due TIMESTAMP");
    overwrite(ofTable, "01-04 01-05");
    overwrite(dynamic(ZoneOffset.UTC), "01-06");
    assertSum(300);
  }

  @ParameterizedTest
  @CsvSource({
    "DAY, America/New_York, 01-04T12, 01-05T00 01-05T23, 01-05T00:00, 01-06T00:00",
    "MONTH, America/New_York, 01-06T02, 01-05T12, 01-05T05:00, 01-06T00:00",
    "DAY, Europe/Berlin, 01-06T12, 01-05T00 01-05T23, 01-05T00:00, 01-06T00:00",
    "HOUR, Asia/Kolkata, 01-05T07:45, 01-05T08:10, 01-05T08:00, 01-05T08:30"
  })
  void localDaysMustNotCutUtcDaysWithoutNewRows(
      String unit, ZoneId zone, String old, String added, String from, String until)
      throws Exception {
    load(unit, old);
    ErrorCode code = ErrorCode.DYNAMIC_OVERWRITE_CUTS_DAYS;
    String condition =
        ": `ts` >= TIMESTAMP '2026-%s:00Z' AND `ts` < TIMESTAMP '2026-%s:00Z'"
            .formatted(from, until);
    assertRejected(code, condition, dynamic(zone, ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS), added);
    overwrite(dynamic(zone, code), added);
    assertSum(100L * added.split(" ").length);
  }

  @Test
  void wholeLocalDaysAndDaysOfLocalTimesAreReplaced() throws Exception {
    load("DAY", "01-05T02 01-05T12 01-06T02 01-06T12");
    overwrite(dynamic(NEW_YORK), "01-05T06 01-06T04");
    assertSum(202);
    overwrite(dynamic(ZoneOffset.UTC).in(NEW_YORK), "01-05T06");
    assertSum(102);
  }

  @ParameterizedTest
  @CsvSource({
    "MONTH, UTC, 01-30, 01-01 01-20, 2026-01-30",
    "YEAR, UTC, 01-01, 06-05 06-12, 2026-01-01",
    "YEAR, UTC, 01-01, 06-05 06-11,",
    "MONTH, UTC, 01-01 01-30, 01-05 01-06, 2026-01-30",
    "MONTH, UTC, 01-01 01-30, 01-05T01 01-05T23,",
    "MONTH, UTC, 01-25 02-02, 01-20 02-05,",
    "DAY, UTC, 01-06, 01-05 01-07,",
    "WEEK, UTC, 01-05 01-09, 01-06 01-08,",
    "WEEK, America/New_York, 01-07T02, 01-05T12 01-07T12, 2026-01-06",
    "MONTH, America/New_York, 01-01T02 02-10, 01-01T12 02-01T02,",
    "MONTH, Europe/Berlin, 02-02, 01-31T23 02-02T23, 2026-02-02"
  })
  void severalDaysOfALongPartitionMustNotKeepOthers(
      String unit, ZoneId zone, String old, String added, String kept) throws Exception {
    load(unit, old);
    ErrorCode code = ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS;
    if (kept != null) {
      assertRejected(code, "such as " + kept, dynamic(zone), added);
    }
    overwrite(kept == null ? dynamic(zone) : dynamic(zone, code), added);
    assertSum(200L + old.split(" ").length);
    assertEquals(List.of(), warnings);
  }

  @Test
  void monthsThatNobodyDeclaredCountOnlyBetweenTheNewDays() throws Exception {
    load("MONTH", "01-01 01-30");
    recordGuess();
    overwrite(dynamic(ZoneOffset.UTC), "01-05 01-06");
    assertSum(202);
    assertRejected(
        ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS,
        "keep 2 old rows",
        dynamic(ZoneOffset.UTC),
        "01-04 01-07");
  }
}
