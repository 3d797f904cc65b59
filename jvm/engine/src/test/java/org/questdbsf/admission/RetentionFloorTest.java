package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.metadata.PartitionUnit;

class RetentionFloorTest {
  private static final Instant NOW = Instant.parse("2026-03-31T12:00:00.000001Z");

  private static long micros(Instant instant) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, instant);
  }

  private static long floor(int value, String unit, Instant newest) {
    RetentionFloor floor = new RetentionFloor();
    floor.update(value, unit, newest == null ? RetentionFloor.NONE : micros(newest));
    return floor.micros(micros(NOW));
  }

  @Test
  void countsFromTheEarlierOfClockAndNewestRow() {
    Instant old = Instant.parse("2013-01-10T00:00:00Z");
    assertEquals(micros(Instant.parse("2013-01-09T22:00:00Z")), floor(2, "HOUR", old));
    Instant future = NOW.plus(100, ChronoUnit.HOURS);
    assertEquals(micros(NOW.minus(2, ChronoUnit.HOURS)), floor(2, "HOUR", future));
  }

  @Test
  void unitsAreThoseOfTheCalendar() {
    assertEquals(micros(NOW.minus(3, ChronoUnit.DAYS)), floor(3, "DAY", NOW));
    assertEquals(micros(NOW.minus(14, ChronoUnit.DAYS)), floor(2, "WEEK", NOW));
    assertEquals(micros(Instant.parse("2026-02-28T12:00:00.000001Z")), floor(1, "MONTH", NOW));
    assertEquals(micros(Instant.parse("2025-03-31T12:00:00.000001Z")), floor(1, "YEAR", NOW));
  }

  @Test
  void withoutTtlOrRowsNothingIsTooOld() {
    assertEquals(RetentionFloor.NONE, floor(0, "HOUR", NOW));
    assertEquals(RetentionFloor.NONE, floor(2, "HOUR", null));
    assertFalse(new RetentionFloor().isSet());
    assertEquals(RetentionFloor.NONE, new RetentionFloor().micros(micros(NOW)));
  }

  @Test
  void rowsWrittenRaiseIt() {
    RetentionFloor floor = new RetentionFloor();
    floor.update(1, "HOUR", RetentionFloor.NONE);
    floor.observe(micros(Instant.parse("2013-01-01T10:00:00Z")));
    floor.observe(micros(Instant.parse("2013-01-01T08:00:00Z")));
    assertEquals(micros(Instant.parse("2013-01-01T09:00:00Z")), floor.micros(micros(NOW)));
    floor.update(1, "HOUR", micros(Instant.parse("2012-01-01T00:00:00Z")));
    assertEquals(micros(Instant.parse("2013-01-01T09:00:00Z")), floor.micros(micros(NOW)));
    floor.forget();
    assertEquals(RetentionFloor.NONE, floor.micros(micros(NOW)));
  }

  @Test
  void aReaderNeverMixesTwoTtls() {
    long now = micros(NOW);
    long expected = floor(2, "DAY", NOW);
    RetentionFloor floor = new RetentionFloor();
    floor.update(2, "DAY", now);
    var changes =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < 500_000; i++) {
            floor.update(48, "HOUR", now);
            floor.update(2, "DAY", now);
          }
        });
    while (!changes.isDone()) {
      assertEquals(expected, floor.micros(now));
    }
    changes.join();
  }

  @ParameterizedTest
  @CsvSource({
    "2, DAY, DAY, 2026-03-12T10:30, 2026-03-11T00:00",
    "2, DAY, DAY, 2026-03-12T00:00, 2026-03-11T00:00",
    "2, DAY, DAY, 2026-03-11T23:59, 2026-03-10T00:00",
    "2, MONTH, MONTH, 2026-03-12T10:30, 2026-02-01T00:00",
    "1, HOUR, DAY, 2026-03-12T10:30, 2026-03-12T00:00" // the newest partition always stays
  })
  void aPolicyCountsFromThePartitionsStart(
      int value, String unit, PartitionUnit partitions, LocalDateTime newest, LocalDateTime kept) {
    RetentionFloor floor = new RetentionFloor();
    floor.update(value, unit, partitions, micros(newest.toInstant(ZoneOffset.UTC)));
    long expected = micros(kept.toInstant(ZoneOffset.UTC));
    assertEquals(expected, floor.micros(micros(NOW)));
    assertEquals(expected, floor.keptFrom(micros(NOW), partitions.sql()));
  }

  @Test
  void rowsNeedALookBeforeAPolicyMovesOn() {
    long midnight = micros(Instant.parse("2026-03-12T00:00:00Z"));
    RetentionFloor floor = new RetentionFloor();
    floor.update(2, "DAY", PartitionUnit.DAY, midnight - 1);
    assertTrue(floor.concerns(micros(Instant.parse("2026-03-10T12:00:00Z")), midnight));
  }

  @Test
  void worksBefore1970() {
    Instant old = Instant.parse("1969-12-31T23:59:59.999999Z");
    assertEquals(micros(old.minus(1, ChronoUnit.DAYS)), floor(1, "DAY", old));
  }

  @Test
  void theServerKeepsTheWholePartitionOfTheFloor() {
    long now = micros(Instant.parse("2026-03-12T10:30:00Z"));
    RetentionFloor floor = new RetentionFloor();
    assertEquals(RetentionFloor.NONE, floor.keptFrom(now, "DAY"));
    floor.update(1, "DAY", now);
    assertEquals(micros(Instant.parse("2026-03-11T10:00:00Z")), floor.keptFrom(now, "HOUR"));
    assertEquals(floor.micros(now), floor.keptFrom(now, "4 HOURS"));
    assertEquals(micros(Instant.parse("2026-03-11T00:00:00Z")), floor.keptFrom(now, "DAY"));
    assertEquals(micros(Instant.parse("2026-03-09T00:00:00Z")), floor.keptFrom(now, "WEEK"));
    assertEquals(micros(Instant.parse("2026-03-01T00:00:00Z")), floor.keptFrom(now, "MONTH"));
    assertEquals(micros(Instant.parse("2026-01-01T00:00:00Z")), floor.keptFrom(now, "YEAR"));
    assertFalse(floor.concerns(now, now));
  }
}
