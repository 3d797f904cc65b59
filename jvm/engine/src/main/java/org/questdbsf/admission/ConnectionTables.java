package org.questdbsf.admission;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.questdbsf.admission.NewColumns.Addition;
import org.questdbsf.admission.TableInspection.Assessment;
import org.questdbsf.admission.TableInspection.Findings;
import org.questdbsf.admission.TableInspection.Subject;
import org.questdbsf.admission.TableWatch.LookupResult;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.admission.TableWatch.Query;
import org.questdbsf.admission.WatchedTable.Basis;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableCache.Lookup;
import org.questdbsf.metadata.TableCache.Purpose;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;

/**
 * Decides when one connection looks its tables up, and what each answer means for its frames. It
 * runs no SQL and reads no clock: a {@link TableInspection} makes the lookups. Only tables with
 * waiting frames are looked up, so what happens to any other is never noticed.
 *
 * <p>Clients are not notified of a drop: the server recreates the table from later frames, without
 * keys, and an older one loses a frame first. Two signals reveal this: an acknowledgement that does
 * not account for its frames ({@code OkAudit}), and the identity that the {@link TableCache} finds.
 *
 * <p>Two things stand in for a lookup before a frame. One is a fresh answer that the driver has
 * passed on. The other is an OK from 10.2 whose number follows the last: a change of the table
 * would have taken a number in between. Neither decides an OK. Loop's thread only.
 */
final class ConnectionTables implements TableWatch {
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
  private final TableInspection inspection;
  private final AddedColumns addedColumns;
  private final Endpoint endpoint;
  private final Schedule schedule;
  private final VisibilityWatch visibility;
  private final Map<String, WatchedTable> watched = new LinkedHashMap<>();
  private Optional<ServerRelease> release = Optional.empty();
  private int unchecked; // how many tables
  private int evictions;
  private TableCheck.Told told;
  private long quietAt; // when a frame last found nothing in flight
  private boolean busy;
  private boolean awaitsRecord;
  private long serverNanos; // what a lookup is taken to cost the server
  private long lastServerNanos;
  private boolean asking; // an answer is outstanding, and would overwrite what a digest says

  ConnectionTables(
      TableCheck check,
      TableInspection inspection,
      AddedColumns addedColumns,
      Endpoint endpoint,
      Schedule schedule,
      long now) {
    this.check = check;
    this.known = check.known();
    this.inspection = inspection;
    this.addedColumns = addedColumns;
    this.endpoint = endpoint;
    this.schedule = schedule;
    this.evictions = known.evictions();
    this.quietAt = now;
    this.visibility = new VisibilityWatch(check, inspection, endpoint, now);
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
      unchecked -= found != null && found.isUnchecked() ? 1 : 0;
      found = new WatchedTable(table, quietAt);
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
    return release;
  }

  @Override
  public boolean checksAll() {
    return unchecked == 0 && release.isPresent();
  }

  @Override
  public boolean awaitsRecord() {
    awaitsRecord = awaitsRecord && watched.values().stream().anyMatch(this::lacksRecord);
    return awaitsRecord;
  }

  private boolean lacksRecord(WatchedTable one) {
    return one.written && one.table.unrecorded && one.table.on(endpoint) == null;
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
  public boolean mayAdd(String table, Map<String, ColumnType> columns, boolean isHead) {
    WatchedTable one = watch(table);
    if (one == null || one.newColumns.tryPut(columns)) {
      return true;
    } else if (isHead && one.isUnchecked()) {
      one.newColumns.clear();
    } else if (isHead) {
      one.newColumns.await();
    }
    return false;
  }

  @Override
  public void adds(String table, Map<String, ColumnType> columns, long fsn) {
    WatchedTable one = watch(table);
    if (one != null && !one.isUnchecked()) {
      one.newColumns.addedBy(fsn, columns);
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

  /**
   * The table that the server creates for a frame may be dropped and created again before any
   * lookup has seen it. Later lookups then find nothing changed, while the connection's writer
   * discards a frame. So frames go one at a time, until an OK has named one that was sent after a
   * lookup found the table. That shows that the writer belongs to this table.
   */
  @Override
  public boolean needsSingleOks(String table) {
    WatchedTable one = table == null ? null : watch(table);
    return one != null && one.writerUnknown && checksAll() && !release.get().refusesDiscardedRows();
  }

  @Override
  public void sending(String table) {
    for (WatchedTable one : of(table)) {
      one.writerUnknown |= !one.written && one.table.on(endpoint) == null;
      one.written = true;
      one.firstWritten = one.firstWritten == null ? one.table.on(endpoint) : one.firstWritten;
      one.table.askedByTask = null;
      awaitsRecord |= lacksRecord(one);
    }
  }

  @Override
  public void committed(String table, long transaction, long rows, long fsn, long now) {
    WatchedTable one = watched.get(Names.fold(table));
    if (one == null || one.isUnchecked() || release.isEmpty()) {
      return;
    }
    if (release.get().refusesDiscardedRows() && transaction == one.transaction + 1) {
      one.transaction = transaction;
      one.knownAt = now;
    }
    one.writerUnknown &= one.firstWritten == null;
    for (Addition added; (added = one.newColumns.acknowledge(fsn, transaction, now)) != null; ) {
      addedColumns.put(one.table.name, one.firstWritten, added, transaction, now);
    }
    visibility.acknowledged(one.table, transaction, rows, now);
    if (one.firstWritten != null) {
      check.acknowledged(endpoint, one.table.name, one.firstWritten, transaction, now);
    }
  }

  @Override
  public OptionalLong dueSince(String table, boolean quiet, long now) {
    busy = !quiet;
    quietAt = quiet ? now : quietAt;
    if (!asking) {
      takeDigests();
    }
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
    if (one.obstacle != null || one.denied != null || one.outdated || one.newColumns.areAwaited()) {
      return OptionalLong.of(now);
    }
    boolean vouched = told != null && one.vouchedBy == told && now - told.at() < schedule.busyNanos;
    long run = check.run();
    if (vouched && !asking && one.isNew(run) && !one.isNew(one.run)) {
      check.renew(endpoint, one.table, run);
      one.run = run;
    }
    if (one.isNew(run) || lacksPartitions(one)) {
      return OptionalLong.of(recent(one, now));
    }
    boolean seenByTask = one.table.askedByTask != null && one.lookedUpAt - recent(one, now) >= 0;
    if (one.basis == Basis.NOTHING || vouched || seenByTask) {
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
        .forEach((name, digest) -> {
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
  public boolean isStale(String table, long now) {
    for (WatchedTable one : of(table)) {
      if (one.obstacle == null && now - one.knownAt >= Schedule.USUAL.busyNanos) {
        return true;
      }
    }
    return false;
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
  public Request request(Query query, long now) {
    return request(
        watchAll(table -> known.isWaiting(table) || query.columns() && table.requested),
        query,
        query.columns() ? Purpose.FRAME : Purpose.OK,
        false);
  }

  /**
   * Prepares the lookup before any frame; {@link #denials} has its result.
   *
   * @param purpose {@code CONNECTION} for only the tables that wait
   */
  Request requestAdmission(Purpose purpose, boolean backfilled, long now) {
    boolean all = purpose != Purpose.CONNECTION;
    List<WatchedTable> tables = watchAll(table -> all || known.isWaiting(table) || table.requested);
    long since =
        all
            ? known.validFrom()
            : tables.stream().map(one -> recent(one, now)).reduce(TableCache::later).orElse(now);
    return request(tables, new Query(since, true, Set.of()), purpose, backfilled);
  }

  /** The denial of each table, in which null stands for one that has passed. */
  List<AdmissionDenied> denials() {
    return watched.values().stream().map(one -> one.denied).toList();
  }

  /** A table in a lookup, with the state that the answer will be compared with. */
  private record Asked(WatchedTable one, Subject subject, boolean awaitsNewColumns) {}

  private Request request(
      List<WatchedTable> all, Query query, Purpose purpose, boolean allBackfilled) {
    long run = check.run();
    List<Asked> asked = new ArrayList<>();
    Set<String> backfilled = new HashSet<>();
    Set<String> suspects = new HashSet<>(query.suspects());
    for (WatchedTable one : all) {
      TableSpec spec = one.table.spec;
      boolean isNew = one.isNew(run) || !spec.equals(one.spec);
      if (query.columns()
          ? one.basis == Basis.NOTHING && !isNew
          : !one.written || one.basis == Basis.NOTHING) {
        continue;
      }
      boolean hasPassed = one.spec != null && !one.isUnchecked();
      var subject = new Subject(one.table, spec, one.table.checked.get(endpoint), isNew, hasPassed);
      asked.add(new Asked(one, subject, one.newColumns.areAwaited()));
      if (query.columns() && !spec.updateKeys().isEmpty()) {
        suspects.add(one.table.name); // a listing that others have made does not show its keys
      }
      if (query.columns() && (allBackfilled || known.isBackfilled(one.table))) {
        backfilled.add(one.table.name);
      }
    }
    var need =
        new TableCache.Need(
            purpose,
            query.since(),
            known.validFrom(),
            suspects,
            backfilled,
            true,
            busy,
            addedColumns.tables());
    List<Subject> subjects = asked.stream().map(Asked::subject).toList();
    asking = true;
    return () -> {
      Findings findings = inspection.inspect(subjects, need, query.columns(), run);
      return now -> apply(asked, findings, query, run, now);
    };
  }

  private Lookup apply(List<Asked> tables, Findings findings, Query query, long run, long now) {
    boolean columns = query.columns();
    asking = false;
    TableCache.Lookup found = findings.tables();
    if (findings.release() != null) {
      // A WebSocket stays with its server, even if SQL later reaches an upgraded one.
      release = release.or(() -> Optional.of(findings.release()));
      if (columns) {
        boolean anyNew = tables.stream().anyMatch(asked -> asked.subject.isNew());
        noteCost(anyNew ? 0 : found.serverNanos());
      }
    }
    Set<String> replaced = new HashSet<>();
    boolean altered = false;
    boolean passed = true;
    Obstacle failure = null;
    for (Asked asked : tables) {
      WatchedTable one = asked.one;
      TableState seen = found.tables().get(one.table.name);
      TableDescription before = one.table.on(endpoint);
      boolean isGone = one.table.isReplacedBy(endpoint, seen);
      visibility.observe(one.table, found, now);
      Assessment assessment = findings.assessments().get(one.table.name);
      if (assessment != null && take(one, assessment) && columns) {
        altered |=
            assessment.byLookup()
                && seen.table() != null
                && one.newColumns.differFrom(
                    seen.table(), found.logs().get(one.table.name), query.since());
        approve(asked, findings, assessment.byLookup(), run);
      }
      if (!one.written) {
        continue;
      }
      if (isGone || assessment != null && assessment.repaired()) {
        replaced.add(one.table.name);
        passed &= one.denied == null;
      } else if (seen.failure() != null && !one.isUnchecked()) {
        failure = failure(asked.subject.spec(), seen.failure());
      }
      TableDescription after = one.table.on(endpoint);
      altered |= before != null && after != null && !after.keepsColumnsInOrderOf(before);
      if (assessment
          == null) { // a lookup for OKs, which reads the columns of suspects and in a new run
        boolean fresh = query.suspects().contains(one.table.name) || one.run != run;
        altered |= asked.subject.last().hasLostColumnsIn(seen);
        altered |=
            fresh && one.newColumns.areMissingFrom(seen.table(), found.logs().get(one.table.name));
      }
    }
    if (columns && !tables.isEmpty() && found.logs().size() == tables.size()) {
      altered |= hasWrittenToForgotten();
    }
    LookupResult result =
        !replaced.isEmpty()
            ? LookupResult.REPLACED
            : altered
                ? LookupResult.ALTERED
                : failure != null ? LookupResult.UNKNOWN : LookupResult.SAME;
    return new Lookup(result, found.began(), failure, replaced, passed);
  }

  /**
   * Lookups become rarer if they are costly for the server, and frames then rely on older answers.
   * One slow lookup may be an accident, so it takes two in a row.
   */
  private void noteCost(long nanos) {
    serverNanos = Math.min(nanos, lastServerNanos);
    lastServerNanos = nanos;
  }

  private boolean hasWrittenToForgotten() {
    if (evictions == known.evictions()) {
      return false;
    }
    evictions = known.evictions();
    watched.values().removeIf(one -> one.table.evicted && !one.written && !one.isUnchecked());
    return watched.values().stream().anyMatch(one -> one.table.evicted);
  }

  /** Takes the result of validating a table, and returns whether the table has passed. */
  private boolean take(WatchedTable one, Assessment assessment) {
    one.denied = assessment.denied();
    if (one.denied != null) {
      one.obstacle = Obstacle.of(Obstacle.Kind.FAILURE, one.denied);
      return false;
    }
    one.table.checked.compute(endpoint, (key, last) -> assessment.checked());
    unchecked += Boolean.compare(assessment.basis() != Basis.DESCRIPTION, one.isUnchecked());
    one.basis = assessment.basis();
    return true;
  }

  /**
   * Lets a table's frames rely on a lookup, unless the table's log holds a change of columns. The
   * server would convert their rows by columns that SQL does not show yet. The columns that this
   * process has added are known without SQL; see {@link AddedColumns}.
   *
   * @param described whether the lookup has described the table
   */
  private void approve(Asked asked, Findings findings, boolean described, long run) {
    TableCache.Lookup found = findings.tables();
    WatchedTable one = asked.one;
    TableDescription seen = found.tables().get(one.table.name).table();
    TableCache.Log log = described ? found.logs().get(one.table.name) : null;
    one.obstacle = null;
    if (log != null && seen != null && !log.settled()) {
      Map<String, ColumnType> own = findings.ownColumns().get(one.table.name);
      boolean areOwn = !own.isEmpty() && one.newColumns.tryPut(own);
      one.obstacle = areOwn && !one.newColumns.areAwaited() ? null : unapplied(seen, log);
    }
    if (asked.awaitsNewColumns && one.obstacle == null) {
      one.newColumns.clear();
    }
    one.spec = asked.subject.spec();
    one.run = run;
    one.outdated = false;
    one.lookedUpAt = found.began();
    one.knownAt = one.answeredAt = found.began() + found.nanos();
    one.transaction = log == null ? -1 : log.logged();
    one.table.requested = false;
  }

  private Obstacle unapplied(TableDescription table, TableCache.Log log) {
    String advice =
        table.suspended()
            ? "It is suspended; run ALTER TABLE %s RESUME WAL"
                .formatted(Sql.identifier(table.name()))
            : "Watch wal_tables()";
    return new Obstacle(
        Obstacle.Kind.LOG,
        "table '%s' on %s %s a change of columns in its log, of which the server has applied %s of %s transactions. %s"
            .formatted(
                StandIns.shown(table.name()),
                endpoint,
                log.changing() ? "has" : "may have",
                log.applied(),
                log.logged(),
                advice));
  }

  private Obstacle failure(TableSpec spec, SqlFailure e) {
    return Obstacle.of(
        e.isNoSql() ? Obstacle.Kind.LOGIN : Obstacle.Kind.FAILURE,
        TableCheck.retry(endpoint, spec, e));
  }

  @Override
  public long untilVisibleRows(long now) {
    return visibility.untilDue(now);
  }

  @Override
  public Request requestVisibleRows(long now) {
    return visibility.request(now);
  }
}
