package org.questdbsf.table;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.table.SqlTableWatch.Schedule;
import org.questdbsf.table.TableSpec.OnMissingTable;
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

  private final SqlOverHttp sql;
  private final Clock clock;
  private final SuspendedTables suspended;
  private final LongSupplier runBegan;
  private final Map<String, Required> required = new ConcurrentHashMap<>();
  private final KnownTables known;
  private final Map<String, RetentionFloor> floors = new ConcurrentHashMap<>();
  private final AtomicLong version = new AtomicLong();
  private volatile Endpoint admitted;
  private volatile long run;

  // Loop thread only.
  private final SqlTableWatch watch;
  private final DedupKeyRepair repair;
  private final Map<String, SchemaMatch> matches = new HashMap<>();
  private final Map<String, Long> checkedInRun = new HashMap<>();
  private Consumer<String> noticeListener = text -> {};
  private long checkedVersion; // on the current connection
  private long oldestSeen; // of the tables that an admission has checked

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
    this.watch = new SqlTableWatch(sql, schedule, known, suspended, required::size, this::recheck);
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
    floors.clear();
    long next = version.get() + 1;
    required.replaceAll((name, table) -> new Required(table.spec, next));
    version.set(next);
    return true;
  }

  /** The cache of table descriptions that producers use. */
  public KnownTables known() {
    return known;
  }

  @Override
  public SchemaMatch match(Endpoint endpoint, String table) {
    String key = key(table);
    Required wanted = required.get(key);
    if (wanted == null) {
      return null;
    }
    TableDescription facts = watch.snapshot(endpoint, table);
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
      once.check(endpoint, spec, clock.nanoTime());
      TableDescription facts = once.facts(spec.table()).orElse(null);
      known.put(spec.table(), facts);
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
    return Optional.ofNullable(known.get(table)).map(KnownTables.Entry::facts);
  }

  /** Returns the table's retention floor, which stays valid across reconnects. */
  public RetentionFloor retentionFloor(String table) {
    return floors.computeIfAbsent(key(table), name -> new RetentionFloor());
  }

  /**
   * Returns the lower-case names of the checked tables that are suspended on the last admitted
   * server, as of its latest lookup. Any thread.
   */
  public Set<String> suspendedTables() {
    Endpoint endpoint = admitted;
    return endpoint == null ? Set.of() : suspended.among(required.keySet(), endpoint);
  }

  @Override
  public long version() {
    return version.get();
  }

  @Override
  public void onNotice(Consumer<String> listener) {
    noticeListener = listener;
  }

  @Override
  public void admit(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    admitAsOf(endpoint, clock.nanoTime());
  }

  @Override
  public void admit(Endpoint endpoint, long lostAt) throws AdmissionDenied, InterruptedException {
    try {
      TableCache.of(sql, endpoint).reconnectIfDialedBy(lostAt);
    } catch (SqlFailure e) {
      LOG.debug("The check of the first table will report this.", e);
    }
    admitAsOf(endpoint, lostAt);
  }

  private void admitAsOf(Endpoint endpoint, long since)
      throws AdmissionDenied, InterruptedException {
    oldestSeen = clock.nanoTime();
    known.distrustBefore(since);
    sql.disconnectIfDialedBy(endpoint, oldestSeen - SQL_AGE_NANOS);
    check(endpoint, 0);
    admitted = endpoint;
    known.ask(endpoint);
    watch.begin(oldestSeen);
  }

  @Override
  public LookupResult admitMore(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    return check(endpoint, checkedVersion);
  }

  @Override
  public TableWatch watch() {
    return watch;
  }

  private LookupResult check(Endpoint endpoint, long above)
      throws AdmissionDenied, InterruptedException {
    // Read the version first: a table added concurrently has a higher one and is checked next time.
    long upTo = version.get();
    LookupResult result = LookupResult.SAME;
    for (Required table : List.copyOf(required.values())) {
      if (table.version > above) {
        LookupResult found = check(endpoint, table.spec, known.validFrom());
        result = found == LookupResult.SAME || result == LookupResult.REPLACED ? result : found;
      }
    }
    checkedVersion = upTo;
    return result;
  }

  private void recheck(Endpoint endpoint, String table)
      throws AdmissionDenied, InterruptedException {
    check(endpoint, required.get(table).spec, clock.nanoTime());
  }

  /** Checks a table as of a time or later, and returns how it has changed since its last check. */
  private LookupResult check(Endpoint endpoint, TableSpec spec, long since)
      throws AdmissionDenied, InterruptedException {
    TableDescription before = watch.snapshot(endpoint, spec.table());
    long thisRun = run;
    boolean sameRun = checkedInRun.getOrDefault(key(spec.table()), thisRun) == thisRun;
    TableCache.Seen seen;
    try {
      seen = TableCache.of(sql, endpoint).recent(spec.table(), since);
    } catch (SqlFailure e) {
      onLookupFailure(endpoint, spec, e);
      return LookupResult.SAME;
    }
    Optional<TableDescription> found = Optional.ofNullable(seen.table());
    oldestSeen = seen.at() - oldestSeen < 0 ? seen.at() : oldestSeen;
    if (found.isEmpty() && spec.onMissing() == OnMissingTable.BY_SERVER) {
      known.put(spec.table(), null);
      watch.checked(endpoint, spec.table(), null, seen.at());
      return before == null ? LookupResult.SAME : LookupResult.REPLACED;
    }
    TableDescription current =
        found.isPresent() ? found.get() : TableDdl.create(sql, endpoint, spec);
    boolean replaced = before != null && !before.identity().equals(current.identity());
    if (replaced && sameRun && spec.onMissing() == OnMissingTable.FAIL) {
      refuseAutoCreated(endpoint, spec, before, current);
    }
    boolean repaired = repair.isDue(endpoint, spec, current, thisRun);
    if (repaired) {
      current = repair.enable(endpoint, spec, current);
    }
    RetentionFloor floor = retentionFloor(spec.table());
    if (replaced) {
      floor.forget();
    }
    try {
      new RetentionLookup(sql, endpoint, current).update(floor, spec.ttl());
    } catch (SqlFailure e) {
      throw tryAgain(endpoint, spec, e);
    }
    known.put(spec.table(), current);
    TableCompatibility.verify(endpoint, spec, current);
    boolean remade = repaired || replaced && sameRun && isByServer(endpoint, spec, before, current);
    TypeRecorder.update(sql, endpoint, spec, current, found.isEmpty() || remade);
    boolean asSeen = found.isPresent() && !repaired;
    watch.checked(endpoint, spec.table(), current, asSeen ? seen.at() : clock.nanoTime());
    checkedInRun.put(key(spec.table()), thisRun);
    repair.remember(endpoint, spec, current, thisRun);
    if (repaired) {
      String text = DedupKeyRepair.notice(endpoint, spec, current);
      LOG.warn("{}", text);
      noticeListener.accept(text);
    }
    suspended.observe(endpoint, current.name(), current.suspended(), seen.at(), clock.nanoTime());
    warnAboutKeys(endpoint, spec, current);
    if (replaced || repaired) {
      return LookupResult.REPLACED;
    }
    return before == null || current.keepsColumnsOf(before)
        ? LookupResult.SAME
        : LookupResult.ALTERED;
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
        && (watch.failedAudit(endpoint, spec.table()) || !mayBeAutoCreated(before));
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

  private void onLookupFailure(Endpoint endpoint, TableSpec spec, SqlFailure e)
      throws AdmissionDenied {
    if (e.isStatementError()) {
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
    known.put(spec.table(), null);
    watch.forget(endpoint, spec.table());
    warnOnce(
        "unchecked " + endpoint,
        "Tables are not checked on {} (types, designated timestamp, dedup keys, TTL) because SQL"
            + " failed: {}.",
        endpoint,
        e.describe());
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
