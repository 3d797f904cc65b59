package org.questdbsf.metadata;

import static org.questdbsf.error.ErrorCode.VIEW_HISTORY_LOST;
import static org.questdbsf.error.ErrorCode.VIEW_LEFT_STALE;
import static org.questdbsf.metadata.Sql.identifier;

import java.io.Serializable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * The rows that a valid live view has before the first row of its table, and the rules that keep
 * them. A user who may not read the views can still write.
 *
 * <p>A late row makes QuestDB compute the view again from that row's time on, so it must be newer
 * than the history. Before 10.3, any change of the table's definition also makes QuestDB compute
 * the whole view again. That happens only at the next late row, or at any row if the table has
 * deduplication keys, which may be months later. So the history that is yet to come counts too.
 *
 * @param endMicros the time of the last such row; the smallest long if there is none
 */
public record LiveHistory(String view, long endMicros) implements Serializable {
  public static final LiveHistory NONE = new LiveHistory("", Long.MIN_VALUE);

  /** The history that ends last among a table's views; empty if it has no valid live view. */
  public static Optional<LiveHistory> of(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    List<LiveHistory> found = new ArrayList<>();
    try {
      for (Map.Entry<String, String> view : timestampsOfViews(sql, host, table).entrySet()) {
        found.add(
            new LiveHistory(view.getKey(), end(sql, host, table, view.getKey(), view.getValue())));
      }
    } catch (SqlFailure e) {
      if (!e.isPermanent() && !e.isDenied()) {
        throw e;
      }
    }
    return found.stream().max(Comparator.comparingLong(LiveHistory::endMicros));
  }

  /** A server before 10.0 rejects {@code live_views()}, so {@code tables()} is asked first. */
  private static Map<String, String> timestampsOfViews(
      SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    Map<String, String> timestamps = new HashMap<>();
    String all = "SELECT table_name, designatedTimestamp FROM tables() WHERE table_type = 'L'";
    sql.query(host, all)
        .rows()
        .forEach(row -> timestamps.put((String) row.get(0), (String) row.get(1)));
    if (!timestamps.isEmpty()) {
      String own =
          ("SELECT view_name FROM live_views() WHERE lower(base_table_name) = %s"
                  + " AND view_status IN ('creating', 'seeding', 'active')")
              .formatted(Sql.literal(Names.fold(table.name())));
      List<Object> names = sql.query(host, own).rows().stream().map(row -> row.get(0)).toList();
      timestamps.keySet().retainAll(names);
    }
    return timestamps;
  }

  /** The view is read first, or the rows of a running backfill would pass for history. */
  private static long end(
      SqlOverHttp sql, Endpoint host, TableDescription table, String view, String time)
      throws SqlFailure, InterruptedException {
    Optional<Long> oldest = timeOfRow(sql, host, view, time, "LIMIT 1");
    Optional<Long> first =
        timeOfRow(sql, host, table.name(), table.designated().orElseThrow(), "LIMIT 1");
    if (oldest.isEmpty() || first.isEmpty() || oldest.get() >= first.get()) {
      return Long.MIN_VALUE;
    }
    String last = "WHERE s.%s < '%s' LIMIT -1".formatted(identifier(time), instant(first.get()));
    return timeOfRow(sql, host, view, time, last).orElse(Long.MIN_VALUE);
  }

  private static Optional<Long> timeOfRow(
      SqlOverHttp sql, Endpoint host, String table, String time, String clauses)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT cast(cast(t AS timestamp) AS long) FROM (SELECT s.%s t FROM %s s %s)"
            .formatted(identifier(time), identifier(table), clauses);
    return sql.query(host, query).rows().stream().findFirst().map(row -> (Long) row.get(0));
  }

  /** Whether the user has accepted its loss. One who leaves a view stale has done so too. */
  public static boolean isGivenUp(Allowed allowed) {
    return allowed.lifts(VIEW_HISTORY_LOST) || allowed.lifts(VIEW_LEFT_STALE);
  }

  /**
   * The error for a change after which QuestDB may compute a whole view again; empty if no view has
   * history, or is going to.
   *
   * @param expires whether the table loses its oldest rows afterwards
   * @param change follows "cannot", such as "add column 'c' to"
   */
  public static Optional<SfException> objection(
      SqlOverHttp sql, Endpoint host, TableDescription table, boolean expires, String change)
      throws SqlFailure, InterruptedException {
    if (!TableCache.of(sql, host).release().mayEraseLiveHistory()) {
      return Optional.empty();
    }
    return of(sql, host, table)
        .filter(history -> expires || history.endMicros != Long.MIN_VALUE)
        .map(history ->
            Allowed.rejection(
                VIEW_HISTORY_LOST,
                ("cannot %s table '%s'. Live view '%s' %s rows that the table no longer has."
                        + " Before 10.3, QuestDB erases those at a later write if the table's"
                        + " definition has changed since the view was created.")
                    .formatted(
                        change,
                        table.name(),
                        history.view,
                        history.endMicros == Long.MIN_VALUE ? "is going to have" : "has"),
                "To give up the view's history"));
  }

  /** As {@link #objection}, for rows with these columns, which the server adds if they are new. */
  public static Optional<SfException> objectionToColumns(
      SqlOverHttp sql, Endpoint host, TableDescription table, List<String> columns)
      throws SqlFailure, InterruptedException {
    Optional<String> added =
        columns.stream()
            .filter(name -> !name.isEmpty() && table.columnType(name).isEmpty())
            .findFirst();
    return added.isEmpty()
        ? Optional.empty()
        : objection(
            sql, host, table, table.ttl().isPresent(), "add column '%s' to".formatted(added.get()));
  }

  /** The error for a row that is not newer than {@link #endMicros}. */
  public SfException lateRow(long micros) {
    return Allowed.rejection(
        VIEW_HISTORY_LOST,
        ("time %s is in the history of live view '%s', which ends at %s. QuestDB would compute the"
                + " view again from that row on, without the rows that its table no longer has."
                + " Filter such rows.")
            .formatted(instant(micros), view, instant(endMicros)),
        "To give up the view's history");
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }
}
