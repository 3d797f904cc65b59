package org.questdbsf.server;

import java.util.List;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;

/**
 * Some rows of a table: those in given ranges of the designated timestamp that pass a filter.
 *
 * @param filter null if all rows of these times belong to the set
 * @param unfiltered the part of {@code times} whose rows all belong to the set, despite the filter
 */
public record RowSet(TimeRanges times, RowFilter filter, TimeRanges unfiltered) {
  public static RowSet of(TimeRanges times) {
    return of(times, null);
  }

  public static RowSet of(TimeRanges times, RowFilter filter) {
    return new RowSet(times, filter, TimeRanges.none());
  }

  public boolean isFiltered() {
    return filter != null;
  }

  /** The times of which the set has every row. */
  public TimeRanges wholeTimes() {
    return isFiltered() ? unfiltered : times;
  }

  public RowSet within(TimeRanges part) {
    return new RowSet(times.and(part), filter, unfiltered.and(part));
  }

  /** Adds all rows of some times. */
  public RowSet plus(TimeRanges more) {
    return isFiltered()
        ? new RowSet(times.or(more), filter, unfiltered.or(more))
        : of(times.or(more));
  }

  /**
   * The rows of some times that are not in this set. QuestDB rewrites {@code NOT a > 1} as {@code a
   * <= 1}, which a null does not pass either, so the filter is negated by CASE. Its condition
   * begins with {@code true AND}, or the server would turn an equality into a switch.
   */
  public RowSet othersIn(TimeRanges some, TableDescription table) {
    if (!isFiltered()) {
      return of(some.minus(times));
    }
    String negated =
        "CASE WHEN true AND %s THEN 0 ELSE 1 END = 1".formatted(within(some).sql(table));
    String shown = "NOT (" + filter.shown() + ")";
    return of(some, new RowFilter(negated, shown, filter.columns(), List.of(), filter.join()));
  }

  /** The SQL after FROM that selects these rows of a table as {@code s}. AND may follow. */
  public String from(TableDescription table) {
    String join = isFiltered() ? filter.join().sql(times) : "";
    return "%s s%s WHERE %s".formatted(Sql.identifier(table.name()), join, sql(table));
  }

  /** The condition in QuestDB's SQL. A filter with a join works only in {@link #from}. */
  public String sql(TableDescription table) {
    if (!isFiltered()) {
      return times.sql(table);
    }
    String passes =
        unfiltered.isEmpty()
            ? "(%s)".formatted(filter.sql())
            : "(%s OR (%s))".formatted(unfiltered.sql(table), filter.sql());
    return times.equals(TimeRanges.all()) ? passes : times.sql(table) + " AND " + passes;
  }

  /** Continues "the rows" in a message. */
  @Override
  public String toString() {
    return isFiltered() ? "%s where %s".formatted(times, filter.shown()) : times.toString();
  }
}
