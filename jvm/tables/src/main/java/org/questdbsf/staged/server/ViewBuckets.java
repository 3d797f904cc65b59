package org.questdbsf.staged.server;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Works out which time range each row of a materialized view aggregates. A row's timestamp is the
 * start of its bucket, and the length is parsed from the view's query. {@link MaterializedView}
 * defines the terms.
 *
 * @param sql the view's query
 */
record ViewBuckets(StagingSql db, TableDescription view, String sql) {
  /** Matches {@code SAMPLE BY 15m} or {@code timestamp_floor('15m'}. Captures count and unit. */
  private static final Pattern BUCKET =
      Pattern.compile(
          "(?:(?i:\\bSAMPLE\\s+BY\\s+)|(?i:\\btimestamp_floor\\w*\\s*\\(\\s*'))(\\d{0,9})\\s*([UTsmhdwMy])\\b");

  /** Captures the zone of {@code TIME ZONE 'z'}, or the fifth argument of timestamp_floor. */
  private static final Pattern ZONE =
      Pattern.compile(
          "(?i)(?:\\bTIME\\s+ZONE|\\btimestamp_floor\\w*\\s*\\((?:[^,()]*,){4})\\s*'([^']+)'");

  /** The length of a bucket, in the calendar of a time zone. */
  private record Length(long count, ChronoUnit unit, ZoneId zone) {}

  boolean hasKnownLength() {
    return BUCKET.matcher(sql).find();
  }

  /** The bucket that begins at a time. */
  TimeRanges at(Instant start) {
    Length length = length();
    return TimeRanges.of(
        start, start.atZone(length.zone).plus(length.count, length.unit).toInstant());
  }

  /**
   * Whether a time lies within a bucket rather than at its start, given the start of any bucket.
   */
  boolean isInsideBucket(Instant time, Instant anyStart) {
    Length length = length();
    ZonedDateTime start = anyStart.atZone(length.zone);
    long buckets = length.unit.between(start, time.atZone(length.zone)) / length.count;
    return !start.plus(buckets * length.count, length.unit).toInstant().equals(time);
  }

  /**
   * If the query shows no length, one microsecond is assumed. That is the safe side: callers then
   * sooner conclude that the base has no rows for the bucket, and avoid a full refresh that would
   * erase it.
   */
  private Length length() {
    Matcher found = BUCKET.matcher(sql);
    if (!found.find()) {
      return new Length(1, ChronoUnit.MICROS, ZoneOffset.UTC);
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
    return new Length(count, unit, zone().orElse(ZoneOffset.ofHours(14)));
  }

  /** The time zone that the query names. A day has 23 or 25 hours when its clocks change. */
  private Optional<ZoneId> zone() {
    Matcher found = ZONE.matcher(sql);
    try {
      return found.find() ? Optional.of(ZoneId.of(found.group(1))) : Optional.empty();
    } catch (DateTimeException e) { // QuestDB also knows abbreviations such as PST
      return Optional.empty();
    }
  }

  /** The last bucket with rows that begins before a time; none if there is no such bucket. */
  TimeRanges lastBefore(Instant time) throws SqlFailure, InterruptedException {
    Optional<Instant> start = db.newest(view, TimeRanges.of(null, time));
    return start.map(this::at).orElse(TimeRanges.none());
  }

  /** Extends time ranges over the whole of each stored bucket in which one starts or ends. */
  TimeRanges toWholeBuckets(TimeRanges times) throws SqlFailure, InterruptedException {
    TimeRanges whole = times;
    for (Instant bound : times.bounds()) {
      TimeRanges cut = lastBefore(bound);
      if (cut.contains(bound)) {
        whole = whole.or(cut);
      }
    }
    return whole;
  }

  /**
   * The view's first and last bucket in each unit of time. To find a bucket outside some ranges, it
   * is enough to test these, if the ranges have no gap within a unit.
   *
   * @param searched only buckets that begin in these time ranges count
   */
  List<TimeRanges> outermost(TimeRanges searched, PartitionUnit grain)
      throws SqlFailure, InterruptedException {
    List<TimeRanges> buckets = new ArrayList<>();
    for (TimeRanges piece : searched.pieces()) {
      String from = statement("%s s WHERE ", view.name()) + piece.sql(view);
      for (StagingSql.Span span : db.spans(view, from, grain)) {
        buckets.addAll(List.of(at(span.first()), at(span.last())));
      }
    }
    return buckets;
  }
}
