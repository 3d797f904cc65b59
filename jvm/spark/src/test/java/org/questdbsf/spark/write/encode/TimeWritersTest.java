package org.questdbsf.spark.write.encode;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.decode.DecodedColumn;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.Trip;
import org.questdbsf.spark.write.plan.SparkType;

/** Writes every time type and reads it back. */
class TimeWritersTest {
  @Test
  void timesInUtcWhateverTheSession() throws Exception {
    Map<String, DecodedColumn> read =
        new Trip(
                "d date, t timestamp, n timestamp_ntz, dd date, dt timestamp, tn timestamp",
                "column_types",
                "dd DATE, dt DATE, tn TIMESTAMP_NS")
            .add(-1, 1_234_567L, 1_234_567L, 2, 5_000L, 7L)
            .read();
    assertEquals(-86_400_000_000L, read.get("d").getLong(1));
    assertEquals(1_234_567L, read.get("t").getLong(1));
    assertEquals(1_234_567L, read.get("n").getLong(1));
    assertEquals(172_800_000L, read.get("dd").getLong(1));
    assertEquals(5L, read.get("dt").getLong(1));
    assertEquals(7_000L, read.get("tn").getLong(1));
    new Trip("t timestamp", "column_types", "t DATE").refuses(1L, "milliseconds");
    new Trip("t timestamp", "column_types", "t TIMESTAMP_NS")
        .refuses(Long.MAX_VALUE / 100, "nanoseconds");
  }

  @Test
  void longsAsTimes() throws Exception {
    for (String[] unit :
        new String[][] {{"s", "1"}, {"ms", "1000"}, {"us", "1000000"}, {"ns", "1000000000"}}) {
      Map<String, DecodedColumn> read =
          new Trip(
                  "l bigint, x int",
                  "timestamp",
                  "l",
                  "timestamp_unit",
                  unit[0],
                  "column_types",
                  "l TIMESTAMP")
              .add(Long.parseLong(unit[1]), 1)
              .read();
      assertEquals(1_000_000, read.get("").getLong(1), unit[0]);
    }
    Trip nanos =
        new Trip(
            "l bigint", "timestamp", "l", "timestamp_unit", "ns", "column_types", "l TIMESTAMP");
    nanos.refuses(1L, "microseconds");
    new Trip("l bigint", "timestamp", "l", "timestamp_unit", "s").refuses(Long.MAX_VALUE, "9999");
  }

  @Test
  void wallClocks() throws Exception {
    long seed = new Random().nextLong();
    Random random = new Random(seed);
    TreeSet<String> zones = new TreeSet<>(ZoneId.getAvailableZoneIds());
    for (String zone : zones) {
      Trip trip = new Trip("n timestamp_ntz", "ntz_zone", zone);
      LocalDateTime wall =
          LocalDateTime.ofEpochSecond(
              random.nextLong(-15_000_000_000L, 7_000_000_000L), 123_000, ZoneOffset.UTC);
      long micros = wall.toEpochSecond(ZoneOffset.UTC) * 1_000_000 + 123;
      boolean gap = ZoneId.of(zone).getRules().getValidOffsets(wall).isEmpty();
      if (!gap) {
        Instant instant = wall.atZone(ZoneId.of(zone)).toInstant();
        assertEquals(
            instant.getEpochSecond() * 1_000_000 + 123,
            trip.add(micros).readOne().getLong(0),
            zone + " " + wall + " seed " + seed);
      }
    }
    long inGap = LocalDateTime.parse("2024-03-31T02:30").toEpochSecond(ZoneOffset.UTC) * 1_000_000;
    new Trip("n timestamp_ntz", "ntz_zone", "Europe/Paris").refuses(inGap, "Europe/Paris");
    long twice = LocalDateTime.parse("2024-10-27T02:30").toEpochSecond(ZoneOffset.UTC) * 1_000_000;
    assertEquals(
        twice - 7200L * 1_000_000,
        new Trip("n timestamp_ntz", "ntz_zone", "Europe/Paris").add(twice).readOne().getLong(0));
  }

  @ParameterizedTest
  @CsvSource({
    "Australia/Sydney, 2026-04-05T01:59:59.999999, ts,",
    "Australia/Sydney, 2026-04-05T02:00, ts, from 2026-04-05T02:00 to 2026-04-05T03:00",
    "Australia/Sydney, 2026-04-05T02:00, '',",
    "Australia/Sydney, 2026-04-05T02:00, ts sf_row_id,",
    "Australia/Sydney, 2026-04-05T02:00, ts topic partition offset,",
    "Australia/Sydney, 2026-04-05T03:00, ts,",
    "Australia/Lord_Howe, 2026-04-05T01:45, ts k, misplaced by 30 minutes",
    "+10:00, 2026-04-05T02:30, ts,"
  })
  void repeatedDesignatedTimestampIsRejectedIfRowsCouldReplaceEachOther(
      String zone, LocalDateTime time, String keys, String words) {
    long micros = ChronoUnit.MICROS.between(Instant.EPOCH, time.toInstant(ZoneOffset.UTC));
    long noon = 43_200_000_000L;
    List<String> named = keys.isEmpty() ? List.of() : List.of(keys.split(" "));
    if (words == null) {
      fill(zone, named, "", micros, noon);
    } else {
      Errors.of(
          ErrorCode.AMBIGUOUS_LOCAL_TIME, () -> fill(zone, named, "", micros, noon), words, zone);
      fill(zone, named, "AMBIGUOUS_LOCAL_TIME", micros, noon);
      fill(zone, named, "", noon, micros);
    }
  }

  private static void fill(String zone, List<String> keys, String allow, Object... values) {
    String columns = "ts timestamp_ntz, other timestamp_ntz";
    Trip trip = new Trip(columns, "timestamp", "ts", "ntz_zone", zone, "allow", allow);
    trip.encoder.fill(
        new GenericInternalRow(values),
        trip.encoder.bind(trip.block, trip.binding.range(), () -> keys));
  }

  @Test
  void smallDesignatedTimestampNeedsAUnit() {
    new Trip("l bigint", "timestamp", "l").add(0L).add(100_000_000_000_000L);
    new Trip("l bigint", "timestamp", "l").refuses(99_999_999_999_999L, "has no unit");
    new Trip("i int", "timestamp", "i").refuses(20_458, "timestamp_units");
    new Trip("i int", "timestamp", "i", "timestamp_unit", "us").add(20_458);
  }

  /** An instant is cast to the session's local time, and that is stored in the column's zone. */
  @ParameterizedTest
  @CsvSource({
    "Australia/Sydney, Australia/Sydney, 2026-04-04T16:30:00Z,",
    "UTC, Australia/Sydney, 2026-04-04T16:30:00Z, true",
    "Australia/Sydney, UTC, 2026-04-05T02:30:00Z, false",
    "Australia/Sydney, UTC, 2026-04-04T16:30:00Z,"
  })
  void castsReportTheClockChangeOfEitherZone(
      String column, ZoneId session, Instant time, Boolean ofSession) {
    List<Boolean> seen = new ArrayList<>();
    RecordedCast cast = new RecordedCast(new RecordedType("TIMESTAMP_NTZ", column), session);
    TimeWriters.cast(SparkType.TIMESTAMP, cast, change -> seen.add(change.ofSession()))
        .read(
            new GenericInternalRow(new Object[] {ChronoUnit.MICROS.between(Instant.EPOCH, time)}),
            0);
    assertEquals(ofSession == null ? List.of() : List.of(ofSession), seen);
  }

  @Test
  void designatedTimestamp() {
    Trip trip = new Trip("x int, ts timestamp", "timestamp", "ts");
    trip.add(1, 0L);
    Errors.of(ErrorCode.VALUE_INVALID, () -> trip.add(1, null), "'ts'", "null");
    Errors.of(ErrorCode.VALUE_INVALID, () -> trip.add(1, -1L), "1969-12-31", "1970");
    assertEquals(2, trip.block.rows());
  }

  /** A bad value in the middle must not shift the columns of later rows. */
  @Test
  void timesThatOverflowAreRefused() {
    new Trip("d date").refuses(Integer.MAX_VALUE, "out of range");
    new Trip("d date").refuses(Integer.MIN_VALUE, "out of range");
    new Trip("n timestamp_ntz", "ntz_zone", "+14:00").refuses(Long.MIN_VALUE + 5, "out of range");
    new Trip("n timestamp_ntz", "ntz_zone", "-14:00").refuses(Long.MAX_VALUE - 5, "out of range");
  }

  /** Every nanosecond that a Long holds, but for the one that is null, and none beyond. */
  @Test
  void nanosecondsToTheEndsOfTheirRange() {
    for (long nanos : new long[] {Long.MIN_VALUE + 1, -1001, -1000, -1, 0, 999, Long.MAX_VALUE}) {
      assertEquals(nanos, ofNanos(BigInteger.valueOf(nanos)));
    }
    BigInteger first = BigInteger.valueOf(Long.MIN_VALUE);
    BigInteger last = BigInteger.valueOf(Long.MAX_VALUE);
    for (BigInteger beyond :
        List.of(
            first,
            first.subtract(BigInteger.ONE),
            first.subtract(BigInteger.valueOf(1000)),
            last.add(BigInteger.ONE),
            last.add(BigInteger.valueOf(1000)))) {
      Errors.of(ErrorCode.VALUE_INVALID, () -> ofNanos(beyond), "out of range in nanoseconds");
    }
  }

  private static long ofNanos(BigInteger nanos) {
    BigInteger[] parts = nanos.divideAndRemainder(BigInteger.valueOf(1_000_000_000));
    return new ColumnConverter("t", ColumnType.of(QwpType.TIMESTAMP_NANOS), ConversionRules.STRICT)
        .time(Instant.ofEpochSecond(parts[0].longValue(), parts[1].longValue()));
  }
}
