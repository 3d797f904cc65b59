package org.questdbsf.table;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.metadata.TableColumns;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.table.TableWatch.Query;

/**
 * Shares table lookups on one server among all send loops of a context. Lookups run one at a time
 * on a persistent connection, at most fifty a second, after a short burst. A lookup serves all
 * callers that asked before it began. Later callers wait for the next one, unless an older result
 * is recent enough. Thread-safe.
 *
 * <p>There is no background thread: the first waiter runs the lookup for all. If it is interrupted,
 * another takes its place.
 */
final class SharedTableLookup {
  /**
   * The result of a lookup.
   *
   * @param began when the lookup began, in clock nanoseconds
   * @param dialed when its connection attempt began
   * @param nanos its duration
   * @param names the requested table names, in lower case
   * @param existing the existing tables by lower-case name; null if the lookup failed
   * @param columns the columns of some of them; see {@link #DESCRIBED}
   * @param query what it covers
   * @param failure why it failed, or null
   */
  record Result(
      long began,
      long dialed,
      long nanos,
      Set<String> names,
      Map<String, TableLookup.TableSummary> existing,
      Map<String, TableColumns> columns,
      Query query,
      SqlFailure failure) {
    private boolean serves(Request request) {
      return request.isServedBy(query, dialed, names);
    }

    /** Returns the existing tables by lower-case name. */
    Map<String, TableLookup.TableSummary> tables() throws SqlFailure {
      if (failure != null) {
        throw failure;
      }
      return existing;
    }
  }

  private record Request(Set<String> tables, Query query, long dialedSince) {
    boolean isServedBy(Query covered, long dialed, Set<String> names) {
      return covered.since() - query.since() >= 0
          && (covered.columns() || !query.columns())
          && covered.suspects().containsAll(query.suspects())
          && dialed - dialedSince >= 0
          && names.containsAll(tables);
    }
  }

  /** A pending or running lookup. */
  private static final class Batch {
    final Set<String> names = new HashSet<>();
    final Set<String> suspects = new HashSet<>();
    boolean columns;
    long dialedSince;
    long began;
    boolean done;
    Result result; // null if the lookup was aborted

    private Batch(Request first) {
      dialedSince = first.dialedSince;
    }

    private void add(Request request) {
      names.addAll(request.tables);
      suspects.addAll(request.query.suspects());
      columns |= request.query.columns();
      if (request.dialedSince - dialedSince > 0) {
        dialedSince = request.dialedSince;
      }
    }

    private Query query() {
      return new Query(began, columns, suspects);
    }

    private boolean serves(Request request) {
      return request.isServedBy(query(), dialedSince, names);
    }
  }

  /** The minimum average interval between the starts of two lookups. */
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Unused time that later lookups may spend, so that those of a small batch need not wait. */
  private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Limits lookups to a quarter of the time when the server's SQL is slow. */
  private static final int COST_FACTOR = 4;

  /** The maximum pause between lookups, regardless of their cost. */
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A table that is not requested for this long is left out of later lookups. */
  private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Columns take a statement for each table, so beyond this many the tables take turns. */
  private static final int DESCRIBED = 32;

  private static final PerContext<Map<Object, SharedTableLookup>> SERVERS =
      PerContext.of(ConcurrentHashMap::new);

  private final SqlOverHttp.Session sql; // used by the thread that runs the lookup
  private final TableLookup.Summaries summaries; // likewise
  private final Clock clock;
  private int nextDescribed; // used by the thread that runs the lookup

  // Guarded by this.
  private final Map<String, Long> requested = new HashMap<>(); // last request time by table name
  private Result last;
  private Result lastWithColumns;
  private Batch running;
  private Batch next;
  private long nextStartAt;
  private long lastRequestAt;

  private SharedTableLookup(SqlOverHttp.Session sql, Clock clock) {
    this.sql = sql;
    this.summaries = new TableLookup.Summaries(sql);
    this.clock = clock;
    this.lastRequestAt = clock.nanoTime();
    this.nextStartAt = lastRequestAt - BURST_NANOS;
  }

  /**
   * Looks up tables, or reuses the result of another loop's lookup.
   *
   * @param tables names in lower case
   * @param dialedSince the earliest acceptable start of its connection, since the server behind an
   *     address can change
   * @throws SqlFailure when the secret of the connection cannot be resolved
   */
  static Result lookup(
      SqlOverHttp sql, Endpoint endpoint, List<String> tables, Query query, long dialedSince)
      throws SqlFailure, InterruptedException {
    Object connectionKey = sql.connectionKey(endpoint);
    Map<Object, SharedTableLookup> servers = SERVERS.in(sql.context());
    servers.entrySet().removeIf(e -> !e.getKey().equals(connectionKey) && e.getValue().isExpired());
    SharedTableLookup shared =
        servers.computeIfAbsent(
            connectionKey,
            key -> new SharedTableLookup(sql.session(endpoint), sql.context().clock()));
    return shared.submit(new Request(Set.copyOf(tables), query, dialedSince));
  }

  private synchronized boolean isExpired() {
    return running == null && next == null && clock.nanoTime() - lastRequestAt > EXPIRY_NANOS;
  }

  private Result submit(Request request) throws InterruptedException {
    while (true) {
      Batch batch;
      boolean first = false;
      synchronized (this) {
        lastRequestAt = clock.nanoTime();
        request.tables.forEach(table -> requested.put(table, lastRequestAt));
        Result recent = request.query.columns() ? lastWithColumns : last;
        if (recent != null && recent.serves(request)) {
          return recent;
        }
        if (running != null && running.serves(request)) {
          batch = running;
        } else {
          first = next == null;
          next = first ? new Batch(request) : next;
          next.add(request);
          batch = next;
        }
      }
      Result result = first ? run(batch) : await(batch);
      if (result != null) {
        return result;
      }
    }
  }

  private synchronized Result await(Batch batch) throws InterruptedException {
    while (!batch.done) {
      wait();
    }
    return batch.result;
  }

  private Result run(Batch batch) throws InterruptedException {
    try {
      begin(batch);
      batch.result = query(batch);
      return batch.result;
    } finally {
      end(batch);
    }
  }

  /** Waits until the lookup may start. No tables can be added to it afterwards. */
  private synchronized void begin(Batch batch) throws InterruptedException {
    for (long left = 1; left > 0; ) {
      left = running == null ? nextStartAt - clock.nanoTime() : Long.MAX_VALUE;
      if (left > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    }
    next = null;
    running = batch;
    batch.began = clock.nanoTime();
    requested.values().removeIf(when -> batch.began - when > EXPIRY_NANOS);
    batch.names.addAll(requested.keySet());
  }

  private Result query(Batch batch) throws InterruptedException {
    Map<String, TableLookup.TableSummary> existing = null;
    Map<String, TableColumns> columns = Map.of();
    SqlFailure failure = null;
    try {
      var listed = summaries.read(batch.names, batch.dialedSince);
      columns = describe(listed, batch);
      existing = Map.copyOf(listed);
    } catch (SqlFailure e) {
      failure = e;
    }
    long nanos = clock.nanoTime() - batch.began;
    return new Result(
        batch.began,
        sql.dialed(),
        nanos,
        Set.copyOf(batch.names),
        existing,
        columns,
        batch.query(),
        failure);
  }

  /** Removes tables that turn out to be gone: servers list a dropped table for a moment. */
  private Map<String, TableColumns> describe(
      Map<String, TableLookup.TableSummary> existing, Batch batch)
      throws SqlFailure, InterruptedException {
    Set<String> chosen = new TreeSet<>(batch.suspects);
    chosen.retainAll(existing.keySet());
    if (batch.columns) {
      List<String> names = existing.keySet().stream().sorted().toList();
      for (int i = 0; i < Math.min(DESCRIBED, names.size()); i++) {
        nextDescribed = (nextDescribed + 1) % names.size();
        chosen.add(names.get(nextDescribed));
      }
    }
    Map<String, TableColumns> columns = new HashMap<>();
    for (String name : chosen) {
      try {
        SqlResult found =
            sql.query(TableColumns.query(existing.get(name).table()), batch.dialedSince);
        columns.put(name, TableColumns.of(found));
      } catch (SqlFailure e) {
        if (e.isTableMissing()) {
          existing.remove(name);
        } else if (!e.isStatementError()) { // else it was just dropped
          throw e;
        }
      }
    }
    return columns;
  }

  private synchronized void end(Batch batch) {
    if (next == batch) {
      next = null;
    }
    if (running == batch) {
      running = null;
      long nanos = clock.nanoTime() - batch.began;
      long interval = Math.min(COST_FACTOR * nanos, nanos + MAX_PAUSE_NANOS);
      long unused = Math.min(BURST_NANOS, batch.began - nextStartAt);
      nextStartAt = batch.began - unused + Math.max(MIN_INTERVAL_NANOS, interval);
    }
    if (batch.result != null && batch.result.failure == null) {
      last = batch.result;
      lastWithColumns = batch.columns ? last : lastWithColumns;
    }
    batch.done = true;
    notifyAll();
  }
}
