package org.questdbsf.views;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.questdbsf.metadata.ServerTables;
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
 * a backfill for the expiry that its own newer rows have caused.
 */
public final class ViewWatch {
  private static final int MAX_TABLES = 10_000;

  private record Look(List<Horizon> horizons, long nanos) {}

  /** Since when a view has been behind, without a refresh. */
  private record Standstill(long appliedTxn, long nanos) {}

  private final Clock clock;
  private final Consumer<String> warnings;
  private final Set<Object> given = new HashSet<>();
  private final Map<String, Look> looks = new LruMap<>(MAX_TABLES);
  private final Map<String, Long> oldestBeforeFirstLook = new LruMap<>(MAX_TABLES);
  private final Map<String, Standstill> standstills = new HashMap<>();

  public ViewWatch(Clock clock, Consumer<String> warnings) {
    this.clock = clock;
    this.warnings = warnings;
  }

  /** Takes the time of the oldest new row of each table, in microseconds. Sends nothing. */
  public synchronized void wrote(Map<String, Long> oldest) {
    oldest.forEach(this::compare);
  }

  /** Checks the views of these tables. Costs one request if they have none. */
  public void look(SqlOverHttp sql, Endpoint host, Set<String> tables)
      throws SqlFailure, InterruptedException {
    ViewList all = ViewList.of(sql, host);
    List<MaterializedView> views =
        all.withDependents(view -> tables.contains(Names.fold(view.base())));
    ViewFaults.invalid(sql, host, views).forEach(this::warnOnce);
    ViewFaults.joining(all, tables).forEach(this::warnOnce);
    views.forEach(this::checkProgress);
    Map<String, Retention> retentions = Retention.of(sql, host, views);
    ShortTtl.warnings(all, views, retentions).forEach(this::warnOnce);
    Map<String, List<Horizon>> horizons = new HashMap<>();
    for (MaterializedView view : views) {
      String table = Names.fold(all.withBases(List.of(view.name())).get(0).base());
      horizons
          .computeIfAbsent(table, unused -> new ArrayList<>())
          .addAll(Horizon.of(sql, host, view, retentions));
    }
    keep(tables, horizons);
  }

  private synchronized void keep(Collection<String> tables, Map<String, List<Horizon>> horizons) {
    for (String table : tables) {
      looks.put(table, new Look(horizons.getOrDefault(table, List.of()), clock.nanoTime()));
      Long oldest = oldestBeforeFirstLook.remove(table);
      if (oldest != null) {
        compare(table, oldest);
      }
    }
  }

  private void compare(String table, long oldestMicros) {
    Look look = looks.get(table);
    if (look == null) {
      oldestBeforeFirstLook.merge(table, oldestMicros, Math::min);
      return;
    }
    Instant oldest = Instant.EPOCH.plus(oldestMicros, ChronoUnit.MICROS);
    Duration age = Duration.ofMillis(millisSince(look.nanos));
    for (Horizon horizon : look.horizons) {
      horizon
          .warning(oldest, age)
          .ifPresent(text -> warnOnce(List.of(horizon.view().name(), horizon.isFrozen()), text));
    }
  }

  /** The server can stop a view and still list it as valid. */
  private synchronized void checkProgress(MaterializedView view) {
    Standstill known = standstills.remove(view.name());
    boolean isBehind = view.baseTxn() > Math.max(0, view.appliedTxn());
    if (view.isInvalid() || !view.immediate() || !isBehind) {
      return;
    }
    boolean hasMoved = known == null || known.appliedTxn != view.appliedTxn();
    Standstill now = hasMoved ? new Standstill(view.appliedTxn(), clock.nanoTime()) : known;
    standstills.put(view.name(), now);
    if (millisSince(now.nanos) >= ServerTables.TIMEOUT_MILLIS) {
      warnOnce(CatchUp.notRefreshed(view));
    }
  }

  private long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - nanos);
  }

  private void warnOnce(String warning) {
    warnOnce(warning, warning);
  }

  private synchronized void warnOnce(Object key, String warning) {
    if (given.add(key)) {
      warnings.accept(warning);
    }
  }
}
