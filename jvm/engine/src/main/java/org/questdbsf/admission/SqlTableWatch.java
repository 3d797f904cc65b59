package org.questdbsf.admission;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.questdbsf.admission.TableWatch.LookupResult;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.admission.TableWatch.Query;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableCache.Lookup;
import org.questdbsf.metadata.TableCache.Purpose;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;

/**
 * Decides when one connection looks its tables up, and has {@link TableCheck} judge each by itself.
 * Only tables with waiting frames are looked up, so what happens to any other is never noticed.
 *
 * <p>Clients are not notified of a drop: the server recreates the table from later frames, without
 * keys, and an older one loses a frame first. Two signals reveal this: an acknowledgement that does
 * not account for its frames ({@code OkAudit}), and the identity that the {@link TableCache} finds.
 *
 * <p>Two things stand in for a lookup before a frame. One is a fresh answer that the driver has
 * passed on. The other is an OK from 10.2 whose number follows the last: a change of the table
 * would have taken a number in between. Neither decides an OK. Loop's thread only.
 */
final class SqlTableWatch implements TableWatch {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /** OKs show neither a suspension nor always a new table, so they serve for so many intervals. */
  private static final int INTERVALS_BY_OKS = 10;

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
  private final KnownTables known;
  private final SqlOverHttp sql;
  private final Endpoint endpoint;
  private final Clock clock;
  private final Schedule schedule;
  private final VisibilityWatch visibility;
  private final Map<String, WatchedTable> watched = new HashMap<>();
  private Optional<ServerRelease> release = Optional.empty();
  private int unchecked; // how many tables
  private int evictions;
  private TableCheck.Told told;
  private long quietAt; // when a frame last found nothing in flight
  private boolean busy;
  private long serverNanos;

  SqlTableWatch(TableCheck check, SqlOverHttp sql, Endpoint endpoint, Schedule schedule) {
    this.check = check;
    this.known = check.known();
    this.sql = sql;
    this.endpoint = endpoint;
    this.clock = sql.context().clock();
    this.schedule = schedule;
    this.evictions = known.evictions();
    this.quietAt = clock.nanoTime();
    this.visibility = new VisibilityWatch(check, sql, endpoint);
  }

  /** Null for a table without requirements. */
  private WatchedTable watch(String name) {
    KnownTable table = known.find(name);
    if (table == null || table.spec == null) {
      return null;
    }
    WatchedTable found = watched.get(table.name);
    if (found == null || found.table.evicted) {
      boolean written = found != null && found.written;
      TableDescription first = found == null ? null : found.firstWritten;
      unchecked -= found != null && found.unchecked ? 1 : 0;
      found = new WatchedTable(table, clock.nanoTime());
      found.written = written;
      found.firstWritten = first;
      watched.put(table.name, found);
    }
    return found;
  }

  private List<WatchedTable> watchAll(Predicate<KnownTable> wanted) {
    return known.inUse().stream()
        .filter(wanted)
        .map(table -> watch(table.name))
        .filter(Objects::nonNull)
        .toList();
  }

  /** The tables of a frame. */
  private List<WatchedTable> of(String table) {
    WatchedTable one = table == null ? null : watch(table);
    return table == null ? watchAll(known::isWaiting) : one == null ? List.of() : List.of(one);
  }

  @Override
  public Optional<ServerRelease> release() {
    return unchecked > 0 ? Optional.empty() : release;
  }

  @Override
  public SchemaMatch match(String table) {
    KnownTable found = known.find(table);
    return found == null ? null : found.match(endpoint);
  }

  @Override
  public long oldestMicros(String table) {
    KnownTable found = known.find(table);
    return found == null ? Long.MIN_VALUE : found.oldestMicros;
  }

  @Override
  public RetentionFloor floor(String table) {
    KnownTable found = known.find(table);
    return found == null ? null : found.floor;
  }

  @Override
  public void outdate(String table) {
    for (WatchedTable one : of(table)) {
      one.outdated |= !one.unchecked;
    }
  }

  @Override
  public boolean hasOthersThan(Set<String> tables) {
    return watched.values().stream()
        .anyMatch(
            one -> one.written && known.isWaiting(one.table) && !tables.contains(one.table.name));
  }

  @Override
  public void unproven(String table) {
    KnownTable found = table == null ? null : known.find(table);
    if (found != null) {
      found.unprovenOn.add(endpoint);
    }
  }

  @Override
  public void sending(String table) {
    for (WatchedTable one : of(table)) {
      one.written = true;
      one.firstWritten = one.firstWritten == null ? one.table.on(endpoint) : one.firstWritten;
      one.table.askedByTask = null;
    }
  }

  @Override
  public void committed(String table, long transaction, long rows, long now) {
    WatchedTable one = watched.get(Names.fold(table));
    if (one == null || one.unchecked || release.isEmpty()) {
      return;
    }
    if (release.get().refusesDiscardedRows() && transaction == one.transaction + 1) {
      one.transaction = transaction;
      one.knownAt = now;
    }
    visibility.acknowledged(one.table, transaction, rows, now);
    if (check.receipts() != null && one.firstWritten != null) {
      check.receipts().add(endpoint, one.firstWritten, transaction, now);
    }
  }

  @Override
  public OptionalLong dueSince(String table, boolean quiet, long now) {
    busy = !quiet;
    quietAt = quiet ? now : quietAt;
    takeDigests();
    for (WatchedTable one : of(table)) {
      OptionalLong since = dueSince(one, now);
      if (since.isPresent()) {
        return since;
      }
    }
    return OptionalLong.empty();
  }

  @SuppressWarnings("ReferenceEquality") // asked for each frame, so it must be cheap
  private OptionalLong dueSince(WatchedTable one, long now) {
    if (one.obstacle != null || one.denied != null || one.outdated) {
      return OptionalLong.of(now);
    }
    boolean vouched = told != null && one.vouchedBy == told && now - told.at() < schedule.busyNanos;
    long run = check.run();
    if (vouched && one.isNew(run) && !one.isNew(one.run)) {
      check.renew(endpoint, one.table, run);
      one.run = run;
    }
    if (one.isNew(run) || lacksPartitions(one)) {
      return OptionalLong.of(recent(one, now));
    }
    boolean seenByTask = one.table.askedByTask != null && one.lookedUpAt - recent(one, now) >= 0;
    if (one.withoutSql || vouched || seenByTask) {
      return OptionalLong.empty();
    }
    // The first frame after a pause sets the standard for all tables of its flush.
    boolean paused = quietAt - one.knownAt >= schedule.quietNanos;
    boolean due =
        paused
            || now - one.knownAt >= schedule.busyNanos
            || (now - one.lookedUpAt) / INTERVALS_BY_OKS >= schedule.busyNanos;
    if (!due || now - one.answeredAt < schedule.costFactor * serverNanos) {
      return OptionalLong.empty();
    }
    long since = now - schedule.busyNanos;
    since = paused ? TableCache.later(since, quietAt - schedule.quietNanos) : since;
    return OptionalLong.of(TableCache.later(since, one.lookedUpAt + 1));
  }

  /** How new a first lookup must be. Like the driver's answer, a task's own serves while fresh. */
  private long recent(WatchedTable one, long now) {
    Long asked = one.table.askedByTask;
    return asked != null && now - asked < schedule.busyNanos
        ? asked
        : now - KnownTables.RECENT_NANOS;
  }

  private boolean lacksPartitions(WatchedTable one) {
    KnownTable.Checked last = one.table.checked.get(endpoint);
    return last != null && one.table.oldestMicros < last.state().readOnly().unknownBefore();
  }

  /** Compares the tables with an answer that this connection has not seen yet. */
  @SuppressWarnings("ReferenceEquality")
  private void takeDigests() {
    TableCheck.Told newest = check.told();
    boolean isNews = newest != told;
    told = newest;
    if (!isNews || newest == null || !newest.digests().host().equals(endpoint)) {
      return;
    }
    newest
        .digests()
        .tables()
        .forEach(
            (name, digest) -> {
              WatchedTable one = watched.get(name);
              KnownTable.Checked last = one == null ? null : one.table.checked.get(endpoint);
              if (last != null && one.spec != null) {
                take(digest, one, last.seen());
              }
            });
  }

  private void take(TableDigests.Digest digest, WatchedTable one, TableState seen) {
    one.outdated = digest.value() != seen.digest();
    if (one.outdated) {
      return;
    }
    one.table.invisible.seen(digest.applied(), digest.logged(), told.at());
    one.table.floor.observe(digest.newestMicros());
    if (seen.readOnly().unknownBefore() > 0 || seen.readOnly().equals(digest.readOnly())) {
      one.vouchedBy = told;
      one.lookedUpAt = TableCache.later(one.lookedUpAt, told.at() - schedule.busyNanos);
      one.knownAt = TableCache.later(one.knownAt, told.at());
      one.transaction = Math.max(one.transaction, digest.logged());
    }
  }

  @Override
  public Obstacle obstacle(String table) throws AdmissionDenied {
    for (WatchedTable one : of(table)) {
      if (one.denied != null && one.denied.terminal()) {
        throw one.denied;
      } else if (one.obstacle != null) {
        return one.obstacle;
      } else if (lacksPartitions(one)) { // old rows have come since the lookup began
        return new Obstacle(Obstacle.Kind.LOG, "the partitions of a table are not listed yet");
      }
    }
    return null;
  }

  @Override
  public Lookup lookUp(Query query) throws InterruptedException {
    return lookUp(
        watchAll(table -> known.isWaiting(table) || query.columns() && table.requested),
        query,
        query.columns() ? Purpose.FRAME : Purpose.OK,
        false);
  }

  /**
   * Checks tables before any frame.
   *
   * @param purpose {@code CONNECTION} for only those that wait
   * @return their denials, in which null stands for a table that has passed
   */
  List<AdmissionDenied> admit(Purpose purpose, boolean backfilled) throws InterruptedException {
    boolean all = purpose != Purpose.CONNECTION;
    List<WatchedTable> tables = watchAll(table -> all || known.isWaiting(table) || table.requested);
    long now = clock.nanoTime();
    long since =
        all
            ? known.validFrom()
            : tables.stream().map(one -> recent(one, now)).reduce(TableCache::later).orElse(now);
    lookUp(tables, new Query(since, true, Set.of()), purpose, backfilled);
    return tables.stream().map(one -> one.denied).toList();
  }

  private Lookup lookUp(List<WatchedTable> all, Query query, Purpose purpose, boolean backfilled)
      throws InterruptedException {
    List<WatchedTable> tables =
        all.stream()
            .filter(one -> query.columns() || one.written)
            .filter(one -> !one.withoutSql || query.columns() && one.isNew(check.run()))
            .toList();
    long asked = clock.nanoTime();
    TableCache.Lookup found = fetch(tables, query, purpose, backfilled);
    Set<String> replaced = new HashSet<>();
    boolean altered = false;
    boolean passed = true;
    Obstacle failure = null;
    for (WatchedTable one : tables) {
      TableState seen = found.tables().get(one.table.name);
      TableDescription before = one.table.on(endpoint);
      boolean isGone = one.table.isReplacedBy(endpoint, seen);
      visibility.observe(one.table, found);
      boolean repaired = false;
      if (query.columns() || isGone || before == null || seen.failure() != null) {
        repaired = follow(one, found, query.columns(), asked);
        asked = seen.table() == null && one.table.on(endpoint) != null ? clock.nanoTime() : asked;
      }
      if (!one.written) {
        continue;
      }
      TableDescription now = one.table.on(endpoint);
      if (isGone || repaired) {
        replaced.add(one.table.name);
        passed &= one.denied == null;
      } else if (seen.failure() != null && !one.unchecked) {
        failure = failure(one.table, seen.failure());
      }
      altered |= before != null && now != null && !now.keepsColumnsOf(before);
    }
    if (query.columns()) {
      boolean worked = !tables.isEmpty() && found.logs().size() == tables.size();
      altered |= worked && hasWrittenToForgotten();
    }
    LookupResult result =
        !replaced.isEmpty()
            ? LookupResult.REPLACED
            : altered
                ? LookupResult.ALTERED
                : failure != null ? LookupResult.UNKNOWN : LookupResult.SAME;
    return new Lookup(result, found.began(), failure, replaced, passed);
  }

  private boolean hasWrittenToForgotten() {
    if (evictions == known.evictions()) {
      return false;
    }
    evictions = known.evictions();
    watched.values().removeIf(one -> one.table.evicted && !one.written && !one.unchecked);
    return watched.values().stream().anyMatch(one -> one.table.evicted);
  }

  /** A failure of the whole lookup is one of each table. */
  private TableCache.Lookup fetch(
      List<WatchedTable> tables, Query query, Purpose purpose, boolean allBackfilled)
      throws InterruptedException {
    Set<String> names = new LinkedHashSet<>();
    Set<String> backfilled = new HashSet<>();
    boolean anyNew = false;
    for (WatchedTable one : tables) {
      names.add(one.table.name);
      if (query.columns() && (allBackfilled || known.isBackfilled(one.table))) {
        backfilled.add(one.table.name);
      }
      anyNew |= one.isNew(check.run());
    }
    TableCache cache = TableCache.of(sql, endpoint);
    var need =
        new TableCache.Need(
            purpose, query.since(), known.validFrom(), query.suspects(), backfilled, true, busy);
    try {
      TableCache.Lookup found = cache.lookUp(names, need);
      // A WebSocket stays with its server, even if SQL later reaches an upgraded one.
      release = release.isEmpty() && !names.isEmpty() ? Optional.of(cache.release()) : release;
      serverNanos = !query.columns() ? serverNanos : anyNew ? 0 : found.serverNanos();
      return found;
    } catch (SqlFailure e) {
      Map<String, TableState> failed = new HashMap<>();
      names.forEach(name -> failed.put(name, TableState.of(null, e)));
      return new TableCache.Lookup(failed, Map.of(), clock.nanoTime(), 0, 0);
    }
  }

  /**
   * Has a table judged, and notes what that means for its frames.
   *
   * @param columns whether frames may rely on the lookup
   * @return whether the table's keys were repaired
   */
  private boolean follow(WatchedTable one, TableCache.Lookup found, boolean columns, long asked)
      throws InterruptedException {
    TableSpec spec = one.table.spec;
    long run = check.run();
    boolean isNew = one.isNew(run);
    boolean repaired = false;
    TableCache.Log log = found.logs().get(one.table.name);
    TableState seen = found.tables().get(one.table.name);
    one.denied = null;
    try {
      try {
        repaired = check.follow(endpoint, one.table, spec, seen.orThrow(), isNew, asked);
        setUnchecked(one, false);
      } catch (SqlFailure e) {
        goOnWithout(one, spec, isNew, e);
        log = null;
      }
    } catch (AdmissionDenied denied) {
      one.denied = denied;
      one.obstacle = Obstacle.of(Obstacle.Kind.FAILURE, denied);
      return false;
    }
    if (columns) {
      boolean waits = log != null && seen.table() != null && !log.settled();
      one.obstacle = waits ? unsettled(seen.table(), log) : null;
      one.spec = spec;
      one.run = run;
      one.outdated = false;
      one.lookedUpAt = found.began();
      one.knownAt = one.answeredAt = found.began() + found.nanos();
      one.transaction = log == null ? -1 : log.logged();
      one.table.requested = false;
    }
    return repaired;
  }

  private Obstacle unsettled(TableDescription table, TableCache.Log log) {
    String advice =
        table.suspended()
            ? "It is suspended; run ALTER TABLE %s RESUME WAL"
                .formatted(Sql.identifier(table.name()))
            : "Watch wal_tables()";
    return new Obstacle(
        Obstacle.Kind.LOG,
        "table '%s' on %s %s a change of columns in its log, of which the server has applied %s of %s transactions. %s"
            .formatted(
                table.name(),
                endpoint,
                log.changing() ? "has" : "may have",
                log.applied(),
                log.logged(),
                advice));
  }

  private Obstacle failure(KnownTable table, SqlFailure e) {
    return Obstacle.of(
        e.isNoSql() ? Obstacle.Kind.LOGIN : Obstacle.Kind.FAILURE,
        TableCheck.retry(endpoint, table.spec, e));
  }

  /** Returns if a table's frames may be sent although its lookup has failed. */
  private void goOnWithout(WatchedTable one, TableSpec spec, boolean isNew, SqlFailure e)
      throws AdmissionDenied {
    KnownTable.Checked before = one.table.checked.get(endpoint);
    boolean hasTypes =
        spec.uncastZones().isEmpty() || before != null && before.state().recorded() != null;
    boolean wasChecked = one.spec != null && !one.unchecked && hasTypes;
    if (e.isNoSql() && wasChecked && (!isNew || !spec.mustBeChecked())) {
      // An expired token does not end an open WebSocket.
      one.table.checked.computeIfPresent(
          endpoint,
          (key, last) -> {
            TableState state = last.state().with(last.state().readOnly().asFarAsKnown());
            return new KnownTable.Checked(state, state, last.run());
          });
      warnOnce(
          "Rows for {} are sent by the last description of their tables, because SQL now fails: {}."
              + " A change of a table goes unnoticed. Renew the login; a token in ${file:PATH} is"
              + " read again for each request.",
          e);
      return;
    }
    check.requireSql(endpoint, spec, isNew, e);
    known.put(endpoint, spec, TableState.MISSING);
    one.table.checked.remove(endpoint);
    setUnchecked(one, true);
    one.withoutSql = !e.isExpiredLogin();
    warnOnce(
        "Tables are not checked on {} (types, designated timestamp, dedup keys, TTL) because SQL"
            + " failed: {}.",
        e);
  }

  private void setUnchecked(WatchedTable one, boolean now) {
    unchecked += Boolean.compare(now, one.unchecked);
    one.unchecked = now;
    one.withoutSql &= now;
  }

  private void warnOnce(String format, SqlFailure e) {
    if (sql.context().warnOnce().isFirst(TableCheck.class, format + endpoint)) { // across all lanes
      LOG.warn(format, endpoint, e.describe());
    }
  }

  @Override
  public long untilVisibleRows(long now) {
    return visibility.untilDue(now);
  }

  @Override
  public void lookForVisibleRows() throws InterruptedException {
    visibility.look();
  }
}
