package org.questdbsf.table;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableColumns;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableEntry;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.table.AdmissionCheck.LookupResult;
import org.slf4j.Logger;

/**
 * Notices that the tables of a {@link TableCheck} have changed since their check. Clients are not
 * notified of a drop: the server loses the next frame and recreates the table, without keys, for
 * the one after it. Two signals reveal this: an acknowledgement that does not account for its
 * frames ({@code OkAudit}), and the identity that the {@link TableCache} finds. Loop's thread only.
 */
final class SqlTableWatch implements TableWatch {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /** Fewer may only mean that the server has just stopped. */
  private static final int UNANSWERED_TO_WARN = 3;

  /**
   * When a frame waits for a lookup.
   *
   * @param quietNanos the maximum age of a lookup when nothing is in flight
   * @param busyNanos the maximum age of a lookup otherwise
   * @param costFactor the minimum interval between lookups, as a multiple of their duration
   */
  record Schedule(long quietNanos, long busyNanos, int costFactor) {
    static final Schedule USUAL = new Schedule(MILLISECONDS.toNanos(100), SECONDS.toNanos(1), 4);
  }

  /** Checks a table that is new or was replaced. */
  interface Recheck {
    void run(Endpoint endpoint, String table) throws AdmissionDenied, InterruptedException;
  }

  private final SqlOverHttp sql;
  private final Clock clock;
  private final Schedule schedule;
  private final KnownTables known;
  private final SuspendedTables suspended;
  private final IntSupplier requiredCount;
  private final Recheck recheck;

  /**
   * Each server's tables as their checks found them, by lower-case name; null for a missing one.
   */
  private final Map<Endpoint, Map<String, TableDescription>> checked = new HashMap<>();

  private final Set<TableKey> auditFailures = new HashSet<>();
  private final Set<String> oldColumns = new HashSet<>(); // not read since columnsSince
  private long columnsSince;
  private long checkedAt; // a check supersedes all older lookups
  private long lookupAt;
  private long lookupNanos;
  private int unanswered; // lookups in a row, on the current connection

  SqlTableWatch(
      SqlOverHttp sql,
      Schedule schedule,
      KnownTables known,
      SuspendedTables suspended,
      IntSupplier requiredCount,
      Recheck recheck) {
    this.sql = sql;
    this.clock = sql.context().clock();
    this.checkedAt = clock.nanoTime();
    this.schedule = schedule;
    this.known = known;
    this.suspended = suspended;
    this.requiredCount = requiredCount;
    this.recheck = recheck;
  }

  /** Records that all tables, as they were at this time, were checked for a new connection. */
  void begin(long at) {
    oldColumns.clear();
    unanswered = 0;
    lookupAt = at;
    lookupNanos = 0;
  }

  /** Records that a table passed its check; null if it is missing and the server may create it. */
  void checked(Endpoint endpoint, String table, TableDescription found, long at) {
    forget(endpoint, table);
    on(endpoint).put(Names.fold(table), found);
    checkedAt = TableCache.later(at, checkedAt);
  }

  /** Forgets a table, for example because the server provides no metadata for it. */
  void forget(Endpoint endpoint, String table) {
    on(endpoint).remove(Names.fold(table));
    oldColumns.remove(Names.fold(table));
    auditFailures.remove(new TableKey(endpoint, table));
  }

  /** The table as of its last check or lookup, or null. */
  TableDescription snapshot(Endpoint endpoint, String table) {
    return on(endpoint).get(Names.fold(table));
  }

  private Map<String, TableDescription> on(Endpoint endpoint) {
    return checked.computeIfAbsent(endpoint, key -> new HashMap<>());
  }

  @Override
  public void unproven(Endpoint endpoint, String table) {
    auditFailures.add(new TableKey(endpoint, table));
  }

  /** Whether an acknowledgement has failed the audit for this table since its last check. */
  boolean failedAudit(Endpoint endpoint, String table) {
    return auditFailures.contains(new TableKey(endpoint, table));
  }

  @Override
  public String identity(Endpoint endpoint, String table) {
    TableDescription facts = snapshot(endpoint, table);
    return facts == null ? null : facts.identity();
  }

  @Override
  public boolean identifiesTables(Endpoint endpoint) {
    // Asked for each OK. Only required tables are checked, and none stops being required.
    return on(endpoint).size() == requiredCount.getAsInt();
  }

  @Override
  public boolean isDue(boolean quiet, long time) {
    return time - lookupAt >= Math.max(maxLookupAge(quiet), schedule.costFactor * lookupNanos)
        && !checked.values().stream().allMatch(Map::isEmpty);
  }

  @Override
  public long maxLookupAge(boolean quiet) {
    return quiet ? schedule.quietNanos : schedule.busyNanos;
  }

  @Override
  public Lookup lookUp(Endpoint endpoint, Query query)
      throws AdmissionDenied, InterruptedException {
    return lookUp(endpoint, List.copyOf(on(endpoint).keySet()), query, false);
  }

  @Override
  public boolean hasOldColumns(String table) {
    return !oldColumns.isEmpty() && (table == null || oldColumns.contains(Names.fold(table)));
  }

  @Override
  public LookupResult followColumns(Endpoint endpoint, String table)
      throws AdmissionDenied, InterruptedException {
    List<String> names = table == null ? List.copyOf(oldColumns) : List.of(Names.fold(table));
    names.forEach(oldColumns::remove);
    return lookUp(endpoint, names, new Query(columnsSince, false, Set.of()), true).result();
  }

  private Lookup lookUp(Endpoint endpoint, List<String> names, Query query, boolean columns)
      throws AdmissionDenied, InterruptedException {
    long began = clock.nanoTime();
    try {
      long since = TableCache.later(query.since(), checkedAt);
      TableCache.Lookup found =
          TableCache.of(sql, endpoint).lookUp(names, since, columns, query.suspects());
      began = found.began();
      unanswered = 0;
      if (isAnyUnread(query.suspects(), found)) {
        boolean replaced = compare(endpoint, names, found, false) == LookupResult.REPLACED;
        return new Lookup(replaced ? LookupResult.REPLACED : LookupResult.UNKNOWN, began);
      }
      if (query.columns()) {
        oldColumns.addAll(names);
        columnsSince = since;
        lookupAt = began;
      }
      lookupNanos = query.columns() || columns ? found.nanos() : lookupNanos;
      return new Lookup(compare(endpoint, names, found, columns), began);
    } catch (SqlFailure e) {
      oldColumns.clear(); // or a frame for each table would wait for its own timeout
      // There is no sign of a dropped table, so keep sending while the server is too busy for SQL.
      LOG.debug("Cannot recheck the tables on {}: {}", endpoint, e.describe());
      unanswered = e.isUnanswered() ? unanswered + 1 : 0;
      if (unanswered == UNANSWERED_TO_WARN
          && sql.context().warnOnce().isFirst(SqlTableWatch.class, endpoint)) {
        LOG.warn(
            "Rows may wait, because table lookups fail: {}.",
            ConnectionLimit.explain(e.describe()));
      }
      lookupAt = began;
      lookupNanos = clock.nanoTime() - began;
      return new Lookup(LookupResult.UNKNOWN, began);
    }
  }

  /** A table that is listed but cannot be read may be in the middle of being dropped. */
  private static boolean isAnyUnread(Collection<String> suspects, TableCache.Lookup found) {
    return suspects.stream()
        .anyMatch(name -> found.existing().containsKey(name) && !found.columns().containsKey(name));
  }

  private LookupResult compare(
      Endpoint endpoint, List<String> names, TableCache.Lookup found, boolean columns)
      throws AdmissionDenied, InterruptedException {
    LookupResult result = LookupResult.SAME;
    for (String name : names) {
      TableDescription before = on(endpoint).get(name);
      TableEntry now = found.existing().get(name);
      if (before == null) {
        if (now != null) {
          recheck.run(endpoint, name); // created since the last check: track it from now on
        }
      } else if (now == null || !before.identity().equals(now.identity())) {
        recheck.run(endpoint, name);
        result = LookupResult.REPLACED;
      } else {
        if (now.suspended() != null) {
          suspended.observe(endpoint, now.name(), now.suspended(), found.began(), clock.nanoTime());
        }
        if (columns
            && follow(endpoint, name, before, found.columns().get(name))
            && result == LookupResult.SAME) {
          result = LookupResult.ALTERED;
        }
      }
    }
    return result;
  }

  /** Takes over a table's new columns, and returns whether one was removed or changed. */
  private boolean follow(
      Endpoint endpoint, String table, TableDescription before, TableColumns now) {
    if (now == null
        || (before.columns().equals(now.types()) && before.dedupKeys().equals(now.keys()))) {
      return false;
    }
    TableDescription current = before.with(now);
    on(endpoint).put(table, current);
    known.put(table, current);
    return !current.keepsColumnsOf(before);
  }
}
