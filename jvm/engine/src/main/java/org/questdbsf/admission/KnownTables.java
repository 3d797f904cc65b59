package org.questdbsf.admission;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableCache.Purpose;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;

/**
 * The tables of one sender, for its producer and its send loop alike. Their descriptions come from
 * the {@link TableCache}. Thread-safe.
 *
 * <p>A table is <em>waiting</em> while it has unacknowledged frames, and only then is it checked.
 * It is <em>in use</em> until its rows are visible and it has had none for ten seconds. Then the
 * producer {@linkplain #forgetIdle forgets} it. The last descriptions of a hundred such tables are
 * kept, because the server still holds their writers for the connection.
 */
public final class KnownTables {
  /** A frame may rely on a lookup of this age even after a pause, so its checks may too. */
  static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long a table stays in use after its last rows. */
  public static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int MOST_IDLE = 100;
  private static final Logger LOG = EscapingLogger.of(KnownTables.class);
  private static final long ANSWER_MILLIS = 2000;

  /** After a failed lookup, producers that need not wait leave the server alone for this long. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final SqlOverHttp sql;
  private final Clock clock;
  private final Map<String, KnownTable> inUse = new ConcurrentHashMap<>();
  private final Map<String, KnownTable> idle = new LinkedHashMap<>(); // guarded by this
  private volatile LongSupplier ackedFsn = () -> -1;
  private volatile LongPredicate isReleased = fsn -> true;
  private volatile Endpoint server;
  private volatile long silentUntil;
  private volatile long validFrom;
  private volatile long sweptAt;
  private volatile int evictions;

  KnownTables(SqlOverHttp sql) {
    this.sql = sql;
    this.clock = sql.context().clock();
    this.silentUntil = this.validFrom = this.sweptAt = clock.nanoTime();
  }

  /** Sets the server to ask. Until then nothing is looked up. */
  public void ask(Endpoint endpoint) {
    server = endpoint;
    silentUntil = clock.nanoTime();
  }

  void trackWatermark(LongSupplier acknowledged, LongPredicate released) {
    long recovered = acknowledged.getAsLong(); // the tables of these frames are not known
    ackedFsn = acknowledged;
    isReleased = fsn -> released.test(Math.max(fsn, recovered));
  }

  /** A table in use, or null. */
  KnownTable find(String table) {
    return inUse.get(Names.fold(table));
  }

  /** A table, which is in use from now on. */
  KnownTable use(String table) {
    KnownTable found = find(table);
    return found != null ? found : add(Names.fold(table));
  }

  /** Records that a producer uses a table now. */
  public void touch(String table) {
    use(table).usedAt = clock.nanoTime();
  }

  private synchronized KnownTable add(String name) {
    KnownTable table = inUse.get(name);
    if (table == null) {
      table = idle.containsKey(name) ? idle.remove(name) : new KnownTable(name, clock.nanoTime());
      table.usedAt = clock.nanoTime();
      table.spec = null;
      inUse.put(name, table);
    }
    return table;
  }

  Collection<KnownTable> inUse() {
    return inUse.values();
  }

  boolean isWaiting(KnownTable table) {
    return table.lastFsn > ackedFsn.getAsLong();
  }

  /** Whether a table has waiting rows before the {@link ReadOnlyPartitions#horizon}. */
  boolean isBackfilled(KnownTable table) {
    return isWaiting(table) && table.oldestMicros < ReadOnlyPartitions.horizon(clock);
  }

  /** See {@link AdmissionCheck#expect}. */
  void expect(String name, long fsn, long oldestMicros) {
    KnownTable table = use(name);
    long oldest = Math.max(0, oldestMicros);
    table.oldestMicros = isWaiting(table) ? Math.min(table.oldestMicros, oldest) : oldest;
    table.lastFsn = Math.max(table.lastFsn, fsn);
    table.usedAt = clock.nanoTime();
  }

  /**
   * Ends the use of idle tables, and returns their lower-case names. Call it on the producer's
   * thread, when that has no unpublished rows. It does its work once a second.
   */
  public List<String> forgetIdle() {
    long now = clock.nanoTime();
    if (now - sweptAt < IDLE_NANOS / 10) {
      return List.of();
    }
    sweptAt = now;
    List<KnownTable> ended =
        inUse.values().stream()
            .filter(table -> now - table.usedAt >= IDLE_NANOS && !isWaiting(table))
            .filter(table -> !table.requested && !table.invisible.arePending(now))
            .filter(table -> isReleased.test(table.lastFsn)) // or the slot still needs its spec
            .toList();
    ended.forEach(this::retire);
    if (server != null) {
      TableCache cache = TableCache.of(sql, server);
      ended.forEach(table -> cache.forget(table.name, now - IDLE_NANOS));
    }
    return ended.stream().map(table -> table.name).toList();
  }

  private synchronized void retire(KnownTable table) {
    inUse.remove(table.name);
    table.stale = true;
    idle.put(table.name, table);
    if (idle.size() > MOST_IDLE) {
      idle.remove(idle.keySet().iterator().next()).evicted = true;
      evictions = evictions + 1;
    }
  }

  /** Rises when a table is forgotten altogether. */
  int evictions() {
    return evictions;
  }

  /** The table as last seen while it was in use, or null. */
  public TableState get(String table) {
    KnownTable known = find(table);
    return known == null || known.stale ? null : known.state;
  }

  /** Returns the table's retention floor, which stays valid across reconnects. */
  public RetentionFloor floor(String table) {
    return use(table).floor;
  }

  /** The rows that lookups have found acknowledged, but not visible after a second. */
  public long invisibleRows() {
    long now = clock.nanoTime();
    return inUse.values().stream().mapToLong(table -> table.invisible.late(now)).sum();
  }

  /**
   * The table as last seen, or else as the server tells within a moment; null if it does not.
   *
   * @param oldestMicros the earliest designated time of the rows
   */
  public TableState seen(String table, long oldestMicros) throws InterruptedException {
    TableState known = get(table);
    return known != null && Math.max(0, oldestMicros) >= known.readOnly().unknownBefore()
        ? known
        : briefly(within -> forPlain(within, table, Purpose.FIRST_ROW, oldestMicros));
  }

  /**
   * Asks again about a table that has refused a row; null if the server does not tell within a
   * moment.
   */
  public TableState recheck(String table, long oldestMicros) throws InterruptedException {
    return briefly(within -> forPlain(within, table, Purpose.WRITE, oldestMicros));
  }

  private TableState forPlain(SqlOverHttp within, String name, Purpose purpose, long oldestMicros)
      throws SqlFailure, InterruptedException {
    TableState state = fetch(within, name, purpose, isOld(oldestMicros), false);
    if (state.lacksRecord()) {
      state = state.with(RecordedTypes.forWrite(within, server, state));
      use(name).state = state;
    }
    return state;
  }

  /** Whether rows of this time need the table's partitions and its TTL. */
  public boolean isOld(long micros) {
    return micros < ReadOnlyPartitions.horizon(clock);
  }

  /**
   * Looks up all that the sink needs to encode rows, with the recorded types and the retention
   * floor.
   *
   * @param recheck whether the table has refused a row
   * @param old whether it has rows that are {@linkplain #isOld old}
   * @param patient whether to wait as long as for any statement
   * @return null if the server does not tell within a moment, and the caller is not patient; or if
   *     SQL is withdrawn from the login, which leaves the table to the send loop
   */
  public TableState forRows(TableSpec spec, boolean recheck, boolean old, boolean patient)
      throws SqlFailure, InterruptedException {
    TableState last = recheck ? null : get(spec.table());
    TableState known = last != null && old && last.readOnly().unknownBefore() > 0 ? null : last;
    boolean types = spec.sparkTypes() != null;
    if (known != null && (known.recorded() != null || !types)) {
      return known;
    }
    Purpose purpose = recheck ? Purpose.WRITE : Purpose.FIRST_ROW;
    Question question =
        within -> {
          long asked = clock.nanoTime();
          TableState state =
              known != null ? known : fetch(within, spec.table(), purpose, old, types);
          if (known == null) {
            use(spec.table()).askedByTask = asked - RECENT_NANOS;
          }
          return put(
              server,
              spec,
              types ? state.with(RecordedTypes.forWrite(within, server, state)) : state);
        };
    try {
      return patient ? question.ask(sql) : briefly(question);
    } catch (SqlFailure e) {
      if (e.isWithdrawn() && !(e.isExpiredLogin() && spec.mustBeChecked())) {
        return null;
      }
      throw e;
    }
  }

  /** Statements about a table's rows. */
  public interface Inquiry {
    void of(StoredValues server) throws SqlFailure, InterruptedException;
  }

  /** Runs an inquiry, unless the server is unavailable. It ends if an answer takes long. */
  public void inquire(TableState table, Inquiry inquiry) throws InterruptedException {
    briefly(within -> {
      inquiry.of(new StoredValues(within, server, table.table()));
      return table;
    });
  }

  /** For statements that may take as long as any other. Takes a table that was looked up. */
  public StoredValues valuesOf(TableState table) {
    return new StoredValues(sql, server, table.table());
  }

  private interface Question {
    TableState ask(SqlOverHttp sql) throws SqlFailure, InterruptedException;
  }

  private TableState briefly(Question question) throws InterruptedException {
    try {
      return server == null || clock.nanoTime() - silentUntil < 0
          ? null
          : question.ask(sql.within(ANSWER_MILLIS));
    } catch (SqlFailure e) {
      LOG.debug("Cannot look up a table on {}: {}", server, e.describe());
      silentUntil = clock.nanoTime() + SILENCE_NANOS;
      return null;
    }
  }

  /**
   * Without SQL, the table stays as it was last seen.
   *
   * @param types whether the rows cannot be encoded without the recorded types
   */
  private TableState fetch(
      SqlOverHttp within, String name, Purpose purpose, boolean old, boolean types)
      throws SqlFailure, InterruptedException {
    KnownTable table = use(name);
    long since = clock.nanoTime() - (purpose == Purpose.FIRST_ROW ? RECENT_NANOS : 0);
    Set<String> own = Set.of(table.name);
    var need = new TableCache.Need(purpose, since, validFrom, Set.of(), old ? own : Set.of(), true);
    TableState state = table.state;
    try {
      state = TableCache.of(within, server).lookUp(own, need).tables().get(table.name).orThrow();
    } catch (SqlFailure e) {
      boolean unknown = state == null && (types ? e.isWithdrawn() : e.isExpiredLogin());
      if (!e.isNoSql() || unknown) {
        throw e;
      }
      state = state == null ? TableState.MISSING : state.with(state.readOnly().asFarAsKnown());
    }
    table.state = state;
    table.stale = false;
    return state;
  }

  TableState put(Endpoint endpoint, TableSpec spec, TableState state) {
    KnownTable table = use(spec.table());
    if (state.table() != null) {
      table.floor.update(state, TableCache.of(sql, endpoint).release(), spec);
    }
    table.state = state;
    table.stale = false;
    return state;
  }

  /** The earliest time of what may be taken from the {@link TableCache}. */
  long validFrom() {
    return validFrom;
  }

  synchronized void distrustBefore(long time) {
    validFrom = TableCache.later(validFrom, time);
  }

  /** Forgets how the tables were seen, for a run that began at this time. */
  synchronized void clear(long began) {
    validFrom = began;
    for (Map<String, KnownTable> tables : List.of(inUse, idle)) {
      for (KnownTable table : tables.values()) {
        table.state = null;
        table.askedByTask = null;
        table.floor = new RetentionFloor();
      }
    }
  }
}
