package org.questdbsf.admission;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.questdbsf.admission.ConnectionTables.Schedule;
import org.questdbsf.admission.KnownTable.Checked;
import org.questdbsf.admission.TableInspection.Assessment;
import org.questdbsf.admission.TableInspection.Subject;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.admission.WatchedTable.Basis;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.LiveHistory;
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
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.Wait;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Holds back a table's frames until the table is known, or has been created as requested, on the
 * connected server. Otherwise the server would create it without keys. Each send loop has its own
 * check, whose public methods any thread may call. Its tables are the {@link KnownTables}. Results
 * stay valid until the connection or the table changes. {@link ConnectionTables} notices such
 * changes, and {@link DedupKeyRepair} repairs a table that the server has recreated.
 *
 * <p>Columns that the rows carry and the table lacks are legal: the server adds them. SQL that is
 * {@linkplain SqlFailure#isBlocked blocked} is an error. If it is off or withdrawn, one warning is
 * logged and rows are sent unchecked, unless a requested guarantee depends on the check, or the
 * rows would spoil a table that the server creates. A table that SQL cannot read is an error: rows
 * sent to it are lost.
 */
public final class TableCheck implements AdmissionCheck {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /**
   * The age at which a new WebSocket causes the SQL connection to be replaced. The address may lead
   * to another server by then.
   */
  private static final long SQL_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * A failure to record an added column makes the frames wait for so many attempts, and then only
   * warns. A new table gets no row until it is recorded.
   */
  private static final int RECORDING_ATTEMPTS = 3;

  /** Another machine's clock may be ahead by this much. If it is more, its answers have no age. */
  private static final long SKEW_MILLIS = 250;

  /** An answer of another process, and when it came by this clock. */
  record Told(TableDigests digests, long at) {}

  private final SqlOverHttp sql;
  private final Clock clock;
  private final SuspendedTables suspended;
  private final LongSupplier runBegan;
  private final KnownTables known;
  private final Schedule schedule;

  /** The folded names of the tables that this run has seen, and so may not create again. */
  private volatile Set<String> existed = ConcurrentHashMap.newKeySet();

  private volatile Endpoint admitted;
  private volatile long run;
  private volatile Wait awaited;
  private volatile Told told;
  private volatile Receipts receipts; // null if nobody wants them
  private volatile Map<String, Receipts.Receipt> firstReceipts; // likewise

  private final DedupKeyRepair repair;
  private volatile Consumer<String> noticeListener = text -> {};
  private volatile boolean warnsOfOmissions = true;
  private volatile List<String> checkedOmissions = List.of();
  private volatile boolean warnsOfErasures = true;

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
    existed = ConcurrentHashMap.newKeySet();
    known.clear(runBegan.getAsLong());
    return true;
  }

  /** The cache of table descriptions that producers use. */
  public KnownTables known() {
    return known;
  }

  /**
   * Sets a table's requirements, which are checked before its next frame is sent. Must be called
   * before that frame is published, and again after the table was {@linkplain
   * KnownTables#forgetIdle forgotten}.
   */
  public void require(TableSpec spec) {
    KnownTable table = known.use(spec.table());
    table.usedAt = clock.nanoTime();
    if (!spec.equals(table.spec)) {
      table.spec = spec;
    }
  }

  /** As {@link #require}, but the next connection checks the table even if it has no frames. */
  public void request(TableSpec spec) {
    require(spec);
    known.use(spec.table()).requested = true;
  }

  @Override
  public void trackWatermark(LongSupplier ackedFsn, LongPredicate isReleased) {
    known.trackWatermark(ackedFsn, isReleased);
  }

  @Override
  public void expect(String table, long fsn, long oldestMicros) {
    known.expect(table, fsn, oldestMicros);
  }

  /**
   * Lets the next frames rely on another process's lookup, for as long as on one of their own.
   *
   * @param digests null if there is none, so that no earlier one is relied on
   */
  public void take(TableDigests digests) {
    long age = digests == null ? Long.MIN_VALUE : clock.epochMillis() - digests.epochMillis();
    if (age < -SKEW_MILLIS) {
      told = null;
    } else if (told == null || !told.digests.equals(digests)) {
      told = new Told(digests, clock.nanoTime() - TimeUnit.MILLISECONDS.toNanos(Math.max(0, age)));
    }
  }

  /** Carries a check over into this run, because neither table nor requirements have changed. */
  void renew(Endpoint endpoint, KnownTable table, long thisRun) {
    Checked last = table.checked.get(endpoint);
    table.checked.put(endpoint, new Checked(last.seen(), last.state(), thisRun));
    repair.remember(endpoint, table.spec, last.state().table(), thisRun);
    known.put(endpoint, table.spec, last.state());
  }

  Told told() {
    return told;
  }

  long run() {
    return run;
  }

  /** Records the acknowledged transactions there. Call it before the send loop starts. */
  public void recordIn(Receipts shared) {
    receipts = shared;
  }

  /** Returns a live map with each table's first receipt from now on, by its lower-case name. */
  public Map<String, Receipts.Receipt> recordFirstReceipts() {
    Map<String, Receipts.Receipt> first = new ConcurrentHashMap<>();
    firstReceipts = first;
    return first;
  }

  /** Leaves {@link OmittedColumns} to a caller that checks or allows them. */
  public void leaveOmissions() {
    warnsOfOmissions = false;
  }

  /** As {@link #leaveOmissions()}, for some columns. */
  public void leaveOmissions(List<String> columns) {
    checkedOmissions = columns;
  }

  /** As {@link #leaveOmissions()}, for the values that an upsert could erase. */
  public void leaveErasures() {
    warnsOfErasures = false;
  }

  /** How many columns a table has by the lookup of {@link #take}; 0 if that does not tell. */
  public int toldColumns(String table) {
    Told last = told;
    TableDigests.Digest digest = last == null ? null : last.digests.tables().get(Names.fold(table));
    return digest == null ? 0 : digest.columns();
  }

  /** Whether this check has created a table, and must try again to record it. */
  public boolean isUnrecorded(String table) {
    KnownTable own = known.find(table);
    return own != null && own.unrecorded && own.failedRecordings > 0;
  }

  void acknowledged(
      Endpoint host, String name, TableDescription table, long transaction, long now) {
    if (receipts != null) {
      receipts.add(host, table, transaction, now);
    }
    Map<String, Receipts.Receipt> first = firstReceipts;
    if (first != null && !first.containsKey(name)) {
      first.put(name, Receipts.Receipt.of(host, table, transaction, now));
    }
  }

  SuspendedTables suspended() {
    return suspended;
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
    once.existed = existed;
    once.warnsOfOmissions = warnsOfOmissions;
    once.checkedOmissions = checkedOmissions;
    once.warnsOfErasures = warnsOfErasures;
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
      WarningLog.warn(
          LOG,
          WarningCode.TABLE_NOT_CHECKED,
          "{} The check is repeated before rows are sent.",
          e.getMessage());
      return false;
    }
  }

  /** The requirements of the tables in use. */
  public Collection<TableSpec> required() {
    return known.inUse().stream().map(table -> table.spec).filter(Objects::nonNull).toList();
  }

  @Override
  public boolean ignoresRecord(String table) {
    KnownTable found = known.find(table);
    TableSpec spec = found == null ? null : found.spec;
    return spec != null && spec.rules().ignoresRecord();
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
    return endpoint == null
        ? Set.of()
        : suspended.among(name -> known.find(name) != null, endpoint);
  }

  /** Says why the producer waits for a server; see {@link #awaited()}. */
  public void awaited(String cause, CauseKind causeKind) {
    Wait last = awaited;
    awaited = new Wait(last == null ? clock.now() : last.since(), cause, causeKind);
  }

  @Override
  public Wait awaited() {
    return awaited;
  }

  /** Says that the producer no longer waits. */
  public void endWait() {
    awaited = null;
  }

  /** Checks all tables as they are now, for a caller that sends no frames. */
  public TableWatch admit(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    known.distrustBefore(clock.nanoTime());
    return admitAsOfRun(endpoint, false);
  }

  /**
   * Checks the waiting tables. A denial of only some is left to their frames, so that the frames
   * before them are sent. So is a failure that the server itself has answered, which may pass.
   */
  @Override
  public TableWatch admit(Endpoint endpoint, long lostAt, Consumer<String> notices)
      throws AdmissionDenied, InterruptedException {
    noticeListener = notices;
    TableCache.of(sql, endpoint).reconnectIfDialedBy(lostAt);
    known.distrustBefore(lostAt);
    sql.disconnectIfDialedBy(endpoint, clock.nanoTime() - SQL_AGE_NANOS);
    ConnectionTables watch = watch(endpoint);
    List<AdmissionDenied> denials = admit(watch, Purpose.CONNECTION, false);
    if (!denials.isEmpty() && denials.stream().allMatch(TableCheck::endsConnection)) {
      throw denials.get(0);
    }
    return admitted(endpoint, watch);
  }

  private static boolean endsConnection(AdmissionDenied denied) {
    return denied != null
        && (denied.terminal()
            || denied.error().getCause() instanceof SqlFailure e && e.isUnanswered());
  }

  /**
   * As {@link #admit(Endpoint)}, but takes any lookup since the run began.
   *
   * @param backfilled whether to ask what old rows need
   */
  public TableWatch admitAsOfRun(Endpoint endpoint, boolean backfilled)
      throws AdmissionDenied, InterruptedException {
    ConnectionTables watch = watch(endpoint);
    for (AdmissionDenied denied : admit(watch, Purpose.WRITE, backfilled)) {
      if (denied != null) {
        throw denied;
      }
    }
    return admitted(endpoint, watch);
  }

  private ConnectionTables watch(Endpoint endpoint) {
    var inspection = new TableInspection(this, sql, endpoint);
    return new ConnectionTables(
        this, inspection, AddedColumns.of(sql, endpoint), endpoint, schedule, clock.nanoTime());
  }

  /** Returns the denial of each table, in which null stands for one that has passed. */
  private List<AdmissionDenied> admit(ConnectionTables watch, Purpose purpose, boolean backfilled)
      throws InterruptedException {
    watch.requestAdmission(purpose, backfilled, clock.nanoTime()).perform().apply(clock.nanoTime());
    return watch.denials();
  }

  private TableWatch admitted(Endpoint endpoint, TableWatch watch) {
    admitted = endpoint;
    known.ask(endpoint);
    return watch;
  }

  /**
   * Validates a table against its requirements, unless both are as they were when it last passed.
   *
   * <p>A table that is new, replaced or defined otherwise gets the same check as on a new
   * connection. So a sender notices changed keys at its next lookup, and the verdict does not
   * depend on when its connection happens to end.
   *
   * @param asked the table counts as missing only if it was at this time
   */
  Assessment validate(Endpoint endpoint, Subject subject, TableState found, long asked, long inRun)
      throws SqlFailure, AdmissionDenied, InterruptedException {
    KnownTable table = subject.table();
    TableSpec spec = subject.spec();
    Checked last = subject.last();
    boolean isNew = subject.isNew();
    boolean byServer = spec.onMissing() == OnMissingTable.BY_SERVER;
    TableState seen =
        found.table() != null || byServer
            ? found
            : TableCache.of(sql, endpoint)
                .state(spec.table(), Purpose.WRITE, asked, known.validFrom())
                .orThrow();
    if (!isNew && last != null && seen.equals(last.seen()) && (byServer || seen.table() != null)) {
      known.put(endpoint, spec, last.state());
      return new Assessment(last, Basis.DESCRIPTION, true, false, null);
    }
    TableDescription before = Checked.tableOf(last);
    boolean same = before != null && !last.isReplacedBy(seen);
    long thisRun = isNew || !same ? inRun : last.run();
    if (before != null && !same) {
      table.floor.forget();
      table.held = new HeldValues();
      repair.recall(endpoint, spec, before, last.run());
    }
    boolean repaired = seen.table() != null && repair.isDue(endpoint, spec, seen.table(), thisRun);
    // The server is about to create the table from these rows.
    table.unrecorded |= byServer && seen.table() == null && spec.sparkTypes() != null;
    TableState state = seen;
    boolean unchanged = same && seen.table().isDefinedAs(before);
    if ((isNew || !unchanged) && (seen.table() != null || !byServer)) {
      TableDescription replaced = same || before == null || last.run() != thisRun ? null : before;
      state = check(endpoint, table, spec, seen, replaced, repaired);
      repair.remember(endpoint, spec, state.table(), thisRun);
    }
    if (!spec.uncastZones().isEmpty() || spec.leavesRecordToLoop() && state.lacksRecord()) {
      state = state.with(RecordedTypes.forWrite(sql, endpoint, state));
    }
    Checked checked = new Checked(seen, known.put(endpoint, spec, state), thisRun);
    return new Assessment(checked, Basis.DESCRIPTION, true, repaired, null);
  }

  /**
   * Creates or repairs a table as requested, and verifies it.
   *
   * @param replaced the table that had its name earlier in this run, or null
   */
  private TableState check(
      Endpoint endpoint,
      KnownTable own,
      TableSpec spec,
      TableState seen,
      TableDescription replaced,
      boolean repairs)
      throws AdmissionDenied, InterruptedException {
    boolean created = seen.table() == null;
    boolean once = spec.onMissing() == OnMissingTable.CREATE_ONCE;
    boolean mustStay =
        spec.onMissing() == OnMissingTable.FAIL
            || once && existed.contains(Names.fold(spec.table()));
    own.unrecorded |= created && !mustStay;
    TableDescription table =
        created ? TableDdl.create(sql, endpoint, spec, !mustStay) : seen.table();
    if (once) {
      existed.add(Names.fold(spec.table()));
    }
    boolean byServer =
        replaced != null
            && mayBeAutoCreated(table)
            && (own.unprovenOn.contains(endpoint) || !mayBeAutoCreated(replaced));
    if (replaced != null && mustStay) {
      refuseAutoCreated(endpoint, replaced, table, byServer);
    }
    if (repairs || created && repair.isDue(endpoint, spec, table, run)) {
      table = repair.enable(endpoint, spec, table);
      String text = DedupKeyRepair.notice(endpoint, spec, table);
      WarningLog.warn(LOG, WarningCode.DEDUP_KEYS_ENABLED, "{}", text);
      noticeListener.accept(text);
    }
    // A table that was just made has no rows, and its record may have been written by another.
    boolean isFresh = created || repairs || own.unrecorded;
    TableState state =
        isFresh ? TableState.of(table, null).with(table.besideRecord() ? null : Map.of()) : seen;
    TableCompatibility.verifyTtl(endpoint, table);
    known.put(endpoint, spec, state);
    TableCompatibility.verify(endpoint, spec, table);
    TableCompatibility.verifyUpserts(sql, endpoint, spec, table);
    verifyNewColumns(endpoint, spec, table);
    own.unrecorded |= repairs || byServer;
    record(endpoint, own, spec, table);
    own.unprovenOn.remove(endpoint);
    warnOfOmissions(endpoint, spec, table);
    return state;
  }

  private void verifyNewColumns(Endpoint endpoint, TableSpec spec, TableDescription table)
      throws AdmissionDenied, InterruptedException {
    if (spec.rules().givesUpHistory()) {
      return;
    }
    List<String> columns = spec.columns().stream().map(TableSpec.Column::name).toList();
    Optional<SfException> objection;
    try {
      objection = LiveHistory.objectionToColumns(sql, endpoint, table, columns);
    } catch (SqlFailure e) {
      throw retry(endpoint, spec, e);
    }
    if (objection.isPresent()) {
      throw new AdmissionDenied(/* terminal= */ true, spec.table(), objection.get());
    }
  }

  /** Only a send loop comes back after a failure. */
  private void record(Endpoint endpoint, KnownTable own, TableSpec spec, TableDescription table)
      throws AdmissionDenied, InterruptedException {
    try {
      boolean retries =
          own.unrecorded || (known.isWaiting(own) && own.failedRecordings < RECORDING_ATTEMPTS);
      TypeRecorder.update(sql, endpoint, spec, table, own.unrecorded, retries);
    } catch (SqlFailure e) {
      if (e.isPermanent()) { // only the partitioning is not left to a warning
        String problem =
            "cannot record its partition columns: %s; %s, or remove the partition columns"
                .formatted(e.describeForUser(), RecordedTypes.GRANT);
        throw AdmissionDenied.of(
            true, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), problem, e);
      }
      own.failedRecordings++;
      throw retry(endpoint, spec, e);
    }
    own.unrecorded = false;
    own.failedRecordings = 0;
  }

  /**
   * With {@code on_missing_table=fail}, a table that disappears mid-stream fails the sender, even
   * if the server recreated it from in-flight rows. A table that a user dropped and recreated is
   * written to as usual.
   *
   * @param byServer whether the server seems to have recreated it from rows in flight
   */
  private static void refuseAutoCreated(
      Endpoint endpoint, TableDescription before, TableDescription found, boolean byServer)
      throws AdmissionDenied {
    boolean lostKeys = !before.dedupKeys().isEmpty() && found.dedupKeys().isEmpty();
    if (lostKeys || byServer) {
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

  /** A server-created table has no keys and the default name for its designated timestamp. */
  private static boolean mayBeAutoCreated(TableDescription table) {
    return table.dedupKeys().isEmpty()
        && TableCompatibility.DEFAULT_TIMESTAMP.equalsIgnoreCase(table.designated().orElse(null));
  }

  /** The denial for a lookup that is repeated. */
  static AdmissionDenied retry(Endpoint endpoint, TableSpec spec, SqlFailure e) {
    String why =
        e.isUnanswered() ? ConnectionLimit.explain(e.describeForUser()) : e.describeForUser();
    String login = e.isExpiredLogin() ? "; renew the token or password" : "";
    String problem = "cannot be checked through SQL: " + why + e.doubt() + login + "; will retry";
    return AdmissionDenied.of(false, ErrorCode.CONNECT_FAILED, endpoint, spec.table(), problem, e);
  }

  /**
   * Throws unless a table whose lookup has failed may go unchecked. One that was checked and cannot
   * be read now may be in the middle of being dropped.
   */
  void requireSql(Endpoint endpoint, TableSpec spec, boolean isNew, SqlFailure e)
      throws AdmissionDenied {
    if (isNew && e.isStatementError()) {
      String advice =
          e.isInvalidMetadata()
              ? "Restore it from a backup, or use a new table"
              : "See the server's log";
      String problem =
          "cannot be read, so rows sent to it could be lost: %s. %s"
              .formatted(e.describeForUser(), advice);
      throw AdmissionDenied.of(true, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), problem, e);
    }
    // Only a description tells how to cast times, and this login may get one again.
    boolean waitsForTypes = e.isWithdrawn() && !spec.uncastZones().isEmpty();
    if (!e.isNoSql() || waitsForTypes || e.isExpiredLogin() && spec.mustBeChecked()) {
      throw retry(endpoint, spec, e);
    }
    if (spec.mustBeChecked()) {
      String problem =
          ("cannot be checked through SQL: %s (path: %s); %s, or remove exactly_once, create_table,"
                  + " on_missing_table, require_dedup and update_keys or dedup_keys, which need it")
              .formatted(e.describeForUser(), sql.path(), e.advice());
      throw AdmissionDenied.of(true, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), problem, e);
    }
    if (e.isBlocked()) {
      String problem =
          ("cannot be checked through SQL: %s (path: %s); %s. To write without checks, set"
                  + " sql_path=off. The server can then round values and discard rows, and a retry"
                  + " can create duplicates")
              .formatted(e.describeForUser(), sql.path(), e.advice());
      throw AdmissionDenied.of(true, ErrorCode.CONFIG_MISSING, endpoint, spec.table(), problem, e);
    }
  }

  private void warnOfOmissions(Endpoint endpoint, TableSpec spec, TableDescription found) {
    if (StandIns.isStaging(found.name())) {
      return; // it has no stored rows, and a key of its own
    }
    if (warnsOfOmissions && !spec.isPlain() && !spec.isReplay()) {
      List<String> written = spec.columns().stream().map(TableSpec.Column::name).toList();
      OmittedColumns.of(found, written)
          .except(checkedOmissions)
          .warn(sql, endpoint, spec.rules(), warnsOfErasures);
    }
  }
}
