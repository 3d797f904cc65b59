package org.questdbsf.views;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LruMap;

/**
 * Warns one stream or append once of each materialized view that does not follow its rows. Waits
 * for nothing. Thread-safe. Table names are in lower case.
 *
 * <p>Rows are compared with the {@link Horizon}s of the look before them. A later look would blame
 * them for what has expired since the views took them.
 */
public final class ViewWatch {
  private static final int MAX_TABLES = 10_000;

  private record Look(List<Horizon> horizons, long nanos) {}

  /** Since when a view has been behind, without a refresh. */
  private record Standstill(long appliedTxn, long nanos) {}

  private final Clock clock;
  private final Consumer<Warning> warnings;
  private final Set<Object> given = new HashSet<>();
  private final Map<String, Look> looks = new LruMap<>(MAX_TABLES);
  private final Map<String, TimeSpan> beforeFirstLook = new LruMap<>(MAX_TABLES);
  private final Map<String, Standstill> standstills = new HashMap<>();

  public ViewWatch(Clock clock, Consumer<Warning> warnings) {
    this.clock = clock;
    this.warnings = warnings;
  }

  /** Takes the times of the rows that one batch has written to each table. Sends nothing. */
  public synchronized void wrote(Map<String, TimeSpan> rows) {
    rows.forEach(this::compare);
  }

  /** Checks the views of these tables. Costs one request if they have none. */
  public void look(SqlOverHttp sql, Endpoint host, Set<String> tables)
      throws SqlFailure, InterruptedException {
    check(sql, host, tables, ViewList.of(sql, host));
  }

  /**
   * Checks the views of one table. Costs no request if a lookup shows that it has none.
   *
   * @param since how new that lookup must be, in clock nanoseconds
   */
  public void look(SqlOverHttp sql, Endpoint host, String table, long since)
      throws SqlFailure, InterruptedException {
    check(sql, host, Set.of(table), KnownViews.unlessUnrelated(sql, host, table, since));
  }

  private void check(SqlOverHttp sql, Endpoint host, Set<String> tables, ViewList all)
      throws SqlFailure, InterruptedException {
    List<MaterializedView> views =
        all.withDependents(view -> tables.contains(Names.fold(view.base())));
    ViewFaults.invalid(sql, host, views).forEach(this::warnOnce);
    views.forEach(this::checkProgress);
    Map<String, Retention> retentions = Retention.of(sql, host, views);
    Map<String, List<Horizon>> horizons = new HashMap<>();
    for (MaterializedView view : views) {
      String table = Names.fold(all.withBases(List.of(view.name())).get(0).base());
      if (!view.isInvalid()) {
        Horizon horizon = Horizon.of(sql, host, view, retentions);
        horizons.computeIfAbsent(table, unused -> new ArrayList<>()).add(horizon);
      }
    }
    keep(tables, horizons);
  }

  private synchronized void keep(Collection<String> tables, Map<String, List<Horizon>> horizons) {
    for (String table : tables) {
      looks.put(table, new Look(horizons.getOrDefault(table, List.of()), clock.nanoTime()));
      compare(table, Objects.requireNonNullElse(beforeFirstLook.remove(table), TimeSpan.NONE));
    }
  }

  private void compare(String table, TimeSpan rows) {
    Look look = looks.get(table);
    if (look == null) {
      beforeFirstLook.merge(table, rows, TimeSpan::plus);
    } else if (!rows.isEmpty()) {
      Duration age = Duration.ofMillis(millisSince(look.nanos));
      for (Horizon horizon : look.horizons) {
        String view = horizon.view().name();
        horizon.expiryWarning(rows, age).ifPresent(found -> warnOnce(view, found));
      }
    }
  }

  /** The server can stop a view and still list it as valid. */
  private synchronized void checkProgress(MaterializedView view) {
    Standstill known = standstills.remove(view.name());
    boolean isBehind = view.baseTxn() > Math.max(0, view.appliedTxn());
    boolean isDue = view.isLive() ? view.live().millisUntilFlush() == 0 : view.immediate();
    if (view.isInvalid() || !isDue || !isBehind) {
      return;
    }
    boolean hasMoved = known == null || known.appliedTxn != view.appliedTxn();
    Standstill now = hasMoved ? new Standstill(view.appliedTxn(), clock.nanoTime()) : known;
    standstills.put(view.name(), now);
    if (millisSince(now.nanos) >= ServerTables.TIMEOUT_MILLIS) {
      warnOnce(new Warning(WarningCode.CHANGES_PENDING, CatchUp.notRefreshed(view)));
    }
  }

  private long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - nanos);
  }

  private void warnOnce(Warning warning) {
    warnOnce(warning, warning);
  }

  private synchronized void warnOnce(Object key, Warning warning) {
    if (given.add(key)) {
      warnings.accept(warning);
    }
  }
}
