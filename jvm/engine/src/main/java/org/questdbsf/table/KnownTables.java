package org.questdbsf.table;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.RecordedTypes;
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
 * The tables as a producer knows them, so that it can refuse a row before it enters the ring. The
 * send loop refreshes the entries, and a producer may also ask the server. Thread-safe.
 */
public final class KnownTables {
  /** A frame may rely on a lookup of this age even after a pause, so its checks may too. */
  static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Logger LOG = EscapingLogger.of(KnownTables.class);
  private static final long ANSWER_MILLIS = 2000;

  /** After a failed lookup, producers that need not wait leave the server alone for this long. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final SqlOverHttp sql;
  private final Clock clock;
  private final Map<String, TableState> states = new ConcurrentHashMap<>();
  private final Map<String, RetentionFloor> floors = new ConcurrentHashMap<>();
  private volatile Endpoint server;
  private volatile long silentUntil;
  private volatile long validFrom;

  KnownTables(SqlOverHttp sql) {
    this.sql = sql;
    this.clock = sql.context().clock();
    this.silentUntil = clock.nanoTime();
    this.validFrom = silentUntil;
  }

  /** Sets the server to ask. Until then nothing is looked up. */
  public void ask(Endpoint endpoint) {
    server = endpoint;
    silentUntil = clock.nanoTime();
  }

  /** The table as last seen, or null. */
  public TableState get(String table) {
    return states.get(Names.fold(table));
  }

  /** Returns the table's retention floor, which stays valid across reconnects. */
  public RetentionFloor floor(String table) {
    return floors.computeIfAbsent(Names.fold(table), name -> new RetentionFloor());
  }

  /** The table as last seen, or else as the server tells within a moment; null if it does not. */
  public TableState seen(String table) throws InterruptedException {
    TableState known = get(table);
    return known != null
        ? known
        : briefly(within -> fetch(within, table, Purpose.FIRST_ROW, RECENT_NANOS));
  }

  /**
   * Asks again about a table that has refused a row; null if the server does not tell within a
   * moment.
   */
  public TableState recheck(String table) throws InterruptedException {
    return briefly(within -> fetch(within, table, Purpose.BACKFILL, 0));
  }

  /**
   * Looks up all that the sink needs to encode rows, with the recorded types and the retention
   * floor.
   *
   * @param recheck whether the table has refused a row
   * @param patient whether to wait as long as for any statement
   * @return null if the server does not tell within a moment, and the caller is not patient
   */
  public TableState forRows(TableSpec spec, boolean recheck, boolean patient)
      throws SqlFailure, InterruptedException {
    TableState known = recheck ? null : get(spec.table());
    if (known != null && (known.recorded() != null || spec.sparkTypes() == null)) {
      return known;
    }
    Question question =
        within -> {
          TableState state =
              known != null
                  ? known
                  : fetch(
                      within,
                      spec.table(),
                      recheck ? Purpose.BACKFILL : Purpose.FIRST_ROW,
                      recheck ? 0 : RECENT_NANOS);
          return put(
              server,
              spec,
              spec.sparkTypes() == null
                  ? state
                  : state.with(RecordedTypes.forWrite(within, server, state)));
        };
    return patient ? question.ask(sql) : briefly(question);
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

  private TableState fetch(SqlOverHttp within, String table, Purpose purpose, long maxAge)
      throws SqlFailure, InterruptedException {
    TableState state = TableState.MISSING;
    try {
      state =
          TableCache.of(within, server)
              .state(table, purpose, clock.nanoTime() - maxAge, validFrom)
              .orThrow();
    } catch (SqlFailure e) {
      if (!e.isNoSql()) {
        throw e;
      }
    }
    states.put(Names.fold(table), state);
    return state;
  }

  TableState put(Endpoint endpoint, TableSpec spec, TableState state) {
    if (state.table() != null) {
      floor(spec.table()).update(state, TableCache.of(sql, endpoint).release(), spec.ttl());
    }
    states.put(Names.fold(spec.table()), state);
    return state;
  }

  /** The earliest time of what may be taken from the {@link TableCache}. */
  long validFrom() {
    return validFrom;
  }

  synchronized void distrustBefore(long time) {
    validFrom = TableCache.later(validFrom, time);
  }

  /** Forgets all tables, for a run that began at this time. */
  synchronized void clear(long began) {
    validFrom = began;
    states.clear();
    floors.clear();
  }
}
