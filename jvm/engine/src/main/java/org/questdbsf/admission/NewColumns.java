package org.questdbsf.admission;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;

/**
 * The columns that one connection's frames give to a table, and that no lookup has shown yet. Names
 * are folded, and times are clock nanoseconds. Loop's thread only.
 */
final class NewColumns {
  /** A column, and a frame that will add it. */
  record Addition(String column, ColumnType type, long fsn) {}

  private record Ack(long transaction, long at) {}

  private final Map<String, ColumnType> types = new HashMap<>();
  private final ArrayDeque<Addition> unacknowledged = new ArrayDeque<>(1);
  private final Map<String, Ack> acks = new HashMap<>();
  private boolean awaited;

  /** Takes new columns, unless a frame of this connection has given one of them another type. */
  boolean tryPut(Map<String, ColumnType> columns) {
    for (Map.Entry<String, ColumnType> column : columns.entrySet()) {
      if (!types.getOrDefault(column.getKey(), column.getValue()).equals(column.getValue())) {
        return false;
      }
    }
    types.putAll(columns);
    return true;
  }

  /** Records that the next frame disagrees with these columns, and waits until SQL shows them. */
  void await() {
    awaited = true;
  }

  boolean areAwaited() {
    return awaited;
  }

  /** Forgets the types, because SQL has shown them or never will. */
  void clear() {
    types.clear();
    awaited = false;
  }

  /** Records that the server will have these columns once it has acknowledged a frame. */
  void addedBy(long fsn, Map<String, ColumnType> columns) {
    unacknowledged.removeIf(earlier -> earlier.fsn == fsn); // a frame may be converted again
    columns.forEach((name, type) -> {
      if (!name.equals(TableSpec.DESIGNATED)) {
        unacknowledged.add(new Addition(name, type, fsn));
      }
    });
  }

  /** Takes the next addition that an OK through this frame covers; null if there is none. */
  Addition acknowledge(long fsn, long transaction, long now) {
    if (unacknowledged.isEmpty() || unacknowledged.peek().fsn > fsn) {
      return null;
    }
    acks.putIfAbsent(unacknowledged.peek().column, new Ack(transaction, now));
    return unacknowledged.poll();
  }

  /** Whether a fresh description lacks a column whose frame the server has applied. */
  boolean areMissingFrom(TableDescription seen, TableCache.Log log) {
    return acks.entrySet().stream()
        .anyMatch(ack ->
            ack.getValue().transaction <= log.applied() && seen.columnType(ack.getKey()).isEmpty());
  }

  /**
   * Compares the acknowledged columns with a description, and returns whether one is gone or has
   * another type. No earlier description had such a column, but the server's writer for this
   * connection does, and would apply the next frame to it.
   *
   * @param since if the log is settled, the description has all changes that were logged by this
   *     time
   */
  boolean differFrom(TableDescription seen, TableCache.Log log, long since) {
    if (acks.isEmpty() || !log.settled()) {
      return areMissingFrom(seen, log);
    }
    Map<String, String> described = new HashMap<>();
    seen.columns().forEach((name, type) -> described.put(Names.fold(name), type));
    boolean differ = false;
    for (String column : List.copyOf(acks.keySet())) {
      if (described.containsKey(column) || since - acks.get(column).at >= 0) {
        acks.remove(column);
        ColumnType added = types.remove(column);
        Optional<ColumnType> found =
            Optional.ofNullable(described.get(column)).flatMap(ColumnType::find);
        differ |= added != null && !found.equals(Optional.of(added));
      }
    }
    return differ;
  }
}
