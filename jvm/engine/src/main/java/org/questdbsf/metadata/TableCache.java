package org.questdbsf.metadata;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;

/**
 * What a context knows of one server's tables. Every caller says how old an answer may be: the
 * statement behind it began no earlier than a given time. A caller that needs a newer one waits for
 * the SQL connection and then looks again, so one statement serves all that waited. Times are clock
 * nanoseconds. Thread-safe.
 *
 * <p>One statement lists many tables, but columns take a statement for each. So with more than
 * {@link #FEW} tables in use, a sender accepts columns that are up to a second older for every
 * {@link #FEW} tables.
 */
public final class TableCache {
  private static final int FEW = 32;
  private static final int BAD_REQUEST = 400;

  /** A frame may rely on a lookup of this age even after a pause, so its check may too. */
  private static final long RECENT_NANOS = MILLISECONDS.toNanos(100);

  /** A table that nobody asks for in this time is no longer in use. */
  private static final long EXPIRY_NANOS = SECONDS.toNanos(10);

  /** Even at nine bytes each, a URL with this many characters of names is below the limit. */
  private static final int MAX_NAME_CHARACTERS = 3000;

  /**
   * A table, and when the statement that listed it began.
   *
   * @param table null if it does not exist
   */
  public record Seen(TableDescription table, long at) {}

  /**
   * The state of several tables, by lower-case name.
   *
   * @param began when the earliest statement that listed one of them began
   * @param nanos how long such a lookup takes
   */
  public record Lookup(
      long began,
      long nanos,
      Map<String, TableEntry> existing,
      Map<String, TableColumns> columns) {}

  /** A table's entry; null if there was none. */
  private record Listed(TableEntry entry, long at) {}

  /** A table's columns, and the answers that {@link #once} keeps with them. */
  private record Described(
      String identity, TableColumns columns, long at, Map<String, Object> answers) {}

  /** The shared state. Only the holder of the SQL connection changes what the server has said. */
  private static final class Tables {
    final Map<String, Long> inUse = new ConcurrentHashMap<>(); // when each was last asked for
    final Map<String, Listed> listed = new ConcurrentHashMap<>();
    final Map<String, Described> described = new ConcurrentHashMap<>();
    final LookupPacer pacer;
    volatile long usedAt;
    volatile long validFrom;
    volatile String selected = "*";
    long allListedAt;
    long prunedAt;

    Tables(long now) {
      pacer = new LookupPacer(now);
      usedAt = validFrom = prunedAt = now;
      allListedAt = now - 1;
    }
  }

  private final SqlOverHttp sql;
  private final Endpoint host;
  private final Clock clock;
  private final Tables tables;

  private TableCache(SqlOverHttp sql, Endpoint host, Tables tables) {
    this.sql = sql;
    this.host = host;
    this.clock = sql.context().clock();
    this.tables = tables;
  }

  /**
   * The cache of a server, which asks with this client's time-outs.
   *
   * @throws SqlFailure when the client's secret cannot be resolved
   */
  public static TableCache of(SqlOverHttp sql, Endpoint host) throws SqlFailure {
    long now = sql.context().clock().nanoTime();
    Tables tables = sql.server().host(host).part(Tables.class, () -> new Tables(now));
    return new TableCache(sql, host, tables);
  }

  private static boolean isStale(long time, long now) {
    return now - time > EXPIRY_NANOS;
  }

  /** Forgets what came through a connection that is this old: it may lead to another server. */
  public void reconnectIfDialedBy(long time) {
    if (sql.disconnectIfDialedBy(host, time)) {
      tables.validFrom = clock.nanoTime();
      tables.selected = "*";
    }
  }

  /** A table's entry as of now; empty if there is no such table. */
  public Optional<TableEntry> entry(String name) throws SqlFailure, InterruptedException {
    long now = clock.nanoTime();
    return Optional.ofNullable(listed(Names.fold(name), now, now, false).entry);
  }

  /** Describes a table or a view as of now. Its name may be in any case. */
  public Optional<TableDescription> describe(String name) throws SqlFailure, InterruptedException {
    long now = clock.nanoTime();
    return Optional.ofNullable(describe(Names.fold(name), now, now, false).table);
  }

  /** Describes a table for a sender, from recent answers that are no older than {@code since}. */
  public Seen recent(String name, long since) throws SqlFailure, InterruptedException {
    String key = Names.fold(name);
    long now = clock.nanoTime();
    tables.inUse.put(key, now);
    long slack = slack();
    long listedSince = now - (slack > 0 ? SECONDS.toNanos(1) : RECENT_NANOS);
    long columnsSince = now - Math.max(slack, RECENT_NANOS);
    return describe(key, later(since, listedSince), later(since, columnsSince), slack > 0);
  }

  private long slack() {
    int count = tables.inUse.size();
    return count > FEW ? SECONDS.toNanos(count) / FEW : 0;
  }

  private Seen describe(String key, long listedSince, long columnsSince, boolean many)
      throws SqlFailure, InterruptedException {
    Listed listed = listed(key, listedSince, clock.nanoTime(), many);
    while (listed.entry != null) {
      TableEntry entry = listed.entry;
      try {
        TableColumns columns = described(key, entry, columnsSince).columns;
        Listed record = tables.listed.get(RecordedTypes.TABLE);
        boolean besideRecord = record == null || record.entry != null;
        return new Seen(entry.describe(columns, isSuspended(entry), besideRecord), listed.at);
      } catch (SqlFailure e) {
        // The table may have been dropped and recreated between two statements.
        long now = clock.nanoTime();
        listed = e.httpStatus() == BAD_REQUEST ? listed(key, now, now, false) : listed;
        if (listed.entry != null && listed.entry.identity().equals(entry.identity())) {
          if (!e.isTableMissing()) {
            throw e;
          }
          break; // servers list a table for a moment after it was dropped
        }
      }
    }
    return new Seen(null, listed.at);
  }

  private boolean isSuspended(TableEntry entry) throws SqlFailure, InterruptedException {
    if (entry.suspended() != null || !entry.walEnabled()) {
      return Boolean.TRUE.equals(entry.suspended());
    }
    String query = "SELECT suspended FROM wal_tables() WHERE name = " + Sql.literal(entry.name());
    return sql.query(host, query).rows().stream().anyMatch(row -> row.contains(true));
  }

  /**
   * Lists one table. That it is missing is believed only as of {@code missingSince}, since a caller
   * may then fail or create it.
   *
   * @param many whether so many tables are in use that it pays to list all
   */
  private Listed listed(String key, long since, long missingSince, boolean many)
      throws SqlFailure, InterruptedException {
    return shared(
        () -> tables.listed.get(key),
        known -> isFresh(known.at, known.entry == null ? missingSince : since),
        () -> {
          list(Set.of(key), many && !isFresh(tables.allListedAt, since));
          return tables.listed.get(key);
        });
  }

  /** Returns what is known if it serves, now or after the wait for the connection; else asks. */
  private <T> T shared(Supplier<T> known, Predicate<T> serves, SqlOverHttp.Statements<T> ask)
      throws SqlFailure, InterruptedException {
    T before = known.get();
    if (before != null && serves.test(before)) {
      return before;
    }
    return sql.exclusively(
        host,
        () -> {
          T after = known.get();
          return after != null && serves.test(after) ? after : ask.run();
        });
  }

  /**
   * Looks up the tables of a sender. A new listing covers all tables in use, and is paced.
   *
   * @param names in lower case
   * @param columns whether the columns are needed too
   * @param suspects tables whose columns must be read after the listing, to show that they exist
   */
  public Lookup lookUp(Collection<String> names, long since, boolean columns, Set<String> suspects)
      throws SqlFailure, InterruptedException {
    long asked = clock.nanoTime();
    names.forEach(name -> tables.inUse.put(name, asked));
    Map<String, Listed> listing = listing(names, since);
    while (listing == null) {
      NANOSECONDS.sleep(tables.pacer.untilNext(clock.nanoTime()));
      listing = sql.exclusively(host, () -> listIfDue(names, since));
    }
    long listedAt = clock.nanoTime();
    long began = listedAt;
    long columnsSince = since - slack();
    Map<String, TableEntry> existing = new HashMap<>();
    Map<String, TableColumns> read = new HashMap<>();
    for (String name : names) {
      Listed listed = listing.get(name);
      began = listed.at - began < 0 ? listed.at : began;
      if (listed.entry == null) {
        continue;
      }
      existing.put(name, listed.entry);
      try {
        if (columns || suspects.contains(name)) {
          long from = suspects.contains(name) ? listed.at : columnsSince;
          read.put(name, described(name, listed.entry, from).columns);
        }
      } catch (SqlFailure e) {
        if (e.isTableMissing()) {
          existing.remove(name);
        } else if (!e.isStatementError()) { // else it is being dropped
          throw e;
        }
      }
    }
    // The columns of many tables are read rarely, so that time says little about the next lookup.
    long forColumns = Math.min(clock.nanoTime() - listedAt, 2 * RECENT_NANOS);
    return new Lookup(began, tables.pacer.lastNanos() + forColumns, existing, read);
  }

  /** Returns null unless all the tables were listed since then. */
  private Map<String, Listed> listing(Collection<String> names, long since) {
    Map<String, Listed> found = new HashMap<>();
    for (String name : names) {
      Listed listed = tables.listed.get(name);
      if (listed == null || !isFresh(listed.at, since)) {
        return null;
      }
      found.put(name, listed);
    }
    return found;
  }

  private Map<String, Listed> listIfDue(Collection<String> names, long since)
      throws SqlFailure, InterruptedException {
    long began = clock.nanoTime();
    if (listing(names, since) == null && tables.pacer.untilNext(began) <= 0) {
      Set<String> all = new HashSet<>(names);
      tables.inUse.values().removeIf(asked -> isStale(asked, began));
      all.addAll(tables.inUse.keySet());
      try {
        list(all, false);
      } finally {
        tables.pacer.record(began, clock.nanoTime());
      }
    }
    return listing(names, since);
  }

  /**
   * Lists these tables and the record of types, or all tables if asked or if the names are many.
   */
  private void list(Set<String> names, boolean all) throws SqlFailure, InterruptedException {
    Set<String> wanted = new HashSet<>(names);
    wanted.add(RecordedTypes.TABLE);
    String literals = wanted.stream().map(Sql::literal).collect(Collectors.joining(", "));
    boolean whole = all || literals.length() > MAX_NAME_CHARACTERS;
    if (whole && tables.selected.equals("*")) {
      list(Set.of(), false); // learns which columns the server has
    }
    String selected = tables.selected;
    tables.selected = "*"; // after a failure, another version may be behind the address
    long began = clock.nanoTime();
    String where = whole ? "" : " WHERE lower(table_name) IN (" + literals + ")";
    SqlResult found = sql.query(host, "SELECT " + selected + " FROM tables()" + where);
    List<String> known = TableEntry.COLUMNS.stream().filter(found.columns()::contains).toList();
    tables.selected = known.isEmpty() ? "*" : String.join(", ", known);
    prune(began);
    for (int row = 0; row < found.rows().size(); row++) {
      TableEntry entry = new TableEntry(found, row);
      String key = Names.fold(String.valueOf(entry.name()));
      tables.listed.put(key, new Listed(entry, began));
      wanted.remove(key);
    }
    wanted.forEach(missing -> tables.listed.put(missing, new Listed(null, began)));
    tables.allListedAt = whole ? began : tables.allListedAt;
  }

  private void prune(long now) {
    if (isStale(tables.prunedAt, now)) {
      tables.prunedAt = now;
      tables.inUse.values().removeIf(asked -> isStale(asked, now));
      tables.listed.values().removeIf(listed -> isStale(listed.at, now));
      tables.described.keySet().retainAll(tables.inUse.keySet());
    }
  }

  private Described described(String key, TableEntry entry, long since)
      throws SqlFailure, InterruptedException {
    return shared(
        () -> tables.described.get(key),
        known -> isFresh(known.at, since) && known.identity.equals(entry.identity()),
        () -> {
          long began = clock.nanoTime();
          var columns = TableColumns.of(sql.query(host, TableColumns.query(entry.name())));
          var found = new Described(entry.identity(), columns, began, new ConcurrentHashMap<>());
          tables.described.put(key, found);
          return found;
        });
  }

  /** Asks a further question about a table, once for each time that its columns are read. */
  @SuppressWarnings("unchecked") // each question has one type of answer
  public <T> T once(TableDescription table, String question, SqlOverHttp.Statements<T> ask)
      throws SqlFailure, InterruptedException {
    Described known = tables.described.get(Names.fold(table.name()));
    if (known == null
        || !known.identity.equals(table.identity())
        || !known.columns.types().equals(table.columns())) {
      return ask.run();
    }
    return shared(
        () -> (T) known.answers.get(question),
        answer -> true,
        () -> {
          T answer = ask.run();
          known.answers.put(question, answer);
          return answer;
        });
  }

  private boolean isFresh(long at, long since) {
    return at - later(since, tables.validFrom) >= 0;
  }

  /** The later of two times. */
  public static long later(long one, long other) {
    return one - other >= 0 ? one : other;
  }
}
