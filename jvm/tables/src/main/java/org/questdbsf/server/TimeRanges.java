package org.questdbsf.server;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;

/**
 * An immutable set of time ranges, such as those that an overwrite replaces. The times are values
 * of a table's designated timestamp, the column by which QuestDB orders and partitions rows.
 *
 * @param edges the start and the exclusive end of each range, in ascending order
 */
public record TimeRanges(List<Instant> edges) {
  /** The start of the year 10000. All designated timestamps lie between 1970 and this. */
  private static final long END_SECONDS = 253_402_300_800L;

  /** A server compiles a condition in about quadratic time, so no statement has more ranges. */
  public static final int MAX_RANGES = 64;

  /** The times from {@code start} to before {@code end}; null is no bound. */
  public static TimeRanges of(Instant start, Instant end) {
    Instant last = Instant.ofEpochSecond(END_SECONDS);
    Instant from = start == null || start.isBefore(Instant.EPOCH) ? Instant.EPOCH : start;
    Instant to = end == null || end.isAfter(last) ? last : end;
    return new TimeRanges(from.isBefore(to) ? List.of(from, to) : List.of());
  }

  /** From the first to the last of some rows. */
  public static TimeRanges of(TimeSpan times) {
    return of(times.oldest(), times.newest().plus(1, ChronoUnit.MICROS));
  }

  public static TimeRanges before(Instant end) {
    return of(null, end);
  }

  public static TimeRanges all() {
    return of(null, null);
  }

  public static TimeRanges none() {
    return new TimeRanges(List.of());
  }

  /** The times that are in any of these. */
  public static TimeRanges union(List<TimeRanges> all) {
    if (all.isEmpty()) {
      return none();
    }
    if (all.size() == 1) {
      return all.get(0);
    }
    int half = all.size() / 2;
    return union(all.subList(0, half)).or(union(all.subList(half, all.size())));
  }

  /** Each range by itself, in ascending order. */
  public List<TimeRanges> ranges() {
    List<TimeRanges> ranges = new ArrayList<>();
    for (int i = 0; i < edges.size(); i += 2) {
      ranges.add(of(edges.get(i), edges.get(i + 1)));
    }
    return ranges;
  }

  /** Consecutive parts of at most {@link #MAX_RANGES} ranges, one for each statement. */
  public List<TimeRanges> pieces() {
    List<TimeRanges> pieces = new ArrayList<>();
    for (int i = 0; i < edges.size(); i += 2 * MAX_RANGES) {
      pieces.add(new TimeRanges(edges.subList(i, Math.min(edges.size(), i + 2 * MAX_RANGES))));
    }
    return pieces;
  }

  /** These times if one statement can name them, or else their {@link #hull}. */
  public TimeRanges shortened() {
    return edges.size() > 2 * MAX_RANGES ? hull() : this;
  }

  /** The parts of these times between ascending cuts, without empty ones. */
  public List<TimeRanges> cutAt(List<Instant> cuts) {
    List<TimeRanges> parts = new ArrayList<>();
    Instant start = null;
    for (Instant cut : cuts) {
      parts.add(and(of(start, cut)));
      start = cut;
    }
    parts.add(and(of(start, null)));
    return parts.stream().filter(part -> !part.isEmpty()).toList();
  }

  public TimeRanges or(TimeRanges other) {
    return combined(other, (inThis, inOther) -> inThis || inOther);
  }

  public TimeRanges and(TimeRanges other) {
    return combined(other, (inThis, inOther) -> inThis && inOther);
  }

  public TimeRanges minus(TimeRanges other) {
    return and(other.not());
  }

  public TimeRanges not() {
    return combined(all(), (inThis, inAll) -> inAll && !inThis);
  }

  /**
   * Walks the edges of both sets in order, and keeps those at which the result starts or ends.
   *
   * @param keeps whether a time is in the result, given whether it is in this set and in the other
   */
  private TimeRanges combined(TimeRanges other, BinaryOperator<Boolean> keeps) {
    List<Instant> result = new ArrayList<>();
    for (Instant edge : Stream.concat(edges.stream(), other.edges.stream()).sorted().toList()) {
      boolean keptBefore = result.size() % 2 == 1; // a range has started and not ended
      boolean keptFromHere = keeps.apply(contains(edge), other.contains(edge));
      if (keptFromHere != keptBefore) {
        result.add(edge);
      }
    }
    return new TimeRanges(List.copyOf(result));
  }

  public boolean contains(Instant time) {
    // Starts and ends alternate, so after an odd number of edges a range is open.
    return edgesUpTo(time) % 2 == 1;
  }

  /** How many edges are at or before a time. */
  private int edgesUpTo(Instant time) {
    int at = Collections.binarySearch(edges, time);
    return at >= 0 ? at + 1 : -at - 1;
  }

  /**
   * Whether a time is in both sets. Quick if {@code other} has few ranges, however many this set
   * has.
   */
  public boolean overlaps(TimeRanges other) {
    return other.anyRange((start, end) -> contains(start) || hasEdgeBetween(start, end));
  }

  private boolean anyRange(BiPredicate<Instant, Instant> test) {
    return IntStream.range(0, edges.size() / 2)
        .anyMatch(i -> test.test(edges.get(2 * i), edges.get(2 * i + 1)));
  }

  private boolean hasEdgeBetween(Instant start, Instant end) {
    int next = edgesUpTo(start);
    return next < edges.size() && edges.get(next).isBefore(end);
  }

  /** The first time. The set must not be empty. */
  public Instant start() {
    return edges.get(0);
  }

  /** The time after the last. The set must not be empty. */
  public Instant end() {
    return edges.get(edges.size() - 1);
  }

  /** One range from the first time to the last. */
  public TimeRanges hull() {
    return isEmpty() ? this : of(start(), end());
  }

  public boolean isEmpty() {
    return edges.isEmpty();
  }

  public boolean covers(TimeRanges other) {
    return !other.anyRange((start, end) -> !contains(start) || hasEdgeBetween(start, end));
  }

  /**
   * The edges, without those that stand for an open start (1970) or an open end (the year 10000).
   */
  public List<Instant> bounds() {
    return edges.stream().filter(edge -> !all().edges.contains(edge)).toList();
  }

  /** The condition on a table's designated timestamp. */
  public String sql(TableDescription table) {
    if (bounds().isEmpty()) {
      return String.valueOf(!isEmpty());
    }
    String column = identifier(table.designated().orElseThrow());
    String anyRange =
        render(
            edge -> column + " >= " + timeSql(edge, table),
            " AND ",
            edge -> column + " < " + timeSql(edge, table),
            ") OR (",
            "((%s))");
    // The server scans the whole table for ranges joined by OR, unless one range encloses them.
    TimeRanges hull = hull();
    return hull.equals(this) || hull.bounds().isEmpty()
        ? anyRange
        : "(%s AND %s)".formatted(hull.sql(table), anyRange);
  }

  /** A time as SQL, in the microseconds or nanoseconds that the table stores. */
  private static String timeSql(Instant time, TableDescription table) {
    try {
      return Sql.time(Duration.between(Instant.EPOCH, time).dividedBy(unit(table).getDuration()));
    } catch (ArithmeticException e) { // nanoseconds end in 2262
      return Sql.time(Long.MAX_VALUE);
    }
  }

  /** The time that a value of the designated timestamp stands for. */
  public static Instant time(long stored, TableDescription table) {
    return Instant.EPOCH.plus(stored, unit(table));
  }

  private static ChronoUnit unit(TableDescription table) {
    return table.columns().get(table.designated().orElseThrow()).equals("TIMESTAMP_NS")
        ? ChronoUnit.NANOS
        : ChronoUnit.MICROS;
  }

  @Override
  public String toString() {
    if (bounds().isEmpty()) {
      return isEmpty() ? "of no time" : "of all times";
    }
    return Sql.abbreviate(
        render(edge -> "from " + edge, " to ", edge -> "before " + edge, ", ", "%s"));
  }

  /**
   * Renders the ranges, leaving out an open start or end.
   *
   * @param start renders the start of a range
   * @param and stands between a start and its end
   * @param end renders the end of a range
   * @param or stands between two ranges
   * @param whole a format that wraps the result
   */
  private String render(
      Function<Instant, String> start,
      String and,
      Function<Instant, String> end,
      String or,
      String whole) {
    List<String> ranges = new ArrayList<>();
    for (int i = 0; i < edges.size(); i += 2) {
      String from = start.apply(edges.get(i));
      String to = end.apply(edges.get(i + 1));
      if (edges.get(i).equals(Instant.EPOCH)) {
        ranges.add(to);
      } else if (edges.get(i + 1).getEpochSecond() == END_SECONDS) {
        ranges.add(from);
      } else {
        ranges.add(from + and + to);
      }
    }
    return whole.formatted(String.join(or, ranges));
  }
}
