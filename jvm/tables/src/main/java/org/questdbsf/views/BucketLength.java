package org.questdbsf.views;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The length of a materialized view's buckets, in the calendar of a time zone. */
public record BucketLength(long count, ChronoUnit unit, ZoneId zone) {
  /** Matches {@code SAMPLE BY 15m} or {@code timestamp_floor('15m'}. Captures count and unit. */
  private static final Pattern BUCKET =
      Pattern.compile(
          "(?:(?i:\\bSAMPLE\\s+BY\\s+)|(?i:\\btimestamp_floor\\w*\\s*\\(\\s*'))(\\d{0,9})\\s*([UTsmhdwMy])\\b");

  /** Captures the zone of {@code TIME ZONE 'z'}, or the fifth argument of timestamp_floor. */
  private static final Pattern ZONE =
      Pattern.compile(
          "(?i)(?:\\bTIME\\s+ZONE|\\btimestamp_floor\\w*\\s*\\((?:[^,()]*,){4})\\s*'([^']+)'");

  /** Parses a view's query; empty if it shows no length. */
  public static Optional<BucketLength> of(String sql) {
    Matcher found = BUCKET.matcher(sql);
    if (!found.find()) {
      return Optional.empty();
    }
    long count = found.group(1).isEmpty() ? 1 : Long.parseLong(found.group(1));
    ChronoUnit unit =
        switch (found.group(2)) {
          case "U" -> ChronoUnit.MICROS;
          case "T" -> ChronoUnit.MILLIS;
          case "s" -> ChronoUnit.SECONDS;
          case "m" -> ChronoUnit.MINUTES;
          case "h" -> ChronoUnit.HOURS;
          case "d" -> ChronoUnit.DAYS;
          case "w" -> ChronoUnit.WEEKS;
          case "M" -> ChronoUnit.MONTHS;
          default -> ChronoUnit.YEARS;
        };
    // East of Greenwich, a month begins on the last UTC day of the previous month. At UTC+14,
    // the largest offset, that start lies in its own month, so the right number of days is added.
    return Optional.of(new BucketLength(count, unit, zoneOf(sql).orElse(ZoneOffset.ofHours(14))));
  }

  /** The time zone that the query names. A day has 23 or 25 hours when its clocks change. */
  private static Optional<ZoneId> zoneOf(String sql) {
    Matcher found = ZONE.matcher(sql);
    try {
      return found.find() ? Optional.of(ZoneId.of(found.group(1))) : Optional.empty();
    } catch (DateTimeException e) { // QuestDB also knows abbreviations such as PST
      return Optional.empty();
    }
  }

  /** The end of the bucket that begins at a time. */
  public Instant endOf(Instant start) {
    return start.atZone(zone).plus(count, unit).toInstant();
  }

  /** Whether a time lies within a bucket rather than at its start, given any bucket's start. */
  public boolean isInsideBucket(Instant time, Instant anyStart) {
    ZonedDateTime start = anyStart.atZone(zone);
    long buckets = unit.between(start, time.atZone(zone)) / count;
    return !start.plus(buckets * count, unit).toInstant().equals(time);
  }
}
