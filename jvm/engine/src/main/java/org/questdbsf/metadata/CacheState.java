package org.questdbsf.metadata;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.metadata.TableCache.Log;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.qwp.Names;

/**
 * The shared state behind the {@link TableCache} of a host. Callers hold its monitor, but never
 * during a request.
 */
final class CacheState {
  /** A table that nobody asks for in this time, and that of four listings, is no longer in use. */
  private static final long USE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** A statement has four lists of names. Above this size, their common prefix stands for them. */
  private static final int MAX_LIST_BYTES = 1000;

  final LookupPacer pacer;
  final Set<CacheEntry> inUse = new LinkedHashSet<>();
  volatile ServerRelease release = ServerRelease.UNKNOWN;
  volatile long validFrom;
  volatile boolean hidesLogs; // wal_tables() is refused for good
  private final NavigableMap<String, CacheEntry> all = new TreeMap<>();
  private final long never;
  private String listedPrefix;
  private long prefixListedAt;
  private long ownChanges; // of the record, since the last listing
  private long lastForeignChange; // the record's log has none after this transaction

  /** The tables of a listing: those with a prefix, or else those with these names. */
  record Scope(Set<String> names, String prefix) {
    static Scope of(SortedSet<String> names, boolean withNeighbours) {
      Scope exact = new Scope(names, null);
      if (!withNeighbours && UnionQuery.bytes(exact.where("table_name")) <= MAX_LIST_BYTES) {
        return exact;
      }
      String first = names.first();
      int length = 0;
      while (length < first.length()
          && first.charAt(length) <= 'z'
          && names.last().regionMatches(0, first, 0, length + 1)) {
        length++;
      }
      return new Scope(Set.of(), first.substring(0, length));
    }

    /** Selects the tables by a column that has their names. */
    String condition(String column) {
      return prefix != null
          ? "starts_with(lower(%s),%s)".formatted(column, Sql.literal(prefix))
          : names.stream()
              .map(Sql::literal)
              .collect(Collectors.joining(",", "lower(" + column + ") IN (", ")"));
    }

    /** Also selects the record of types. */
    String where(String column) {
      return "".equals(prefix)
          ? ""
          : " WHERE %s OR %s='%s'".formatted(condition(column), column, RecordedEntries.TABLE);
    }
  }

  CacheState(long now) {
    pacer = new LookupPacer(now);
    validFrom = now;
    never = now - 1;
  }

  CacheEntry get(String name) {
    return all.computeIfAbsent(
        name,
        key -> {
          CacheEntry table = new CacheEntry(name, never);
          if (listedPrefix != null && name.startsWith(listedPrefix)) {
            table.listed(null, prefixListedAt);
          }
          return table;
        });
  }

  boolean hasRecord() {
    return get(RecordedEntries.TABLE).entry != null;
  }

  /** The tables that the last listing by prefix has covered, beginning at a name. */
  Stream<CacheEntry> neighbours(String name) {
    return Stream.concat(all.tailMap(name).values().stream(), all.headMap(name).values().stream())
        .filter(table -> listedPrefix != null && table.name.startsWith(listedPrefix));
  }

  boolean isInUse(CacheEntry table, long now) {
    return now - table.usedAt <= USE_NANOS + 4 * pacer.lastNanos();
  }

  /** Forgets the tables that nobody asks for. */
  void prune(long now) {
    inUse.removeIf(table -> !isInUse(table, now));
    if (all.values()
        .removeIf(table -> now - TableCache.later(table.usedAt, table.listedAt) > KEEP_NANOS)) {
      listedPrefix = null;
    }
  }

  /** Forgets a table unless somebody has asked for it since this time. */
  void forget(String name, long since) {
    CacheEntry table = all.get(name);
    if (table != null && table.usedAt - since < 0) {
      all.remove(name);
      inUse.remove(table);
      listedPrefix = null;
    }
  }

  /** Takes the rows of a listing that began at this time, and the positions of their logs. */
  void listed(Scope scope, List<Row> rows, List<Row> logs, long at) {
    Map<String, TableEntry> found = new HashMap<>();
    Set<String> covered =
        scope.prefix == null
            ? scope.names
            : all.subMap(scope.prefix, scope.prefix + Character.MAX_VALUE).keySet();
    covered.forEach(name -> found.put(name, null));
    found.put(RecordedEntries.TABLE, null);
    rows.forEach(row -> found.put(Names.fold(row.name()), TableEntry.of(row)));
    Map<String, Row> positions = new HashMap<>();
    logs.forEach(row -> positions.put(Names.fold(row.name()), row));
    CacheEntry record = get(RecordedEntries.TABLE);
    boolean replaced = !Objects.equals(record.entry, found.get(RecordedEntries.TABLE));
    Log before = record.log.position(at);
    for (Map.Entry<String, TableEntry> one : found.entrySet()) {
      CacheEntry table = get(one.getKey());
      table.listed(one.getValue(), at);
      table.log.listed(positions.get(table.name), !table.missing && table.entry.suspended(), at);
    }
    followRecord(replaced, before, record.log.position(at));
    if (scope.prefix != null) {
      listedPrefix = scope.prefix;
      prefixListedAt = at;
    }
  }

  void recordWritten(TableDescription table, List<Row> rows) {
    ownChanges++;
    all.values().forEach(cached -> cached.recordWritten(table, rows));
  }

  /**
   * Forgets what the record has said if somebody else has changed it. Our own changes are already
   * in the answers, and reading them back would make the server map a partition for each table.
   * They are told apart by their number, so a change whose reply was lost counts as another's.
   */
  private void followRecord(boolean replaced, Log before, Log now) {
    boolean foreign = replaced || now.logged() != before.logged() + ownChanges;
    ownChanges = 0;
    lastForeignChange = foreign ? now.logged() : lastForeignChange;
    if (foreign || now.applied() != before.applied()) {
      boolean byOthers = foreign || before.applied() < lastForeignChange;
      all.values().forEach(table -> table.recordChanged(byOthers));
    }
  }
}
