package org.questdbsf.staged.server;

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

/**
 * A set of designated times.
 *
 * @param edges the start and the exclusive end of each range, in ascending order
 */
public record TimeRanges(List<Instant> edges) {
  /** No designated time is as late as this, or earlier than 1970. */
  private static final long END_SECONDS = 253_402_300_800L;

  /** The times from {@code start} to before {@code end}; null is no bound. */
  public static TimeRanges of(Instant start, Instant end) {
    Instant last = Instant.ofEpochSecond(END_SECONDS);
    Instant from = start == null || start.isBefore(Instant.EPOCH) ? Instant.EPOCH : start;
    Instant to = end == null || end.isAfter(last) ? last : end;
    return new TimeRanges(from.isBefore(to) ? List.of(from, to) : List.of());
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

  public TimeRanges not() {
    return combined(all(), (inThis, inAll) -> inAll && !inThis);
  }

  private TimeRanges combined(TimeRanges other, BinaryOperator<Boolean> keeps) {
    List<Instant> result = new ArrayList<>();
    for (Instant edge : Stream.concat(edges.stream(), other.edges.stream()).sorted().toList()) {
      boolean keptBefore = result.size() % 2 == 1;
      boolean keptFromHere = keeps.apply(contains(edge), other.contains(edge));
      if (keptFromHere != keptBefore) {
        result.add(edge);
      }
    }
    return new TimeRanges(List.copyOf(result));
  }

  public boolean contains(Instant time) {
    return edgesUpTo(time) % 2 == 1;
  }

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

  public boolean isEmpty() {
    return edges.isEmpty();
  }

  public boolean covers(TimeRanges other) {
    return !other.anyRange((start, end) -> !contains(start) || hasEdgeBetween(start, end));
  }

  /** The edges that a time can be on either side of. */
  List<Instant> bounds() {
    return edges.stream().filter(edge -> !all().edges.contains(edge)).toList();
  }

  /** The condition on a table's designated timestamp. */
  public String sql(TableDescription table) {
    if (bounds().isEmpty()) {
      return String.valueOf(!isEmpty());
    }
    String column = identifier(table.designated().orElseThrow());
    return text(
        edge -> column + " >= " + stored(edge, table),
        " AND ",
        edge -> column + " < " + stored(edge, table),
        ") OR (",
        "((%s))");
  }

  /** The condition in Spark's SQL, for a message. */
  String condition(TableDescription table) {
    if (bounds().isEmpty()) {
      return String.valueOf(!isEmpty());
    }
    String column = table.designated().orElseThrow();
    Function<Instant, String> time =
        edge -> unit(table) == ChronoUnit.NANOS ? stored(edge, table) : "'" + edge + "'";
    return Sql.abbreviate(
        text(
            edge -> column + " >= " + time.apply(edge),
            " AND ",
            edge -> column + " < " + time.apply(edge),
            " OR ",
            "%s"));
  }

  private static String stored(Instant time, TableDescription table) {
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
        text(edge -> "from " + edge, " to ", edge -> "before " + edge, ", ", "%s"));
  }

  private String text(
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
