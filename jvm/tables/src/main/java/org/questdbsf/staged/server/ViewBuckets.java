package org.questdbsf.staged.server;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Works out which time range each row of a materialized view aggregates. A materialized view stores
 * an aggregate of another table or view, its <i>base</i>, by intervals of time called
 * <i>buckets</i>. A row's timestamp is the start of its bucket, and the length is parsed from the
 * view's query.
 *
 * @param sql the view's query
 */
record ViewBuckets(StagingSql db, TableDescription view, String sql) {
  /** Matches {@code SAMPLE BY 15m} or {@code timestamp_floor('15m'}. Captures count and unit. */
  private static final Pattern BUCKET =
      Pattern.compile(
          "(?:(?i:\\bSAMPLE\\s+BY\\s+)|(?i:\\btimestamp_floor\\w*\\s*\\(\\s*'))(\\d{0,9})\\s*([smhdwMy])\\b");

  /**
   * The bucket that begins at a time. If the query shows no length, one microsecond is assumed.
   * That is the safe side: callers then sooner conclude that the base has no rows for the bucket,
   * and avoid a full refresh that would erase it.
   */
  TimeRanges at(Instant start) {
    Matcher found = BUCKET.matcher(sql);
    if (!found.find()) {
      return TimeRanges.of(start, start.plusNanos(1_000));
    }
    long count = found.group(1).isEmpty() ? 1 : Long.parseLong(found.group(1));
    ChronoUnit unit =
        switch (found.group(2)) {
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
    OffsetDateTime startInItsMonth = start.atOffset(ZoneOffset.ofHours(14));
    return TimeRanges.of(start, startInItsMonth.plus(count, unit).toInstant());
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
   * Whether the view has a row whose bucket lies wholly outside the time ranges {@code covered},
   * such as those for which the base has partitions.
   *
   * @param searched only buckets that begin in these time ranges are tested
   * @param grain a unit of time within which {@code covered} has no gap, so that it is enough to
   *     test the first and the last bucket in each unit
   */
  boolean anyOutside(TimeRanges covered, TimeRanges searched, PartitionUnit grain)
      throws SqlFailure, InterruptedException {
    if (searched.isEmpty()) {
      return false;
    }
    String from = statement("%s s WHERE ", view.name()) + searched.sql(view);
    // A span has the timestamps of the view's first and last row in one unit.
    return db.spans(view, from, grain).stream()
        .flatMap(span -> Stream.of(span.first(), span.last()))
        .anyMatch(bucketStart -> !covered.overlaps(at(bucketStart)));
  }
}
