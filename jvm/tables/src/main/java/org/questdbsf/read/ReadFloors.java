package org.questdbsf.read;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableFloors;
import org.questdbsf.metadata.WalMetadata.Position;

/**
 * Holds each query of a cursor until its tables are at their {@link TableFloors}. For one thread.
 *
 * <p>A task that first connects after a server's crash sees no failure. So each query is preceded
 * by a look at its tables on its own connection, which another crash would end.
 */
final class ReadFloors {
  private final TableFloors planned;
  private final TableFloors floors;
  private Set<String> claimTables = Set.of();

  /** Takes those of the {@link CursorSettings}. */
  ReadFloors(Map<String, Long> planned) {
    this.planned = TableFloors.startingAt(planned);
    this.floors = TableFloors.startingAt(planned);
  }

  /** See {@link NameLookup}; as of the last lookup. */
  Set<String> claimTables() {
    return claimTables;
  }

  /** Whether the last lookup has found a table at another transaction than planning did. */
  boolean hasMoved(String table) {
    return !Objects.equals(planned.get(table), floors.get(table));
  }

  /**
   * Waits until each table has reached its floor, and returns their identities by name.
   *
   * @param orElse the table to look up if none has a floor, as without a WAL; may be null
   */
  Map<String, String> awaitAll(String orElse, RunningQuery query, ServerTables server)
      throws QueryInterrupted, InterruptedException {
    Map<String, String> identities = new TreeMap<>();
    List<String> tables = floors.tables();
    for (String table : tables.isEmpty() && orElse != null ? List.of(orElse) : tables) {
      identities.put(table, await(table, false, query, server).identity());
    }
    return identities;
  }

  /**
   * Returns a table's version once it has reached its floor, and makes that version the floor.
   *
   * @param wholeLog whether to wait for all that the log holds now
   */
  TableVersion await(String table, boolean wholeLog, RunningQuery query, ServerTables server)
      throws QueryInterrupted, InterruptedException {
    TableVersion now = outsideSwap(table, query, server);
    Position position = new Position(now.applied(), now.logged());
    long required = floors.await(table, position, wholeLog, server::awaitTransaction);
    if (now.applied() < required) {
      now = outsideSwap(table, query, server);
    }
    floors.set(table, now.applied());
    return now;
  }

  /** Between the renames of a swap, the name is free or belongs to a table with a few late rows. */
  private TableVersion outsideSwap(String table, RunningQuery query, ServerTables server)
      throws QueryInterrupted, InterruptedException {
    NameLookup now = query.lookUp(table);
    for (int swaps = 0; now.mayBeSwapping() && swaps < SwapRetry.MAX_REPEATS; swaps++) {
      server.run((sql, host) -> SwapRetry.await(sql, host, table));
      NameLookup before = now;
      now = query.lookUp(table);
      if (now.version().identity().equals(before.version().identity())) {
        break;
      }
    }
    claimTables = now.claimTables();
    return now.version();
  }
}
