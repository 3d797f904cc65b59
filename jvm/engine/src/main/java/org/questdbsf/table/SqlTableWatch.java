package org.questdbsf.table;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableCache.Purpose;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;

/**
 * Looks up the tables of a {@link TableCheck} for one connection. Clients are not notified of a
 * drop: the server recreates the table from later frames, without keys, and an older one loses a
 * frame first. Two signals reveal this: an acknowledgement that does not account for its frames
 * ({@code OkAudit}), and the identity that the {@link TableCache} finds. Loop's thread only.
 */
final class SqlTableWatch implements TableWatch {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /** Fewer may only mean that the server has just stopped. */
  private static final int UNANSWERED_TO_WARN = 3;

  /**
   * When a frame waits for a lookup.
   *
   * @param quietNanos the longest time since a lookup when nothing is in flight
   * @param busyNanos the longest time otherwise
   * @param costFactor the shortest time, as a multiple of the server's work for one
   */
  record Schedule(long quietNanos, long busyNanos, int costFactor) {
    static final Schedule USUAL = new Schedule(KnownTables.RECENT_NANOS, SECONDS.toNanos(1), 3);
  }

  private final TableCheck check;
  private final SqlOverHttp sql;
  private final Endpoint endpoint;
  private final Clock clock;
  private final Schedule schedule;
  private final Map<String, TableCheck.Checked> checked;
  private Optional<ServerRelease> release = Optional.empty();
  private long version; // of the requirements that are checked on this connection
  private long lookupBegan;
  private long lookupEnded;
  private long serverNanos;
  private int unanswered; // lookups in a row

  SqlTableWatch(TableCheck check, SqlOverHttp sql, Endpoint endpoint, Schedule schedule) {
    this.check = check;
    this.sql = sql;
    this.endpoint = endpoint;
    this.clock = sql.context().clock();
    this.schedule = schedule;
    this.checked = check.checkedOn(endpoint);
    this.lookupBegan = this.lookupEnded = clock.nanoTime();
  }

  @Override
  public Optional<ServerRelease> release() {
    return checked.isEmpty() || check.hasUnchecked() ? Optional.empty() : release;
  }

  @Override
  public SchemaMatch match(String table) {
    return check.match(endpoint, table);
  }

  @Override
  public void unproven(String table) {
    check.unproven(endpoint, table);
  }

  @Override
  public OptionalLong dueSince(boolean quiet, long now) {
    long maxAge = quiet ? schedule.quietNanos : schedule.busyNanos;
    if (now - lookupEnded >= Math.max(maxAge, schedule.costFactor * serverNanos)
        && !checked.isEmpty()) {
      return OptionalLong.of(TableCache.later(now - maxAge, lookupBegan + 1));
    }
    return version == check.version() ? OptionalLong.empty() : OptionalLong.of(lookupBegan);
  }

  @Override
  public Lookup lookUp(Query query) throws AdmissionDenied, InterruptedException {
    try {
      return lookUp(query, query.columns() ? Purpose.FRAME : Purpose.OK);
    } catch (AdmissionDenied e) {
      if (e.terminal()
          || !(e.error().getCause() instanceof SqlFailure failure)
          || check.hasUnreportedChange()) {
        throw e;
      }
      unanswered = failure.isUnanswered() ? unanswered + 1 : 0;
      if (unanswered == UNANSWERED_TO_WARN
          && sql.context().warnOnce().isFirst(SqlTableWatch.class, endpoint)) {
        LOG.warn(
            "Rows may wait, because table lookups fail: {}.",
            ConnectionLimit.explain(failure.describe()));
      }
      return new Lookup(LookupResult.UNKNOWN, lookupBegan, e.getMessage());
    }
  }

  /** Looks up the new requirements, and all other tables unless the last lookup is new enough. */
  Lookup lookUp(Query query, Purpose purpose) throws AdmissionDenied, InterruptedException {
    // Read the version first: a table added concurrently has a higher one and is checked next time.
    final long upTo = check.version();
    Set<String> added = query.columns() ? check.requiredAfter(version) : Set.of();
    boolean partial =
        purpose == Purpose.FRAME
            && query.since() == lookupBegan
            && !added.containsAll(checked.keySet());
    Set<String> names = new LinkedHashSet<>(added);
    names.addAll(partial ? Set.of() : checked.keySet());
    long asked = clock.nanoTime();
    long since =
        added.isEmpty() || purpose != Purpose.FRAME
            ? query.since()
            : TableCache.later(query.since(), asked - KnownTables.RECENT_NANOS);
    TableCache.Lookup found =
        fetch(
            names,
            new TableCache.Need(purpose, since, check.known().validFrom(), query.suspects()),
            query.backfilled());
    LookupResult result = check.compare(endpoint, found, added, asked);
    unanswered = 0;
    version = query.columns() ? upTo : version;
    if (query.columns() && !partial) {
      lookupBegan = found.began();
      lookupEnded = found.began() + found.nanos();
      serverNanos = added.isEmpty() ? found.serverNanos() : 0;
    }
    return new Lookup(result, partial ? lookupBegan : found.began(), null);
  }

  /** A failure of the whole lookup is one of each table. */
  private TableCache.Lookup fetch(Set<String> names, TableCache.Need need, String backfilled)
      throws InterruptedException {
    TableCache cache = TableCache.of(sql, endpoint);
    try {
      if (backfilled != null) {
        cache.state(backfilled, Purpose.BACKFILL, need.since(), need.runBegan());
      }
      TableCache.Lookup found = cache.lookUp(names, need);
      // A WebSocket stays with its server, even if SQL later reaches an upgraded one.
      release = release.isEmpty() && !names.isEmpty() ? Optional.of(cache.release()) : release;
      return found;
    } catch (SqlFailure e) {
      Map<String, TableState> failed = new HashMap<>();
      names.forEach(name -> failed.put(name, TableState.of(null, e)));
      return new TableCache.Lookup(failed, clock.nanoTime(), 0, 0);
    }
  }
}
