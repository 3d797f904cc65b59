package org.questdbsf.table;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;

/**
 * Caches table descriptions, so that a producer can refuse a row before it enters the ring. The
 * send loop refreshes the entries, and a producer may also query the server. Only the loop decides
 * what is sent, so a stale or missing entry never changes a stored value. Thread-safe.
 */
public final class KnownTables {
  private static final Logger LOG = EscapingLogger.of(KnownTables.class);

  private static final long ANSWER_MILLIS = 1000;

  /** After a failed lookup, producers do not wait for the server again for this long. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * A table as last seen.
   *
   * @param facts null if it does not exist, or the user has no access to SQL
   * @param at the clock's time in nanoseconds
   */
  public record Entry(TableDescription facts, long at) {}

  private record Recorded(TableDescription table, Map<String, RecordedType> types) {}

  private final SqlOverHttp sql;
  private final Clock clock;
  private final Map<String, Entry> entries = new ConcurrentHashMap<>();
  private final Map<String, Recorded> recorded = new ConcurrentHashMap<>();
  private volatile Endpoint server;
  private volatile long silentUntil;
  private volatile long validFrom;

  KnownTables(SqlOverHttp sql) {
    this.sql = sql.within(ANSWER_MILLIS);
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
  public Entry get(String table) {
    return entries.get(Names.fold(table));
  }

  /**
   * Asks the server, briefly, unless the table was seen within {@code maxAgeNanos}.
   *
   * @return null if there was no answer
   */
  public Entry lookUp(String table, long maxAgeNanos) throws InterruptedException {
    Entry known = get(table);
    long now = clock.nanoTime();
    if (known != null && now - known.at < maxAgeNanos) {
      return known;
    }
    Endpoint endpoint = server;
    if (endpoint == null || now - silentUntil < 0) {
      return null;
    }
    try {
      long since = now - Math.min(maxAgeNanos, now - validFrom);
      return put(table, TableCache.of(sql, endpoint).recent(table, since).table());
    } catch (SqlFailure e) {
      if (e.isNoSql()) {
        return put(table, null);
      }
      LOG.debug("Cannot look up table '{}' on {}: {}", table, endpoint, e.describe());
      silentUntil = clock.nanoTime() + SILENCE_NANOS;
      return null;
    }
  }

  /**
   * The recorded Spark types of a table's columns. Asks the server, briefly, once for each state of
   * the table.
   *
   * @return null if there was no answer
   */
  public Map<String, RecordedType> recordedTypes(TableDescription table)
      throws InterruptedException {
    Recorded known = recorded.get(Names.fold(table.name()));
    if (known != null
        && known.table.identity().equals(table.identity())
        && known.table.columns().equals(table.columns())) {
      return known.types;
    }
    Endpoint endpoint = server;
    if (endpoint == null || clock.nanoTime() - silentUntil < 0) {
      return null;
    }
    try {
      var types = RecordedTypes.visible(sql, endpoint, table);
      recorded.put(Names.fold(table.name()), new Recorded(table, types));
      return types;
    } catch (SqlFailure e) {
      if (sql.context().warnOnce().isFirst(KnownTables.class, endpoint + " " + table.name())) {
        LOG.warn("{}", RecordedCast.unread(table, e));
      }
      if (e.isPermanent()) {
        recorded.put(Names.fold(table.name()), new Recorded(table, Map.of()));
      } else {
        silentUntil = clock.nanoTime() + SILENCE_NANOS;
      }
      return null;
    }
  }

  Entry put(String table, TableDescription facts) {
    Entry entry = new Entry(facts, clock.nanoTime());
    entries.put(Names.fold(table), entry);
    return entry;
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
    entries.clear();
    recorded.clear();
  }
}
