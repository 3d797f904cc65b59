package org.questdbsf.spark.monitor.state;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.runtime.LruMap;

/**
 * Keeps the tables of batch writes that the driver has forgotten (evicted) before {@link
 * org.questdbsf.spark await_visible} saw their rows. The next wait must still ask about those
 * tables.
 *
 * <p>A caller is the application or a Spark Connect client. A client waits for its own writes, and
 * the application for all.
 */
final class EvictedTables {
  private static final int MAX_CALLERS = 4096;

  private final Map<Caller, WrittenTables> byCaller = new LruMap<>(MAX_CALLERS);

  private long evictions;

  void add(Caller writer, List<WrittenTables.OnServer> tables) {
    byCaller.computeIfAbsent(writer, key -> new WrittenTables()).addAll(tables);
    evictions++;
  }

  /** How many writes were ever added. A wait notes this number for {@link #confirm}. */
  long evictions() {
    return evictions;
  }

  /** What a caller must wait for: of one table, or of all tables if {@code table} is null. */
  List<WrittenTables.OnServer> copy(Caller caller, @Nullable String table) {
    return coveredBy(caller).flatMap(tables -> tables.copy(table).stream()).toList();
  }

  /**
   * Removes what {@link #copy} has returned, after a wait has seen the rows. Removes nothing if a
   * write was added during the wait, because the wait may not have covered its rows.
   */
  void confirm(Caller caller, @Nullable String table, long evictionsBeforeWait) {
    if (evictionsBeforeWait == evictions) {
      coveredBy(caller).forEach(tables -> tables.remove(table));
    }
  }

  void clear() {
    byCaller.clear();
  }

  private Stream<WrittenTables> coveredBy(Caller caller) {
    return byCaller.entrySet().stream()
        .filter(entry -> caller.covers(entry.getKey()))
        .map(Map.Entry::getValue);
  }
}
