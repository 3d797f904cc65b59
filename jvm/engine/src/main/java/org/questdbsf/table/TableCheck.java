package org.questdbsf.table;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds back a table's frames until the table is known to be compatible, or has been created as
 * requested, on the connected server. Otherwise the server would create it without keys. Each send
 * loop has its own check; any thread may call {@link #require}, {@link #facts}, {@link
 * #retentionFloor} and {@link #suspendedTables}. Results stay valid until the connection or the
 * table changes. {@link TableChangeDetector} decides when to check again, and {@link
 * DedupKeyRepair} repairs a table that the server has recreated.
 *
 * <p>Columns that the rows carry and the table lacks are legal: the server adds them. If the server
 * denies access to SQL (401, 403, 404, 405), one warning is logged and rows are sent unchecked,
 * unless a requested guarantee depends on the check, or the rows would spoil a table that the
 * server creates. A table that SQL cannot read is an error: rows sent to it are lost.
 */
public final class TableCheck implements AdmissionCheck {
  private static final Logger LOG = LoggerFactory.getLogger(TableCheck.class);

  /** HTTP statuses that mean that this user has no SQL access. */
  private static final List<Integer> NO_SQL = List.of(401, 403, 404, 405);

  private record Required(TableSpec spec, long version) {}

  private final SqlOverHttp sql;
  private final Clock clock;
  private final TableLookup lookup;
  private final TableCreator creator;
  private final SuspendedTables suspended;
  private final Map<String, Required> required = new ConcurrentHashMap<>();
  private final Map<String, TableFacts> facts = new ConcurrentHashMap<>();
  private final Map<String, RetentionFloor> floors = new ConcurrentHashMap<>();
  private final AtomicLong version = new AtomicLong();
  private volatile Endpoint admitted;

  // Loop thread only.
  private final TableChangeDetector changes;
  private final DedupKeyRepair repair;
  private Consumer<String> noticeListener = text -> {};
  private long checkedVersion; // on the current connection

  /** Checks through {@code /exec} on the host and port of the connection. */
  public TableCheck(SqlOverHttp sql) {
    this(sql, new SuspendedTables());
  }

  /** Creates a check that shares its record of suspended tables with other lanes. */
  public TableCheck(SqlOverHttp sql, SuspendedTables suspended) {
    this(sql, suspended, new TableChangeDetector(sql.context().clock()));
  }

  TableCheck(SqlOverHttp sql, SuspendedTables suspended, TableChangeDetector changes) {
    this.suspended = suspended;
    this.changes = changes;
    this.sql = sql;
    this.clock = sql.context().clock();
    this.lookup = new TableLookup(sql);
    this.creator = new TableCreator(sql, lookup);
    this.repair = new DedupKeyRepair(sql, lookup);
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

  /** The table requirements registered so far. */
  public Collection<TableSpec> required() {
    return required.values().stream().map(Required::spec).toList();
  }

  /** The table's metadata; empty before its first check or if it cannot be checked. */
  public Optional<TableFacts> facts(String table) {
    return Optional.ofNullable(facts.get(key(table)));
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
    return endpoint == null ? Set.of() : suspended.among(facts.keySet(), endpoint);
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
    check(endpoint, 0);
    admitted = endpoint;
    changes.looked(clock.nanoTime(), 0);
  }

  @Override
  public LookResult admitMore(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    return check(endpoint, checkedVersion);
  }

  @Override
  public void unproven(Endpoint endpoint, String table) {
    changes.doubt(endpoint, table);
  }

  @Override
  public boolean identifiesTables(Endpoint endpoint) {
    return required.keySet().stream().allMatch(table -> changes.identifies(endpoint, table));
  }

  @Override
  public boolean isDue(boolean quiet, long now) {
    return changes.isDue(quiet, now);
  }

  @Override
  public long mayBeOld(boolean quiet) {
    return changes.mayBeOld(quiet);
  }

  @Override
  public LookResult admitAgain(Endpoint endpoint, long since)
      throws AdmissionDenied, InterruptedException {
    long began = clock.nanoTime();
    long cost = 0;
    LookResult result = LookResult.SAME;
    try {
      TableLooks.Answer answer =
          TableLooks.look(
              sql,
              endpoint,
              changes.tables(endpoint),
              changes.notBefore(since),
              changes.checkedAt());
      began = answer.began();
      cost = answer.nanos();
      Map<String, TableLookup.TableSummary> there = answer.tables();
      for (Required table : List.copyOf(required.values())) {
        String name = table.spec.table();
        TableChangeDetector.Seen before = changes.seen(endpoint, name);
        TableLookup.TableSummary now = there.get(key(name));
        if (before == null) {
          if (now != null && changes.isAbsent(endpoint, name)) {
            check(endpoint, table.spec); // created since the last check: track it from now on
          }
          continue; // was absent, is not checked yet, or cannot be checked
        }
        if (now != null && before.identity().equals(now.identity())) {
          if (now.suspended() != null) {
            suspended.observe(endpoint, now.table(), now.suspended(), began, clock.nanoTime());
          }
        } else {
          check(endpoint, table.spec);
          result = LookResult.REPLACED;
        }
      }
    } catch (SqlFailure e) {
      // There is no sign of a dropped table, so keep sending while the server is too busy for SQL.
      LOG.debug("Tables on {} are not looked at again now: {}", endpoint, SqlErrors.of(e));
      cost = clock.nanoTime() - began;
      result = LookResult.UNKNOWN;
    } finally {
      changes.looked(began, cost);
    }
    return result;
  }

  private LookResult check(Endpoint endpoint, long above)
      throws AdmissionDenied, InterruptedException {
    // Read the version first: a table added concurrently has a higher one and is checked next time.
    long upTo = version.get();
    LookResult result = LookResult.SAME;
    for (Required table : List.copyOf(required.values())) {
      if (table.version > above && check(endpoint, table.spec)) {
        result = LookResult.REPLACED;
      }
    }
    checkedVersion = upTo;
    return result;
  }

  /** Returns whether the table was checked before and has been replaced since. */
  private boolean check(Endpoint endpoint, TableSpec spec)
      throws AdmissionDenied, InterruptedException {
    TableChangeDetector.Seen before = changes.seen(endpoint, spec.table());
    long asked = clock.nanoTime();
    Optional<TableLookup.Found> found;
    try {
      found = lookup.find(endpoint, spec.table());
    } catch (SqlFailure e) {
      withoutCheck(endpoint, spec, e);
      return false;
    }
    if (found.isEmpty() && spec.onMissing() == OnMissingTable.BY_SERVER) {
      TableCompatibility.refuseSecondTimestamp(endpoint, spec, "is not there");
      facts.remove(key(spec.table()));
      changes.absent(endpoint, spec.table());
      return before != null;
    }
    if (found.isEmpty()) {
      found = Optional.of(creator.create(endpoint, spec));
    }
    TableLookup.Found there = found.get();
    boolean replaced = before != null && !before.identity().equals(there.identity());
    if (replaced && spec.onMissing() == OnMissingTable.FAIL) {
      refuseServersOwn(endpoint, spec, before, there);
    }
    boolean repaired = repair.isDue(endpoint, spec, there);
    if (repaired) {
      there = repair.enable(endpoint, spec, there);
    }
    TableFacts current = remember(endpoint, spec, there);
    TableCompatibility.verify(endpoint, spec, current, there);
    changes.checked(endpoint, spec.table(), TableChangeDetector.Seen.of(there));
    repair.note(endpoint, spec, there);
    if (repaired) {
      String text = DedupKeyRepair.notice(endpoint, spec, there);
      LOG.warn("{}", text);
      noticeListener.accept(text);
    }
    suspended.observe(endpoint, there.table(), there.suspended(), asked, clock.nanoTime());
    warnAboutKeys(endpoint, spec, there);
    return replaced || repaired;
  }

  /**
   * With {@code on_missing_table=fail}, a table that disappears mid-stream fails the sender, even
   * if the server recreated it from in-flight rows. A table that a user dropped and recreated is
   * written to as usual.
   */
  private void refuseServersOwn(
      Endpoint endpoint, TableSpec spec, TableChangeDetector.Seen before, TableLookup.Found found)
      throws AdmissionDenied {
    TableChangeDetector.Seen now = TableChangeDetector.Seen.of(found);
    boolean lostKeys = !before.dedupKeys().isEmpty() && now.dedupKeys().isEmpty();
    boolean byServer =
        now.maybeMadeByServer()
            && (changes.doubted(endpoint, spec.table()) || !before.maybeMadeByServer());
    if (lostKeys || byServer) {
      throw AdmissionDenied.of(
          true,
          ErrorCode.TABLE_MISSING,
          found.table(),
          ("table '%s' on %s was dropped in mid-stream, and there is another one now, made by the"
                  + " server for rows on the way or by somebody else%s; put the right table in its"
                  + " place before the query is started again, or set create_table=on"
                  + " (on_missing_table=create) to have it created.")
              .formatted(
                  found.table(),
                  endpoint,
                  lostKeys
                      ? ", without the dedup keys " + String.join(", ", before.dedupKeys())
                      : ""),
          null);
    }
  }

  private TableFacts remember(Endpoint endpoint, TableSpec spec, TableLookup.Found found) {
    RetentionFloor floor = retentionFloor(spec.table());
    TableChangeDetector.Seen before = changes.seen(endpoint, spec.table());
    if (before != null && !before.identity().equals(found.identity())) {
      floor.forget();
    }
    floor.found(found.ttlValue(), found.ttlUnit(), found.newestMicros());
    TableFacts current =
        new TableFacts(
            found.table(),
            Collections.unmodifiableMap(found.columns()),
            Optional.ofNullable(found.designated()),
            List.copyOf(found.dedupKeys()),
            found.walEnabled(),
            floor);
    facts.put(key(spec.table()), current);
    return current;
  }

  private void withoutCheck(Endpoint endpoint, TableSpec spec, SqlFailure e)
      throws AdmissionDenied {
    if (SqlErrors.isFinal(e)) {
      throw AdmissionDenied.of(
          true,
          ErrorCode.TABLE_MISMATCH,
          spec.table(),
          ("table '%s' on %s cannot be read, and would not show the rows sent to it: %s. Where"
                  + " its metadata is invalid, nothing but DROP TABLE helps; then create it.")
              .formatted(spec.table(), endpoint, SqlErrors.of(e)),
          e);
    }
    boolean noSql = NO_SQL.contains(e.httpStatus());
    if (!noSql || spec.mustBeChecked()) {
      throw AdmissionDenied.of(
          noSql,
          noSql ? ErrorCode.TABLE_MISMATCH : ErrorCode.CONNECT_FAILED,
          spec.table(),
          "table '%s' cannot be checked through SQL on %s: %s%s"
              .formatted(
                  spec.table(),
                  endpoint,
                  SqlErrors.of(e),
                  noSql
                      ? "; give the user access to /exec, or drop create_table,"
                          + " on_missing_table=create, require_dedup and update_keys, which need"
                          + " it."
                      : "; tried again at the next connect."),
          e);
    }
    String answer = "cannot be looked at, since SQL answers " + SqlErrors.of(e);
    TableCompatibility.refuseSecondTimestamp(endpoint, spec, answer);
    unchecked(endpoint, spec);
    warnOnce(
        "unchecked " + endpoint,
        "Tables are not checked on {} before rows are sent, neither types nor designated timestamp,"
            + " dedup keys or TTL: SQL answers {}.",
        endpoint,
        SqlErrors.of(e));
  }

  private void unchecked(Endpoint endpoint, TableSpec spec) {
    facts.remove(key(spec.table()));
    changes.unknown(endpoint, spec.table());
  }

  private void warnAboutKeys(Endpoint endpoint, TableSpec spec, TableLookup.Found found) {
    if (!spec.dedupKeys().isEmpty()
        && !TableCompatibility.sameNames(DedupKeyRepair.wanted(spec, found), found.dedupKeys())) {
      warnOnce(
          "keys " + endpoint + " " + found.table() + " " + found.dedupKeys(),
          "Table '{}' on {} was there before, with dedup keys {} and not {} as asked for.",
          found.table(),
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
    return table.toLowerCase(Locale.ROOT);
  }
}
