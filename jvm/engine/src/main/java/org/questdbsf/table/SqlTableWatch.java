package org.questdbsf.table;

import java.util.Collection;
import java.util.Set;
import java.util.function.IntSupplier;
import org.questdbsf.error.ShownLog;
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

/** Compares the tables of a {@link TableCheck} with what the {@link TableCache} finds. */
final class SqlTableWatch implements TableWatch {
  private static final Logger LOG = ShownLog.of(TableCheck.class);

  /** Fewer may only mean that the server has just stopped. */
  private static final int UNANSWERED_TO_WARN = 3;

  /** Checks a table that is new or was replaced. */
  interface Recheck {
    void run(Endpoint endpoint, TableSpec spec) throws AdmissionDenied, InterruptedException;
  }

  private final SqlOverHttp sql;
  private final Clock clock;
  private final TableChangeDetector changes;
  private final KnownTables known;
  private final SuspendedTables suspended;
  private final Iterable<TableSpec> required;
  private final IntSupplier requiredCount;
  private final Recheck recheck;
  private int unanswered; // lookups in a row, on the current connection

  SqlTableWatch(
      SqlOverHttp sql,
      TableChangeDetector changes,
      KnownTables known,
      SuspendedTables suspended,
      Iterable<TableSpec> required,
      IntSupplier requiredCount,
      Recheck recheck) {
    this.sql = sql;
    this.clock = sql.context().clock();
    this.changes = changes;
    this.known = known;
    this.suspended = suspended;
    this.required = required;
    this.requiredCount = requiredCount;
    this.recheck = recheck;
  }

  /** Records that all tables, as they were at this time, were checked for a new connection. */
  void begin(long at) {
    unanswered = 0;
    changes.recordLookup(at, 0);
  }

  @Override
  public void unproven(Endpoint endpoint, String table) {
    changes.recordAuditFailure(endpoint, table);
  }

  @Override
  public String identity(Endpoint endpoint, String table) {
    TableDescription facts = changes.snapshot(endpoint, table);
    return facts == null ? null : facts.identity();
  }

  @Override
  public boolean identifiesTables(Endpoint endpoint) {
    // Asked for each OK. Only required tables are checked, and none stops being required.
    return changes.identifiedCount(endpoint) == requiredCount.getAsInt();
  }

  @Override
  public boolean isDue(boolean quiet, long time) {
    return changes.isDue(quiet, time);
  }

  @Override
  public long maxLookupAge(boolean quiet) {
    return changes.maxLookupAge(quiet);
  }

  @Override
  public void lookAhead(Endpoint endpoint, long since) throws InterruptedException {
    try {
      if (unanswered == 0) { // else the frame might wait for two timeouts
        fetch(endpoint, new Query(since, true, Set.of()));
      }
    } catch (SqlFailure e) {
      LOG.debug("Cannot look ahead on {}: {}", endpoint, e.describe()); // the frame asks again
    }
  }

  private TableCache.Lookup fetch(Endpoint endpoint, Query query)
      throws SqlFailure, InterruptedException {
    long since = changes.notBefore(query.since());
    return TableCache.of(sql, endpoint)
        .lookUp(changes.tables(endpoint), since, query.columns(), query.suspects());
  }

  @Override
  public Lookup lookUp(Endpoint endpoint, Query query)
      throws AdmissionDenied, InterruptedException {
    long began = clock.nanoTime();
    try {
      TableCache.Lookup found = fetch(endpoint, query);
      began = found.began();
      unanswered = 0;
      if (isAnyUnread(query.suspects(), found)) {
        boolean replaced = compare(endpoint, found, false) == LookupResult.REPLACED;
        return new Lookup(replaced ? LookupResult.REPLACED : LookupResult.UNKNOWN, began);
      }
      if (query.columns()) {
        changes.recordLookup(began, found.nanos());
      }
      return new Lookup(compare(endpoint, found, query.columns()), began);
    } catch (SqlFailure e) {
      // There is no sign of a dropped table, so keep sending while the server is too busy for SQL.
      LOG.debug("Cannot recheck the tables on {}: {}", endpoint, e.describe());
      unanswered = e.isUnanswered() ? unanswered + 1 : 0;
      if (unanswered == UNANSWERED_TO_WARN
          && sql.context().warnOnce().isFirst(SqlTableWatch.class, endpoint)) {
        LOG.warn(
            "Rows may wait, because table lookups fail: {}.",
            ConnectionLimit.explain(e.describe()));
      }
      changes.recordLookup(began, clock.nanoTime() - began);
      return new Lookup(LookupResult.UNKNOWN, began);
    }
  }

  /** A table that is listed but cannot be read may be in the middle of being dropped. */
  private static boolean isAnyUnread(Collection<String> suspects, TableCache.Lookup found) {
    return suspects.stream()
        .anyMatch(name -> found.existing().containsKey(name) && !found.columns().containsKey(name));
  }

  private LookupResult compare(Endpoint endpoint, TableCache.Lookup found, boolean columns)
      throws AdmissionDenied, InterruptedException {
    LookupResult result = LookupResult.SAME;
    for (TableSpec spec : required) {
      String name = spec.table();
      TableDescription before = changes.snapshot(endpoint, name);
      TableEntry now = found.existing().get(Names.fold(name));
      if (before == null) { // was absent, is not checked yet, or cannot be checked
        if (now != null && changes.isAbsent(endpoint, name)) {
          recheck.run(endpoint, spec); // created since the last check: track it from now on
        }
      } else if (now == null || !before.identity().equals(now.identity())) {
        recheck.run(endpoint, spec);
        result = LookupResult.REPLACED;
      } else {
        if (now.suspended() != null) {
          suspended.observe(endpoint, now.name(), now.suspended(), found.began(), clock.nanoTime());
        }
        if (columns
            && follow(endpoint, name, before, found.columns().get(Names.fold(name)))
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
    changes.altered(endpoint, table, current);
    known.put(table, current);
    return !current.keepsColumnsOf(before);
  }
}
