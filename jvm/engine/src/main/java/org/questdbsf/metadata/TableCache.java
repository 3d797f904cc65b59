package org.questdbsf.metadata;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;

/**
 * What a context knows of one host's tables and release. Every caller says how old an answer may
 * be: the statement behind it began no earlier than a given time. A caller that needs a newer one
 * waits for the SQL connection and then looks again, so one statement serves all that waited. Times
 * are clock nanoseconds. Thread-safe.
 */
public final class TableCache {
  /** Why tables are looked up, which decides what {@link TableLookup} asks. */
  public enum Purpose {
    /** Only which table has the name, and the position of its log. */
    IDENTITY,
    /** Also its columns. */
    DESCRIPTION,
    /** Also its recorded types, and whether its log is applied. */
    READ,
    /** What decides how rows are written to it, as do the following. */
    WRITE,
    /** For a producer that meets its tables one by one, so others are read ahead. */
    FIRST_ROW,
    /** For a new connection. This and the following also list the tables of other senders. */
    CONNECTION,
    /** Before a frame. This and the following are paced. */
    FRAME,
    /** To decide an OK, for which older columns will do. */
    OK;

    boolean atLeast(Purpose other) {
      return compareTo(other) >= 0;
    }
  }

  /**
   * What a caller needs.
   *
   * @param since how new the tables' identities and columns must be
   * @param runBegan how new everything else must be
   * @param suspects tables whose columns and keys must be asked for anew. That also shows that they
   *     exist, since servers list a dropped one for a moment
   * @param backfilled tables for which there are rows before the {@link ReadOnlyPartitions#horizon}
   * @param types whether the recorded types are needed
   * @param busy whether frames are in flight, for which a long log may be settled less recently
   * @param extended tables whose pending changes must be counted, since they may be the caller's
   *     own
   */
  public record Need(
      Purpose purpose,
      long since,
      long runBegan,
      Set<String> suspects,
      Set<String> backfilled,
      boolean types,
      boolean busy,
      Set<String> extended) {
    /** The need of a caller that has no frames in flight. */
    public Need(
        Purpose purpose,
        long since,
        long runBegan,
        Set<String> suspects,
        Set<String> backfilled,
        boolean types) {
      this(purpose, since, runBegan, suspects, backfilled, types, false, Set.of());
    }

    /** The need of a caller that has no old rows, and sends no frames yet. */
    public Need(Purpose purpose, long since, long runBegan, Set<String> suspects) {
      this(purpose, since, runBegan, suspects, Set.of(), true);
    }
  }

  /**
   * The position of a table's write-ahead log, in transactions.
   *
   * @param settled whether the columns include all changes that were logged when the lookup was due
   * @param changing whether the log is known to hold a change of columns that is not applied
   * @param changes what a scan since the lookup was due has counted, or null
   */
  public record Log(
      long applied, long logged, boolean settled, boolean changing, Changes changes) {}

  /** How many changes of columns a scan of the log has found beyond the columns, and when. */
  public record Changes(long count, long at) {}

  /** A table's last transaction. */
  public record WalEnd(long tableId, long logged) {}

  /**
   * The state of several tables, by lower-case name.
   *
   * @param began when the earliest statement that listed one of them began
   * @param nanos how long such a statement takes
   * @param serverNanos the part of that which is not due to the distance
   */
  public record Lookup(
      Map<String, TableState> tables,
      Map<String, Log> logs,
      long began,
      long nanos,
      long serverNanos) {}

  private final SqlOverHttp sql;
  private final Endpoint host;
  private final Clock clock;
  private final CacheState tables;

  private TableCache(SqlOverHttp sql, Endpoint host) {
    this.sql = sql;
    this.host = host;
    this.clock = sql.context().clock();
    this.tables =
        sql.server().host(host).part(CacheState.class, () -> new CacheState(clock.nanoTime()));
  }

  /** The cache of a host, which asks with this client's time-outs. */
  public static TableCache of(SqlOverHttp sql, Endpoint host) {
    return new TableCache(sql, host);
  }

  /** The release as of the last listing, each of which asks for it. */
  public ServerRelease release() {
    return tables.release;
  }

  /** Forgets what came through a connection that is this old: it may lead to another server. */
  public void reconnectIfDialedBy(long time) {
    if (sql.disconnectIfDialedBy(host, time)) {
      tables.validFrom = clock.nanoTime();
      ServerLimits.forget(sql, host);
    }
  }

  /** A table's entry as of now; empty if there is no such table. */
  public Optional<TableEntry> entry(String name) throws SqlFailure, InterruptedException {
    now(name, Purpose.IDENTITY);
    synchronized (tables) {
      return Optional.ofNullable(tables.get(Names.fold(name)).entry);
    }
  }

  /** Where a table's WAL ended at its last listing, however old; empty if there is none. */
  public Optional<WalEnd> lastWalEnd(String name) {
    synchronized (tables) {
      CacheEntry table = tables.get(Names.fold(name));
      return Optional.ofNullable(table.entry)
          .map(entry -> new WalEnd(entry.id(), table.log.logged()));
    }
  }

  /** Describes a table or a view as of now. Its name may be in any case. */
  public Optional<TableDescription> describe(String name) throws SqlFailure, InterruptedException {
    return Optional.ofNullable(now(name, Purpose.DESCRIPTION).orThrow().table());
  }

  /** What a read needs of a table, as of now. */
  public TableState current(String name) throws SqlFailure, InterruptedException {
    return now(name, Purpose.READ).orThrow();
  }

  private TableState now(String name, Purpose purpose) throws SqlFailure, InterruptedException {
    long now = clock.nanoTime();
    return state(name, purpose, now, now);
  }

  /** Looks up one table; see {@link Need}. */
  public TableState state(String name, Purpose purpose, long since, long runBegan)
      throws SqlFailure, InterruptedException {
    String key = Names.fold(name);
    return lookUp(List.of(key), new Need(purpose, since, runBegan, Set.of())).tables.get(key);
  }

  /** Looks up tables by their lower-case names. */
  public Lookup lookUp(Collection<String> names, Need need)
      throws SqlFailure, InterruptedException {
    return new TableLookup(sql, host, tables, names, need, /* prefixed= */ null).run();
  }

  /** Looks up a table by its lower-case name. Asks about the prefix too, for a later write. */
  public Lookup lookUpForRead(String name, String prefix) throws SqlFailure, InterruptedException {
    long now = clock.nanoTime();
    Need need = new Need(Purpose.READ, now, now, Set.of());
    return new TableLookup(sql, host, tables, List.of(name), need, aboutPrefix(prefix)).run();
  }

  private static String aboutPrefix(String prefix) {
    return "table_name,null,false FROM tables() WHERE starts_with(lower(table_name),lower(%s))"
        .formatted(Sql.literal(prefix));
  }

  /** Makes each listing for a write to only this table ask about the prefix, as a read's does. */
  public void watchPrefix(String name, String prefix) {
    synchronized (tables) {
      CacheEntry table = tables.get(Names.fold(name));
      table.prefixed = aboutPrefix(prefix);
      table.usedAt = clock.nanoTime();
    }
  }

  /** False if a lookup of the table since this time has found no table with its prefix. */
  public boolean mayHavePrefixed(String name, long since) {
    synchronized (tables) {
      Long ruledOut = tables.get(Names.fold(name)).noPrefixedAt;
      return ruledOut == null || ruledOut - since < 0;
    }
  }

  /** The server's views, if a lookup has asked about the table's prefix since this time. */
  public Optional<ViewCensus> viewCensus(String name, long since) {
    synchronized (tables) {
      CacheEntry table = tables.get(Names.fold(name));
      return Optional.ofNullable(table.views).filter(unused -> table.viewsAt - since >= 0);
    }
  }

  /**
   * Takes the record's rows about a table, as a statement has read them that began at a time. Call
   * it and the next before giving up the SQL connection, so that no listing comes between.
   */
  void recordRead(TableDescription table, List<Row> rows, long began) {
    synchronized (tables) {
      tables.get(Names.fold(table.name())).recordRead(table, rows, began);
    }
  }

  /** See {@link CacheEntry#recordOf}. */
  Optional<List<RecordedEntry>> recordOf(TableDescription table) {
    synchronized (tables) {
      return tables.get(Names.fold(table.name())).recordOf(table);
    }
  }

  /** Takes the rows that one transaction of this process has added to the record. */
  void recordWritten(TableDescription table, List<Row> rows) {
    synchronized (tables) {
      tables.recordWritten(table, rows);
    }
  }

  /** Forgets a table, named in lower case, unless somebody has asked for it since this time. */
  public void forget(String name, long since) {
    synchronized (tables) {
      tables.forget(name, since);
    }
  }

  /** The later of two times. */
  public static long later(long one, long other) {
    return one - other >= 0 ? one : other;
  }
}
