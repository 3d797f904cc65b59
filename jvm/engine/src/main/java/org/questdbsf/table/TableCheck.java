package org.questdbsf.table;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableCache.Purpose;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.table.SqlTableWatch.Schedule;
import org.questdbsf.table.TableSpec.OnMissingTable;
import org.questdbsf.table.TableWatch.LookupResult;
import org.slf4j.Logger;

/**
 * Holds back a table's frames until the table is known, or has been created as requested, on the
 * connected server. Otherwise the server would create it without keys. {@link #match} then tells
 * which columns of a frame must be converted. Each send loop has its own check; any thread may call
 * {@link #require}, {@link #facts}, {@link #retentionFloor} and {@link #suspendedTables}. Results
 * stay valid until the connection or the table changes. {@link SqlTableWatch} notices such changes,
 * and {@link DedupKeyRepair} repairs a table that the server has recreated.
 *
 * <p>Columns that the rows carry and the table lacks are legal: the server adds them. If there is
 * {@linkplain SqlFailure#isNoSql no SQL}, one warning is logged and rows are sent unchecked, unless
 * a requested guarantee depends on the check, or the rows would spoil a table that the server
 * creates. A table that SQL cannot read is an error: rows sent to it are lost.
 */
public final class TableCheck implements AdmissionCheck {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /**
   * The age at which a new WebSocket causes the SQL connection to be replaced. The address may lead
   * to another server by then.
   */
  private static final long SQL_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Required(TableSpec spec, long version) {}

  /** A table as of its last lookup, and the run of its last check. */
  record Checked(TableState state, long run) {}

  private final SqlOverHttp sql;
  private final Clock clock;
  private final SuspendedTables suspended;
  private final LongSupplier runBegan;
  private final Map<String, Required> required = new ConcurrentHashMap<>();
  private final KnownTables known;
  private final Schedule schedule;
  private final AtomicLong version = new AtomicLong();
  private volatile Endpoint admitted;
  private volatile long run;
  private volatile boolean awaited;

  // Loop thread only.
  private final Map<Endpoint, Map<String, Checked>> checked = new HashMap<>();
  private final Set<TableKey> auditFailures = new HashSet<>();
  private final DedupKeyRepair repair;
  private final Map<String, SchemaMatch> matches = new HashMap<>();
  private final Set<String> unchecked = new HashSet<>(); // for lack of SQL
  private Consumer<String> noticeListener = text -> {};
  private LookupResult change = LookupResult.SAME; // what the running lookup has found so far

  /** Checks through SQL on the host and port of the connection. */
  public TableCheck(SqlOverHttp sql) {
    this(sql, new SuspendedTables());
  }

  /** Creates a check that shares its record of suspended tables with other lanes. */
  public TableCheck(SqlOverHttp sql, SuspendedTables suspended) {
    this(sql, suspended, sql.context().clock()::nanoTime);
  }

  /**
   * Creates a check for one of several lanes, which also share what they learn in a run.
   *
   * @param runBegan when the newest run had its first lane, in clock nanoseconds
   */
  public TableCheck(SqlOverHttp sql, SuspendedTables suspended, LongSupplier runBegan) {
    this(sql, suspended, runBegan, Schedule.USUAL);
  }

  TableCheck(SqlOverHttp sql, SuspendedTables suspended, Schedule schedule) {
    this(sql, suspended, sql.context().clock()::nanoTime, schedule);
  }

  private TableCheck(
      SqlOverHttp sql, SuspendedTables suspended, LongSupplier runBegan, Schedule schedule) {
    this.runBegan = runBegan;
    this.suspended = suspended;
    this.sql = sql;
    this.clock = sql.context().clock();
    this.repair = new DedupKeyRepair(sql);
    this.known = new KnownTables(sql);
    this.schedule = schedule;
  }

  /**
   * Begins a later run: its tables are checked afresh before its first frame, and what happened to
   * them since an earlier run is no error.
   *
   * @return false if the run is not later than the current one
   */
  public synchronized boolean begin(long number) {
    if (number <= run) {
      return false;
    }
    run = number;
    known.clear(runBegan.getAsLong());

    long next = version.get() + 1;
    required.replaceAll((name, table) -> new Required(table.spec, next));
    version.set(next);
    return true;
  }

  /** The cache of table descriptions that producers use. */
  public KnownTables known() {
    return known;
  }

  SchemaMatch match(Endpoint endpoint, String table) {
    String key = key(table);
    Required wanted = required.get(key);
    if (wanted == null) {
      return null;
    }
    Checked last = checkedOn(endpoint).get(key);
    TableState facts = last == null ? TableState.MISSING : last.state;
    SchemaMatch match = matches.get(key);
    if (match == null || !match.isOf(wanted.spec, facts)) {
      match = new SchemaMatch(wanted.spec, facts);
      matches.put(key, match);
    }
    return match;
  }

  /**
   * Adds a table, or replaces its requirements; takes effect before the next frame is sent. Must be
   * called before the first frame for it is published.
   */
  public synchronized void require(TableSpec spec) {
    Required before = required.get(key(spec.table()));
    if (before == null || !before.spec.equals(spec)) {
      // Add the table first: a thread that sees the new version must find it.
      long next = version.get() + 1;
      required.put(key(spec.table()), new Required(spec, next));
      version.set(next);
    }
  }

  /**
   * Creates or checks a table on the caller's thread, on the server that was admitted last. Does
   * not {@linkplain #require require} it.
   *
   * @return false if no server answered
   * @throws SfException if the table cannot be created, or takes no such rows
   */
  public boolean checkNow(TableSpec spec) throws InterruptedException {
    Endpoint endpoint = admitted;
    if (endpoint == null) {
      return false;
    }
    TableCheck once = new TableCheck(sql, suspended); // this check's state belongs to the loop
    once.begin(run);
    try {
      once.require(spec);
      once.admit(endpoint);
      TableDescription facts = known.put(endpoint, spec, once.known.get(spec.table())).table();
      TableCompatibility.verifyRows(endpoint, spec, facts);
      return true;
    } catch (AdmissionDenied e) {
      if (e.terminal()) {
        throw e.error();
      }
      LOG.warn("{} The check is repeated before rows are sent.", e.getMessage());
      return false;
    }
  }

  /** The table requirements registered so far. */
  public Collection<TableSpec> required() {
    return required.values().stream().map(Required::spec).toList();
  }

  /** The table's metadata; empty before its first check or if it cannot be checked. */
  public Optional<TableDescription> facts(String table) {
    return Optional.ofNullable(known.get(table)).map(TableState::table);
  }

  /** Returns the table's retention floor, which stays valid across reconnects. */
  public RetentionFloor retentionFloor(String table) {
    return known.floor(table);
  }

  /**
   * Returns the lower-case names of the checked tables that are suspended on the last admitted
   * server, as of its latest lookup. Any thread.
   */
  public Set<String> suspendedTables() {
    Endpoint endpoint = admitted;
    return endpoint == null ? Set.of() : suspended.among(required.keySet(), endpoint);
  }

  /** Increases with each new requirement. */
  long version() {
    return version.get();
  }

  Set<String> requiredAfter(long checkedVersion) {
    return required.keySet().stream()
        .filter(name -> required.get(name).version > checkedVersion)
        .collect(Collectors.toSet());
  }

  /** Says whether the producer waits for a server; see {@link #isAwaited}. */
  public void awaited(boolean waits) {
    awaited = waits;
  }

  @Override
  public boolean isAwaited() {
    return awaited;
  }

  /** Checks the tables as they are now, for a caller that sends no frames. */
  public TableWatch admit(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    known.distrustBefore(clock.nanoTime());
    return admitAsOfRun(endpoint);
  }

  @Override
  public TableWatch admit(Endpoint endpoint, long lostAt, Consumer<String> notices)
      throws AdmissionDenied, InterruptedException {
    noticeListener = notices;
    TableCache.of(sql, endpoint).reconnectIfDialedBy(lostAt);
    known.distrustBefore(lostAt);
    sql.disconnectIfDialedBy(endpoint, clock.nanoTime() - SQL_AGE_NANOS);
    return open(endpoint, clock.nanoTime() - KnownTables.RECENT_NANOS, Purpose.CONNECTION);
  }

  /** As {@link #admit(Endpoint)}, but takes any lookup since the run began. */
  public TableWatch admitAsOfRun(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    return open(endpoint, known.validFrom(), Purpose.WRITE);
  }

  private TableWatch open(Endpoint endpoint, long since, Purpose purpose)
      throws AdmissionDenied, InterruptedException {
    SqlTableWatch watch = new SqlTableWatch(this, sql, endpoint, schedule);
    watch.lookUp(new TableWatch.Query(since, true, Set.of(), null), purpose);
    admitted = endpoint;
    known.ask(endpoint);
    return watch;
  }

  /** The tables that have passed their check on a server, by lower-case name. */
  Map<String, Checked> checkedOn(Endpoint endpoint) {
    return checked.computeIfAbsent(endpoint, key -> new HashMap<>());
  }

  boolean hasUnchecked() {
    return !unchecked.isEmpty();
  }

  /** Whether a lookup that has failed had found a change before. */
  boolean hasUnreportedChange() {
    return change != LookupResult.SAME;
  }

  void unproven(Endpoint endpoint, String table) {
    auditFailures.add(new TableKey(endpoint, table));
  }

  /**
   * Takes the result of a lookup. Checks the tables that have new requirements or were replaced.
   *
   * @param asked a table counts as missing only if it was at this time, or after the last one was
   *     created
   */
  LookupResult compare(Endpoint endpoint, TableCache.Lookup found, Set<String> added, long asked)
      throws AdmissionDenied, InterruptedException {
    change = LookupResult.SAME;
    for (Map.Entry<String, TableState> table : found.tables().entrySet()) {
      TableSpec spec = required.get(table.getKey()).spec;
      boolean isNew = added.contains(table.getKey());
      LookupResult result;
      try {
        TableState state = table.getValue().orThrow();
        if (state.table() == null && spec.onMissing() != OnMissingTable.BY_SERVER) {
          state = stateSince(endpoint, spec, asked);
          asked = state.table() == null ? clock.nanoTime() : asked;
        }
        result = follow(endpoint, spec, state, isNew, found.began());
      } catch (SqlFailure e) {
        result = onLookupFailure(endpoint, spec, e, isNew);
      }
      change = result.compareTo(change) > 0 ? result : change;
    }
    return change;
  }

  private TableState stateSince(Endpoint endpoint, TableSpec spec, long since)
      throws SqlFailure, InterruptedException {
    return TableCache.of(sql, endpoint)
        .state(spec.table(), Purpose.WRITE, since, known.validFrom())
        .orThrow();
  }

  /** Takes a table's new state, and returns how it has changed. */
  private LookupResult follow(
      Endpoint endpoint, TableSpec spec, TableState seen, boolean isNew, long at)
      throws SqlFailure, AdmissionDenied, InterruptedException {
    Checked last = checkedOn(endpoint).get(key(spec.table()));
    if (!isNew && seen.equals(last.state)) {
      return LookupResult.SAME;
    }
    TableDescription before = last == null ? null : last.state.table();
    boolean same =
        before != null && seen.table() != null && before.identity().equals(seen.table().identity());
    long thisRun = isNew || !same ? run : last.run;
    boolean repaired = seen.table() != null && repair.isDue(endpoint, spec, seen.table(), thisRun);
    TableState state = seen;
    if (before != null && !same) {
      retentionFloor(spec.table()).forget();
    }
    if ((isNew || !same)
        && (seen.table() != null || spec.onMissing() != OnMissingTable.BY_SERVER)) {
      state =
          check(
              endpoint,
              spec,
              seen,
              same || before == null || last.run != thisRun ? null : before,
              repaired);
      repair.remember(endpoint, spec, state.table(), thisRun);
    }
    if (!spec.uncastZones().isEmpty()) {
      state = state.with(RecordedTypes.forWrite(sql, endpoint, state));
    }
    checkedOn(endpoint)
        .put(key(spec.table()), new Checked(known.put(endpoint, spec, state), thisRun));
    unchecked.remove(key(spec.table()));
    TableDescription now = state.table();
    if (now != null) {
      suspended.observe(endpoint, now.name(), now.suspended(), at, clock.nanoTime());
    }
    if (repaired || before != null && !same) {
      return LookupResult.REPLACED;
    }
    return before == null || now.keepsColumnsOf(before) ? LookupResult.SAME : LookupResult.ALTERED;
  }

  /**
   * Creates or repairs a table as requested, and verifies it.
   *
   * @param replaced the table that had its name earlier in this run, or null
   */
  private TableState check(
      Endpoint endpoint,
      TableSpec spec,
      TableState seen,
      TableDescription replaced,
      boolean repairs)
      throws AdmissionDenied, InterruptedException {
    boolean created = seen.table() == null;
    TableDescription table = created ? TableDdl.create(sql, endpoint, spec) : seen.table();
    if (replaced != null && spec.onMissing() == OnMissingTable.FAIL) {
      refuseAutoCreated(endpoint, spec, replaced, table);
    }
    if (repairs || created && repair.isDue(endpoint, spec, table, run)) {
      table = repair.enable(endpoint, spec, table);
      String text = DedupKeyRepair.notice(endpoint, spec, table);
      LOG.warn("{}", text);
      noticeListener.accept(text);
    }
    // A table that was just made has no rows, and its record may have been written by another.
    TableState state =
        created || repairs
            ? TableState.of(table, null).with(table.besideRecord() ? null : Map.of())
            : seen;
    known.put(endpoint, spec, state);
    TableCompatibility.verify(endpoint, spec, table);
    boolean remade = repairs || replaced != null && isByServer(endpoint, spec, replaced, table);
    TypeRecorder.update(sql, endpoint, spec, table, created || remade);
    auditFailures.remove(new TableKey(endpoint, spec.table()));
    warnAboutKeys(endpoint, spec, table);
    return state;
  }

  /**
   * With {@code on_missing_table=fail}, a table that disappears mid-stream fails the sender, even
   * if the server recreated it from in-flight rows. A table that a user dropped and recreated is
   * written to as usual.
   */
  private void refuseAutoCreated(
      Endpoint endpoint, TableSpec spec, TableDescription before, TableDescription found)
      throws AdmissionDenied {
    boolean lostKeys = !before.dedupKeys().isEmpty() && found.dedupKeys().isEmpty();
    if (lostKeys || isByServer(endpoint, spec, before, found)) {
      String keys =
          lostKeys ? ", without the dedup keys " + String.join(", ", before.dedupKeys()) : "";
      String problem =
          ("was dropped mid-stream and recreated by the server or another client%s; restore the"
                  + " correct table before you restart the query, or set create_table=on"
                  + " (on_missing_table=create)")
              .formatted(keys);
      throw AdmissionDenied.of(
          true, ErrorCode.TABLE_MISSING, endpoint, found.name(), problem, null);
    }
  }

  /** Whether the server seems to have recreated a dropped table from rows in flight. */
  private boolean isByServer(
      Endpoint endpoint, TableSpec spec, TableDescription before, TableDescription found) {
    return mayBeAutoCreated(found)
        && (auditFailures.contains(new TableKey(endpoint, spec.table()))
            || !mayBeAutoCreated(before));
  }

  /** A server-created table has no keys and the default name for its designated timestamp. */
  private static boolean mayBeAutoCreated(TableDescription table) {
    return table.dedupKeys().isEmpty()
        && TableCompatibility.DEFAULT_TIMESTAMP.equalsIgnoreCase(table.designated().orElse(null));
  }

  private static AdmissionDenied tryAgain(Endpoint endpoint, TableSpec spec, SqlFailure e) {
    String why = e.isUnanswered() ? ConnectionLimit.explain(e.describe()) : e.describe();
    String problem = "cannot be checked through SQL: " + why + "; will retry at the next connect";
    return AdmissionDenied.of(false, ErrorCode.CONNECT_FAILED, endpoint, spec.table(), problem, e);
  }

  /** A table that was checked and cannot be read now may be in the middle of being dropped. */
  private LookupResult onLookupFailure(
      Endpoint endpoint, TableSpec spec, SqlFailure e, boolean isNew) throws AdmissionDenied {
    if (!isNew && e.isNoSql()) {
      return LookupResult.UNKNOWN; // an expired token does not end an open WebSocket
    }
    if (isNew && e.isStatementError()) {
      String advice =
          e.isInvalidMetadata() ? "Run DROP TABLE and create it again" : "See the server's log";
      String problem =
          "cannot be read, so rows sent to it could be lost: %s. %s"
              .formatted(e.describe(), advice);
      throw AdmissionDenied.of(true, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), problem, e);
    }
    if (!e.isNoSql()) {
      throw tryAgain(endpoint, spec, e);
    }
    if (spec.mustBeChecked()) {
      String problem =
          ("cannot be checked through SQL: %s; give the user access to SQL and set sql_path (now"
                  + " %s) to its path, or remove create_table, on_missing_table, require_dedup and"
                  + " update_keys, which need it")
              .formatted(e.describe(), sql.path());
      throw AdmissionDenied.of(true, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), problem, e);
    }
    known.put(endpoint, spec, TableState.MISSING);
    checkedOn(endpoint).remove(key(spec.table()));
    unchecked.add(key(spec.table()));
    warnOnce(
        "unchecked " + endpoint,
        "Tables are not checked on {} (types, designated timestamp, dedup keys, TTL) because SQL"
            + " failed: {}.",
        endpoint,
        e.describe());
    return LookupResult.SAME;
  }

  private void warnAboutKeys(Endpoint endpoint, TableSpec spec, TableDescription found) {
    if (!spec.dedupKeys().isEmpty()
        && !TableCompatibility.sameNames(
            DedupKeyRepair.requestedKeys(spec, found), found.dedupKeys())) {
      warnOnce(
          "keys " + endpoint + " " + found.name() + " " + found.dedupKeys(),
          "Table '{}' on {} already exists with dedup keys {} instead of the requested {}.",
          found.name(),
          endpoint,
          found.dedupKeys(),
          new TreeSet<>(spec.dedupKeys()));
    }
  }

  private void warnOnce(String what, String format, Object... arguments) {
    if (sql.context().warnOnce().isFirst(TableCheck.class, what)) { // once across all lanes
      LOG.warn(format, arguments);
    }
  }

  private static String key(String table) {
    return Names.fold(table);
  }
}
