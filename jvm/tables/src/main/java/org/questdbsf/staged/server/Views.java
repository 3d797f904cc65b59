package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Wait;

/**
 * The views of a table. A server invalidates a materialized view when its base loses rows, and only
 * a full refresh revives it. That refresh begins by erasing the view, so one with {@link
 * ViewHistory history} is left as it is. An instance serves one write.
 */
public final class Views {
  /** A server invalidates views a moment after the change, and skips one that it is refreshing. */
  private static final long INVALIDATION_MILLIS = 2_000;

  /** A view that is still invalid so long after its refresh began has failed. */
  private static final long FAILURE_MILLIS = 5_000;

  private static final long POLL_MILLIS = 50;
  private static final String HISTORY =
      "it has rows that its base can no longer produce, which a full refresh would erase. Copy them"
          + " first, with CREATE TABLE ... AS";

  private record View(
      String name,
      String base,
      String status,
      long appliedTxn,
      Object lastStart,
      Object lastFinish,
      boolean immediate,
      String sql) {
    boolean isInvalid() {
      return status.equals("invalid");
    }
  }

  private final StagingSql db;
  private final String table;
  private final Consumer<String> warnings;

  /** Why a view must not be refreshed, by its name. */
  private final Map<String, String> spared = new HashMap<>();

  private List<View> found;

  /** The table's first partition, without the times that the write replaces. */
  private TimeRanges oldest = TimeRanges.none();

  public Views(StagingSql db, String table, Consumer<String> warnings) {
    this.db = db;
    this.table = table;
    this.warnings = warnings;
  }

  /** The materialized views at any depth, each after its base. */
  private List<View> list() throws SqlFailure, InterruptedException {
    List<List<Object>> all =
        db.rows(
            "SELECT view_name, base_table_name, view_status, refresh_base_table_txn,"
                + " last_refresh_start_timestamp, last_refresh_finish_timestamp,"
                + " refresh_type = 'immediate' AND period_length = 0, view_sql"
                + " FROM materialized_views()");
    found = new ArrayList<>();
    List<String> names = new ArrayList<>(List.of(Names.fold(table)));
    for (int i = 0; i < names.size(); i++) {
      for (List<Object> row : all) {
        String name = (String) row.get(0);
        if (Names.fold((String) row.get(1)).equals(names.get(i))
            && !names.contains(Names.fold(name))) {
          names.add(Names.fold(name));
          found.add(
              new View(
                  name,
                  (String) row.get(1),
                  (String) row.get(2),
                  row.get(3) instanceof Long txn ? txn : -1,
                  row.get(4),
                  row.get(5),
                  (Boolean) row.get(6),
                  (String) row.get(7)));
        }
      }
    }
    return found;
  }

  private View current(View view) throws SqlFailure, InterruptedException {
    return list().stream()
        .filter(now -> now.name.equals(view.name))
        .findAny()
        .orElseThrow(() -> new SfException(ErrorCode.TABLE_MISSING, "it was dropped meanwhile."));
  }

  /** Whether the table has materialized views. Asks only the first time. */
  public boolean exist() throws SqlFailure, InterruptedException {
    return !(found == null ? list() : found).isEmpty();
  }

  /** The live views of a table or a view. Empty if this login may not list them. */
  public Optional<List<Object>> live(String base) throws SqlFailure, InterruptedException {
    String query = "SELECT view_name FROM live_views() WHERE lower(base_table_name) = lower(%s)";
    try {
      return Optional.of(
          db.rows(query.formatted(literal(base))).stream().map(row -> row.get(0)).toList());
    } catch (SqlFailure e) {
      if (!e.isPermanent()) {
        throw e;
      }
      return e.isUnknownFunction() ? Optional.of(List.of()) : Optional.empty();
    }
  }

  /**
   * Before the table loses the rows of these times, returns the views that may then be refreshed.
   * No other write may be replacing rows, or its gap would look like history.
   */
  public List<String> withoutHistory(TimeRanges replaced) throws SqlFailure, InterruptedException {
    return withoutHistory(replaced, TimeRanges.none());
  }

  private List<String> withoutHistory(TimeRanges replaced, TimeRanges changed)
      throws SqlFailure, InterruptedException {
    List<String> names = new ArrayList<>();
    for (View view : exist() ? list() : found) {
      try {
        db.requireApplied(view.name);
        Partitions base = new Partitions(db, db.require(view.base));
        TimeRanges filled = base.filled();
        boolean isDirect = view.base.equalsIgnoreCase(table);
        if (isDirect && !filled.isEmpty()) {
          oldest = base.around(filled.start()).and(replaced.not());
          oldest = db.count(base.table(), oldest) > 0 ? oldest : TimeRanges.none();
        }
        if (spared.containsKey(Names.fold(view.base))) {
          spared.put(Names.fold(view.name), "its base was not refreshed");
        } else if (new ViewHistory(db, db.require(view.name), base.table(), view.sql)
            .exists(
                filled,
                view.isInvalid() && isDirect ? changed : TimeRanges.none(),
                !view.isInvalid(),
                view.appliedTxn)) {
          spared.put(Names.fold(view.name), HISTORY);
        } else {
          names.add(view.name);
        }
      } catch (SqlFailure | SfException e) {
        spare(view.name, "its rows could not be compared with its base", e);
      }
    }
    return names;
  }

  private void spare(String view, String why, Exception cause) {
    spared.put(Names.fold(view), "%s (%s)".formatted(why, cause.getMessage()));
  }

  /** Saves these views' rows of some times. Returns those that may still be refreshed. */
  public List<String> saved(List<String> names, TimeRanges times) throws InterruptedException {
    List<String> saved = new ArrayList<>();
    for (View view : found.stream().filter(each -> names.contains(each.name)).toList()) {
      try {
        SavedHistory history = new SavedHistory(db, db.require(view.name));
        TimeRanges filled = new Partitions(db, db.require(table)).filled();
        long rows = filled.isEmpty() ? 0 : history.add(times, filled.start());
        if (rows > 0) {
          warnings.accept(
              ("This DELETE takes %s rows from materialized view '%s', so they were saved in table"
                   + " '%s'. To keep them in the view, let the server remove old rows instead: %s."
                   + " To save nothing, set save_view_history=off.")
                  .formatted(
                      rows,
                      view.name,
                      history.name(),
                      statement("ALTER TABLE %s SET TTL 30 DAYS", table)));
        }
        saved.add(view.name);
      } catch (SqlFailure | SfException e) {
        spare(view.name, "the rows that a refresh would erase could not be saved", e);
      }
    }
    return saved;
  }

  /**
   * After the table has lost rows, refreshes these views, waits for them, and warns of the others.
   * Never throws, because the table has changed.
   */
  public void refresh(List<String> names) {
    forEach(view -> refresh(view, names));
  }

  /**
   * Refreshes those of these views that a dead write has left behind. They are judged again,
   * because partitions may have expired since.
   *
   * @param changed the times whose rows that write may have removed, which are no history
   */
  public void revive(List<String> names, TimeRanges changed)
      throws SqlFailure, InterruptedException {
    List<String> still = withoutHistory(changed, changed);
    still.retainAll(names);
    forEach(
        view -> {
          View now = current(view);
          if (now.isInvalid() || (now.immediate && now.appliedTxn < applied(view.base))) {
            refresh(view, still);
          }
        });
  }

  /** A live view keeps what it has computed from rows that are gone. Never throws. */
  public void warnOfLive() {
    try {
      for (Object view : live(table).orElse(List.of())) {
        warnings.accept(
            "Live view '%s' keeps its results for the rows that table '%s' has lost. To be rid of them, create it again."
                .formatted(view, table));
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept("Live views of table '%s' may show removed rows (%s).".formatted(table, e));
    }
  }

  /** As {@link #refresh}, after rows were only added or upserted, which a valid view follows. */
  public void follow() {
    if (found != null && found.isEmpty()) {
      return;
    }
    List<String> names = new ArrayList<>();
    forEach(
        view -> {
          if (current(view).isInvalid()) {
            names.addAll(withoutHistory(TimeRanges.none()));
            refresh(view, names);
          } else if (view.immediate && view.appliedTxn >= 0) {
            await(view, applied(view.base), now -> true);
          }
        });
  }

  private interface Step {
    void run(View view) throws SqlFailure, InterruptedException;
  }

  private void forEach(Step step) {
    try {
      for (View view : list()) {
        try {
          step.run(view);
        } catch (SqlFailure | SfException e) {
          warn(view, e.getMessage());
        }
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept(
          "Materialized views of table '%s' may be invalid (%s); see materialized_views()."
              .formatted(table, e));
    }
  }

  private void refresh(View view, List<String> names) throws SqlFailure, InterruptedException {
    if (spared.containsKey(Names.fold(view.base))) {
      warn(view, "its base was not refreshed");
    } else if (!names.contains(view.name)) {
      warn(view, spared.getOrDefault(Names.fold(view.name), "it may hold history"));
    } else if (!oldest.isEmpty() && db.count(db.require(table), oldest) == 0) {
      warn(view, HISTORY); // a partition has expired meanwhile
    } else {
      rebuild(view);
    }
  }

  private void rebuild(View view) throws SqlFailure, InterruptedException {
    long target = applied(view.base);
    db.rows("EXPLAIN " + view.sql); // a refresh erases the view even if its query fails
    View seen = current(view);
    Wait wait = Wait.every(db.clock(), POLL_MILLIS).atMost(INVALIDATION_MILLIS);
    while (!seen.isInvalid() && !wait.isOver()) {
      wait.pause();
      seen = current(view);
    }
    Object earlier = seen.lastFinish;
    db.repeatable(statement("REFRESH MATERIALIZED VIEW %s FULL", view.name));
    await(seen, target, now -> !Objects.equals(now.lastFinish, earlier));
    for (Object live : live(view.name).orElse(List.of())) {
      warnings.accept(
          "Live view '%s' has stopped, because its base '%s' was refreshed in full. Create it again."
              .formatted(live, view.name));
    }
  }

  private long applied(String base) throws SqlFailure, InterruptedException {
    String name = db.require(base).name();
    long logged = db.logged(name);
    db.requireApplied(name);
    return logged;
  }

  /**
   * Waits until a view shows this transaction of its base, for as long as it is being refreshed.
   */
  private void await(View before, long target, Predicate<View> isNew)
      throws SqlFailure, InterruptedException {
    Wait wait = Wait.every(db.clock(), POLL_MILLIS).atMost(ServerTables.TIMEOUT_MILLIS);
    for (; !wait.isOver(); wait.pause()) {
      View now = current(before);
      if (!now.isInvalid() && now.appliedTxn >= target && isNew.test(now)) {
        return;
      }
      if (now.status.equals("refreshing") || !Objects.equals(now.lastStart, before.lastStart)) {
        db.requireApplied(now.name);
      }
      if (now.status.equals("refreshing")) {
        wait.extend();
      }
      boolean failed = now.isInvalid() && !Objects.equals(now.lastStart, before.lastStart);
      wait.atMost(failed ? FAILURE_MILLIS : ServerTables.TIMEOUT_MILLIS);
    }
    throw new SfException(
        ErrorCode.TABLE_MISMATCH, "its refresh has failed or not begun; see materialized_views().");
  }

  private void warn(View view, String why) {
    spared.put(Names.fold(view.name), why);
    warnings.accept(
        "Materialized view '%s' may be invalid, and show old rows: %s. To rebuild it, run: %s"
            .formatted(
                view.name,
                why.replaceFirst("\\.$", ""),
                statement("REFRESH MATERIALIZED VIEW %s FULL", view.name)));
  }
}
