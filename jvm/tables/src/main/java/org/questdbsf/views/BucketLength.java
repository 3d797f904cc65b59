package org.questdbsf.views;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.lexer.SqlLexer;

/** The length of a materialized view's buckets, in the calendar of a time zone. */
public record BucketLength(long count, ChronoUnit unit, ZoneId zone) {
  /** Captures the count and the unit of {@code 15m}. */
  private static final String LENGTH = "(\\d{0,9})\\s*([UTsmhdwMy])\\b";

  /** The last in a query, which is that of its outermost SELECT. */
  private static final Pattern SAMPLE_BY =
      Pattern.compile("(?s).*(?i:\\bSAMPLE\\s+BY\\s+)" + LENGTH);

  private static final Pattern FLOOR =
      Pattern.compile("(?i:\\btimestamp_floor\\w*\\s*\\(\\s*')" + LENGTH);

  /** Captures the zone of {@code TIME ZONE 'z'}, or the fifth argument of timestamp_floor. */
  private static final Pattern ZONE =
      Pattern.compile(
          "(?i)(?:\\bTIME\\s+ZONE|\\btimestamp_floor\\w*\\s*\\((?:[^,()]*,){4})\\s*'([^']+)'");

  /** Parses a view's query; empty if it shows no length. */
  public static Optional<BucketLength> of(String query) {
    String sql =
        SqlLexer.SERVER.tokens(query).stream()
            .map(token -> token.isComment() ? " " : token.text())
            .collect(Collectors.joining());
    Matcher found = SAMPLE_BY.matcher(sql);
    if (!found.lookingAt() && !found.usePattern(FLOOR).find(0)) {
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

  /** Whether buckets begin at midnight, in a zone whose clocks go back from or to that time. */
  public boolean mayBeginAtClockChange(Instant now) {
    return unit.isDateBased()
        && zone.getRules().getTransitionRules().stream()
            .map(rule -> rule.createTransition(now.atZone(zone).getYear()))
            .filter(ZoneOffsetTransition::isOverlap)
            .flatMap(change -> Stream.of(change.getDateTimeBefore(), change.getDateTimeAfter()))
            .anyMatch(time -> time.toLocalTime().equals(LocalTime.MIDNIGHT));
  }

  /** The end of the bucket that begins at a time. */
  public Instant endOf(Instant start) {
    return start.atZone(zone).plus(count, unit).toInstant();
  }

  /** The start of the bucket that has a time, given any bucket's start. */
  public Instant startOf(Instant time, Instant anyStart) {
    ZonedDateTime start = anyStart.atZone(zone);
    long buckets = unit.between(start, time.atZone(zone)) / count;
    Instant nearest = start.plus(buckets * count, unit).toInstant();
    return nearest.isAfter(time) ? start.plus((buckets - 1) * count, unit).toInstant() : nearest;
  }
}
