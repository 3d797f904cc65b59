package org.questdbsf.spark.read.catalyst;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The zones have odd offsets, or have changed their clocks at odd times or by odd amounts. */
class DateTruncTest {
  private static final long SECOND = 1_000_000;
  private static final long DAY = 86_400 * SECOND;

  @ParameterizedTest
  @CsvSource({
    "UTC,86400",
    "America/New_York,3600",
    "America/Sao_Paulo,3600",
    "Asia/Kathmandu,900",
    "Australia/Lord_Howe,1800",
    "Pacific/Chatham,900",
    "Pacific/Apia,3600",
    "America/St_Johns,60",
    "Africa/Monrovia,30"
  })
  void bucketsAndBoundsAgreeWithSparkAroundClockChanges(String name, long bucketOfDay) {
    ZoneId zone = ZoneId.of(name);
    assertEquals(bucketOfDay, DateTrunc.of("day", zone).orElseThrow().bucketSeconds());
    SplittableRandom random = new SplittableRandom(1);
    for (String unit : List.of("minute", "hour", "day", "week", "month", "year")) {
      DateTrunc function = DateTrunc.of(unit, zone).orElseThrow();
      long bucket = function.bucketSeconds() * SECOND;
      for (int round = 0; round < 6; round++) {
        Instant after = Instant.ofEpochSecond(random.nextLong(1_000_000, 1_400_000_000));
        ZoneOffsetTransition change = zone.getRules().nextTransition(after);
        long near = (change == null ? after : change.getInstant()).getEpochSecond() * SECOND;
        long bound = function.apply(near) + round % 2;
        OptionalLong first = function.firstReaching(bound);
        for (int i = 0; i < 200; i++) {
          long time = near + random.nextLong(-DAY, DAY) / (1 + i % 24);
          assertEquals(function.apply(time), function.apply(time - time % bucket), unit);
          if (first.isPresent()) {
            assertEquals(function.apply(time) >= bound, time >= first.getAsLong(), unit);
          }
        }
      }
    }
  }

  /** At 00:01 on 7 November 2010, St. John's went back to 23:01 of the day before. */
  @Test
  void aDayThatBeginsTwiceHasNoBound() {
    DateTrunc day = DateTrunc.of("day", ZoneId.of("America/St_Johns")).orElseThrow();
    long midnight = Instant.parse("2010-11-07T02:30:00Z").getEpochSecond() * SECOND;
    assertTrue(day.firstReaching(midnight).isEmpty());
    assertEquals(OptionalLong.of(midnight - 5 * DAY), day.firstReaching(midnight - 5 * DAY));
  }
}
