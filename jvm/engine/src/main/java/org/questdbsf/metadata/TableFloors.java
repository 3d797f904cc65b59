package org.questdbsf.metadata;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.questdbsf.metadata.WalMetadata.Position;

/**
 * Remembers each table's <i>floor</i>, the last transaction that a statement must see, and waits
 * for it.
 *
 * <p>QuestDB commits a transaction to a table's WAL, and applies it later. After a crash, a server
 * in the adaptive commit mode rolls its tables back and replays their WALs, while queries silently
 * see the older state. Only the floor is awaited, and not the whole WAL, so that neither a feed nor
 * a later suspension holds a statement up.
 *
 * <p>The caller asks for the positions and moves the floors, because only it knows on which
 * connection a position proves something, and what it has seen since.
 */
public final class TableFloors {
  /** Waits until a table has applied a transaction, or throws TABLE_SUSPENDED. */
  public interface Waiter<E extends Exception> {
    void awaitTransaction(String table, long transaction) throws E, InterruptedException;
  }

  private static final long NONE = -1;

  private final Map<String, Long> floors;

  private TableFloors(Map<String, Long> floors) {
    this.floors = floors;
  }

  /** Starts without floors. Thread-safe; takes names as the server spells them. */
  public static TableFloors shared() {
    return new TableFloors(new ConcurrentHashMap<>());
  }

  /** Starts with the positive ones of these floors. For one thread; takes names in any case. */
  public static TableFloors startingAt(Map<String, Long> known) {
    Map<String, Long> floors = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    floors.putAll(known);
    floors.values().removeIf(floor -> floor <= 0);
    return new TableFloors(floors);
  }

  /** The tables that have a floor now. */
  public List<String> tables() {
    return List.copyOf(floors.keySet());
  }

  /** Null if the table has no floor. */
  public Long get(String table) {
    return floors.get(table);
  }

  public void set(String table, long floor) {
    floors.put(table, floor);
  }

  /** Whether a table shows less than its floor. */
  public boolean isBelow(String table, Position now) {
    return now.applied() < floors.getOrDefault(table, NONE);
  }

  /**
   * Waits until a table has applied its floor. After a power cut, or if another table has taken the
   * name, the WAL may end before the floor, and then its end is enough.
   *
   * @param wholeLog whether to wait for all that the WAL holds now instead
   * @return the transaction that was required; there was no wait if {@code now} includes it
   */
  public <E extends Exception> long await(
      String table, Position now, boolean wholeLog, Waiter<E> waiter)
      throws E, InterruptedException {
    long required =
        wholeLog ? now.logged() : Math.min(now.logged(), floors.getOrDefault(table, NONE));
    if (now.applied() < required) {
      waiter.awaitTransaction(table, required);
    }
    return required;
  }
}
