package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Finds out whether a materialized view has rows that its base could not produce again, and that a
 * full refresh would therefore erase.
 *
 * <p>A base loses rows only by whole partitions. So a row of the view is history if its bucket lies
 * in a gap between the base's partitions. A bucket that only reaches into a gap is computed again
 * and compared, because the base may never have had rows there.
 *
 * @param sql the view's query
 */
record ViewHistory(StagingSql db, TableDescription view, TableDescription base, String sql) {
  private static final Pattern BUCKET =
      Pattern.compile(
          "(?:(?i:\\bSAMPLE\\s+BY\\s+)|(?i:\\btimestamp_floor\\w*\\s*\\(\\s*'))(\\d{0,9})\\s*([smhdwMy])\\b");

  /**
   * Each comparison computes a bucket again. With more to do, the view counts as having history.
   */
  private static final int MAX_COMPARED = 8;

  /** The order in which a server adds doubles varies. */
  private static final double TOLERANCE = 1e-9;

  /**
   * Whether there are such rows.
   *
   * @param filled the base's partitions
   * @param changed times that are known to have no history
   * @param valid whether the view is; then only its base's oldest partitions can have gone
   * @param appliedTxn the last transaction of the base that the view has seen
   */
  boolean exists(TimeRanges filled, TimeRanges changed, boolean valid, long appliedTxn)
      throws SqlFailure, InterruptedException {
    SortedSet<Instant> partial = new TreeSet<>();
    boolean hours = new Partitions(db, base).areHours();
    for (StagingSql.Span rows : db.spans(view, statement("%s s", view.name()), hours)) {
      for (Instant start : List.of(rows.first(), rows.last())) {
        TimeRanges bucket = bucket(start);
        if (changed.overlaps(bucket)) {
          continue;
        } else if (!filled.overlaps(bucket)) {
          return true;
        }
        if (valid ? start.isBefore(filled.start()) : !filled.covers(bucket)) {
          partial.add(start);
        }
      }
    }
    if (partial.size() > MAX_COMPARED) {
      return true;
    }
    for (Instant start : partial) {
      if (differs(start)) { // a view that lags differs too
        return !valid || db.logged(base.name()) == appliedTxn || mayHaveExpired(filled.start());
      }
    }
    return false;
  }

  /** If the query does not show a bucket's length, the shortest is the safe one. */
  private TimeRanges bucket(Instant start) {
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
    // East of Greenwich a month begins on the last day of the one before.
    OffsetDateTime inside = start.atOffset(ZoneOffset.ofHours(14));
    return TimeRanges.of(start, inside.plus(count, unit).toInstant());
  }

  /** Compares the number of a bucket's rows, and the sum of each of their numbers. */
  private boolean differs(Instant start) throws SqlFailure, InterruptedException {
    String sums =
        view.columns().entrySet().stream()
            .filter(
                column -> column.getValue().matches("BYTE|SHORT|INT|LONG|FLOAT|DOUBLE|DECIMAL.*"))
            .map(column -> ", sum(cast(s.%s AS double))".formatted(identifier(column.getKey())))
            .collect(Collectors.joining("", "SELECT count()", " FROM "));
    String where = " s WHERE " + TimeRanges.of(start, start.plusNanos(1_000)).sql(view);
    // The view's query then reads only about this bucket. A clock change may lengthen it.
    TimeRanges near = TimeRanges.of(start, bucket(start).edges().get(1).plus(1, ChronoUnit.DAYS));
    String with =
        statement("WITH %1$s AS (SELECT * FROM %1$s WHERE ", base.name()) + near.sql(base) + ") ";
    List<List<Object>> stored = db.slow(sums + identifier(view.name()) + where);
    List<List<Object>> computed = db.slow(with + sums + "(\n" + sql + "\n)" + where);
    return computed.isEmpty()
        || !IntStream.range(0, stored.get(0).size())
            .allMatch(i -> isClose(stored.get(0).get(i), computed.get(0).get(i)));
  }

  private static boolean isClose(Object one, Object other) {
    return one instanceof Number a && other instanceof Number b
        ? Math.abs(a.doubleValue() - b.doubleValue()) <= TOLERANCE * Math.abs(a.doubleValue())
        : Objects.equals(one, other);
  }

  /** Whether a partition before the base's first would be past its TTL or storage policy. */
  private boolean mayHaveExpired(Instant first) throws SqlFailure, InterruptedException {
    if (base.ttl().isEmpty()) {
      return db.release().mayHavePolicies();
    }
    Instant newest = db.newest(base, TimeRanges.all()).orElse(first);
    return new Partitions(db, base).expired(newest).contains(first.minusNanos(1));
  }
}
