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
 * than the history. Before 10.3, QuestDB begins at its last checkpoint before that row instead, and
 * erases the history from there on. No query shows the checkpoints. After any change of the table's
 * definition, it even erases all history at the next late row, which may be months later. So on
 * those releases no late row is safe, and the history that is yet to come counts too.
 *
 * @param endMicros the time of the last such row; the smallest long if there is none
 * @param newestMicros the time up to which a late row can erase the history, on this release
 */
public record LiveHistory(String view, long endMicros, long newestMicros) implements Serializable {
  public static final LiveHistory NONE = new LiveHistory("", Long.MIN_VALUE, Long.MIN_VALUE);

  private static final String MAY_ERASE =
      "Before 10.3, QuestDB can erase those whenever it computes the view again, as for a late"
          + " row.";
  private static final String GIVE_UP = "To give up the view's history";

  /** The history that ends last among a table's views; empty if it has no valid live view. */
  public static Optional<LiveHistory> of(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    List<LiveHistory> found = new ArrayList<>();
    try {
      for (Map.Entry<String, String> view : timestampsOfViews(sql, host, table).entrySet()) {
        found.add(ofView(sql, host, table, view.getKey(), view.getValue()));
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
  private static LiveHistory ofView(
      SqlOverHttp sql, Endpoint host, TableDescription table, String view, String time)
      throws SqlFailure, InterruptedException {
    Optional<Long> oldest = timeOfRow(sql, host, view, time, "LIMIT 1");
    Optional<Long> first =
        timeOfRow(sql, host, table.name(), table.designated().orElseThrow(), "LIMIT 1");
    if (oldest.isEmpty() || first.isEmpty() || oldest.get() >= first.get()) {
      return toCome(view);
    }
    String last = "WHERE s.%s < '%s' LIMIT -1".formatted(identifier(time), instant(first.get()));
    long end = timeOfRow(sql, host, view, time, last).orElse(oldest.get());
    return TableCache.of(sql, host).release().mayEraseLiveHistory()
        ? new LiveHistory(view, end, timeOfRow(sql, host, view, time, "LIMIT -1").orElse(end))
        : new LiveHistory(view, end, end);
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
   * The error for a change after which QuestDB may compute a view again; empty if no view has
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
        .map(history -> history.rejection(change, table.name()));
  }

  /** The error for a change of a table, beside this history or one that is yet to come. */
  public SfException rejection(String change, String table) {
    String has = endMicros == Long.MIN_VALUE ? "is going to have" : "has";
    return Allowed.rejection(
        VIEW_HISTORY_LOST,
        "cannot %s table '%s'. Live view '%s' %s rows that the table no longer has. %s"
            .formatted(change, table, view, has, MAY_ERASE),
        GIVE_UP);
  }

  /** The history that a view is yet to get. */
  public static LiveHistory toCome(String view) {
    return new LiveHistory(view, Long.MIN_VALUE, Long.MIN_VALUE);
  }

  /**
   * The bound for a stream, which takes late rows outside the history. Those of a running feed have
   * a recent checkpoint before them, and a rejection would stop the stream at each restart.
   */
  public LiveHistory forStream() {
    return new LiveHistory(view, endMicros, endMicros);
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

  /** The error for a row that is not newer than {@link #newestMicros}. */
  public SfException lateRow(long micros) {
    String problem =
        micros <= endMicros
            ? ("time %s is in the history of live view '%s', which ends at %s. QuestDB would"
                    + " compute the view again from that row on, without the rows that its table no"
                    + " longer has. Filter such rows.")
                .formatted(instant(micros), view, instant(endMicros))
            : ("time %s is not after the newest row of live view '%s', at %s. The view has rows"
                    + " that its table no longer has. %s")
                .formatted(instant(micros), view, instant(newestMicros), MAY_ERASE);
    return Allowed.rejection(VIEW_HISTORY_LOST, problem, GIVE_UP);
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }
}
