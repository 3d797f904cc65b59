package org.questdbsf.read;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;

/**
 * A predicate in QuestDB's SQL. It keeps every row that Spark's predicate keeps.
 *
 * @param sql a condition that can be joined to others without parentheses
 * @param exact whether it keeps no other row; if not, Spark must filter again
 * @param lower no row has an earlier designated time, in the column's unit; null for no bound
 * @param upper all rows have an earlier designated time; null for no bound
 * @param times a list of designated times outside which it keeps no row, as SQL; null for none
 */
public record Translation(String sql, boolean exact, Long lower, Long upper, String times) {
  public static final Translation ALL = exactly("true");
  public static final Translation NONE = exactly("false");

  /** The translation of a predicate that is left to Spark. It keeps all rows. */
  public static final Translation DECLINED = ALL.widened();

  Translation(String sql, boolean exact, Long lower, Long upper) {
    this(sql, exact, lower, upper, null);
  }

  static Translation exactly(String sql) {
    return new Translation(sql, true, null, null);
  }

  /** The same condition, for a predicate that may keep fewer rows. */
  Translation widened() {
    return new Translation(sql, false, lower, upper, times);
  }

  /** Whether the condition keeps every row, so that a statement need not have it. */
  public boolean keepsAll() {
    return sql.equals(ALL.sql);
  }

  public boolean keepsNone() {
    return sql.equals(NONE.sql);
  }

  /** Whether it may keep a row from {@code first} to before {@code end}; null is no bound. */
  public boolean reaches(Long first, Long end) {
    return !keepsNone()
        && (lower == null || end == null || lower < end)
        && (upper == null || first == null || first < upper);
  }

  /** Only the bounds of the designated timestamp; empty if there are none. */
  public Optional<Translation> timeRange(String designated) {
    List<Translation> bounds = new ArrayList<>();
    if (lower != null) {
      bounds.add(
          new Translation(
              Sql.identifier(designated) + " >= " + Sql.time(lower), false, lower, null));
    }
    if (upper != null) {
      bounds.add(
          new Translation(
              Sql.identifier(designated) + " < " + Sql.time(upper), false, null, upper));
    }
    return bounds.isEmpty() ? Optional.empty() : Optional.of(allOf(bounds));
  }

  /** All rows of a table at the times that this condition may keep. */
  public Select rangeOf(Select rows) {
    return new Select(
        rows.table(), List.of(), rows.from(), times, rows.designated(), lower, upper, false, -1);
  }

  public Translation and(Translation other) {
    return allOf(List.of(this, other));
  }

  public Translation or(Translation other) {
    return anyOf(List.of(this, other));
  }

  /** The rows that all parts keep. */
  public static Translation allOf(List<Translation> parts) {
    Long lower = bound(parts, Translation::lower, Math::max).orElse(null);
    Long upper = bound(parts, Translation::upper, Math::min).orElse(null);
    boolean noTime = lower != null && upper != null && lower >= upper;
    if (noTime || parts.stream().anyMatch(Translation::keepsNone)) {
      return NONE;
    }
    List<Translation> filters = parts.stream().filter(part -> !part.keepsAll()).toList();
    String sql = filters.isEmpty() ? ALL.sql : join(filters, " AND ");
    String times =
        parts.stream().map(Translation::times).filter(Objects::nonNull).findFirst().orElse(null);
    return new Translation(sql, parts.stream().allMatch(Translation::exact), lower, upper, times);
  }

  /** The rows that any part keeps. */
  public static Translation anyOf(List<Translation> parts) {
    List<Translation> some = parts.stream().filter(part -> !part.keepsNone()).toList();
    if (some.isEmpty()) {
      return NONE;
    }
    if (some.stream().anyMatch(Translation::keepsAll)) {
      return some.contains(ALL) ? ALL : DECLINED;
    }
    return new Translation(
        join(some, " OR "),
        some.stream().allMatch(Translation::exact),
        sharedBound(some, Translation::lower, Math::min),
        sharedBound(some, Translation::upper, Math::max));
  }

  private static Optional<Long> bound(
      List<Translation> parts, Function<Translation, Long> side, BinaryOperator<Long> choose) {
    return parts.stream().map(side).filter(Objects::nonNull).reduce(choose);
  }

  private static Long sharedBound(
      List<Translation> parts, Function<Translation, Long> side, BinaryOperator<Long> choose) {
    boolean open = parts.stream().map(side).anyMatch(Objects::isNull);
    return open ? null : bound(parts, side, choose).orElseThrow();
  }

  private static String join(List<Translation> parts, String operator) {
    return parts.size() == 1
        ? parts.get(0).sql
        : parts.stream().map(Translation::sql).collect(Collectors.joining(operator, "(", ")"));
  }
}
