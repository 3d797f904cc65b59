package org.questdbsf.staged.commit;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.staged.request.StagingTables;

/**
 * Passes a table's name from one table to another, so that an overwrite can put a table with new
 * rows in place of the old one. The server cannot do that in one step. Between the two renames the
 * name is free, and another writer's row makes the server create a table with that name. Such a
 * "late table" holds acknowledged rows, so it is moved out of the way and not dropped.
 *
 * <p>The answer to a rename may be lost, so after any failure the ids of the tables tell what has
 * happened. Blocking and interruptible; one thread at a time.
 */
final class TableSwap {
  private static final long PAUSE_MILLIS = 50;
  private static final int ATTEMPTS = 20;
  private static final int MAX_LATE_TABLES = 50;

  private final SqlOverHttp sql;
  private final Endpoint host;
  private final StagingTables names;

  /** How many late tables may have been moved. A move is counted before its rename is sent. */
  private int lateTables;

  /** Set once the outgoing table may have lost the name. An undo does not clear this. */
  private boolean mayHaveRenamed;

  TableSwap(SqlOverHttp sql, Endpoint host, StagingTables names) {
    this.sql = sql;
    this.host = host;
    this.names = names;
  }

  /**
   * One of the two tables: its name while the other one has the contested name, and its id, which
   * renames do not change.
   */
  record SwapSide(String name, long id) {}

  /**
   * Moves {@code outgoing}, which has the contested name {@code names.target()}, to its own name,
   * and gives the contested name to {@code incoming}.
   */
  void exchange(SwapSide outgoing, SwapSide incoming) throws SqlFailure, InterruptedException {
    moveAside(outgoing);
    mayHaveRenamed = true;
    moveIn(incoming, outgoing);
  }

  /**
   * After a failed exchange, gives the name back. Returns whether {@code outgoing} has the name.
   */
  boolean undo(SwapSide outgoing, SwapSide incoming) {
    try {
      return moveBack(outgoing, incoming);
    } catch (SqlFailure | InterruptedException e) {
      return false;
    }
  }

  /** Whether the table may have lost its name, if only for a moment. */
  boolean mayHaveRenamed() {
    return mayHaveRenamed;
  }

  /** The names that late tables may have got. */
  List<String> lateTables() {
    return IntStream.rangeClosed(1, lateTables).mapToObj(names::late).toList();
  }

  private void moveAside(SwapSide outgoing) throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        rename(names.target(), outgoing.name());
        return;
      } catch (InterruptedException e) {
        mayHaveRenamed = true;
        throw e;
      } catch (SqlFailure e) {
        mayHaveRenamed |= e.mayHaveRun();
        if (isAt(readIdsByName(), outgoing.name(), outgoing)) {
          return;
        }
        pauseOrThrow(attempt, e);
      }
    }
  }

  /** Gives the contested name to {@code incoming}, after {@code outgoing} was moved aside. */
  private void moveIn(SwapSide incoming, SwapSide outgoing)
      throws SqlFailure, InterruptedException {
    int attempt = 0;
    while (true) {
      try {
        rename(incoming.name(), names.target());
        return;
      } catch (SqlFailure e) {
        Map<String, Long> ids = readIdsByName();
        if (isAt(ids, names.target(), incoming)) {
          return;
        }
        // Another write may find this one stalled, and repair the swap. The table that then has
        // the name is no late table.
        boolean repairedByAnotherWrite = !ids.containsKey(outgoing.name());
        if (repairedByAnotherWrite || !canRetry(ids, incoming)) {
          throw e;
        }
        if (!moveLateTable(ids)) {
          pauseOrThrow(++attempt, e);
        }
      }
    }
  }

  /**
   * Gives the contested name back to {@code outgoing}. Returns false if the exchange has succeeded
   * after all, in which case {@code incoming} keeps the name.
   */
  private boolean moveBack(SwapSide outgoing, SwapSide incoming)
      throws SqlFailure, InterruptedException {
    int attempt = 0;
    while (true) {
      try {
        rename(outgoing.name(), names.target());
        return true;
      } catch (SqlFailure e) {
        Map<String, Long> ids = readIdsByName();
        if (isAt(ids, names.target(), outgoing)) {
          return true;
        }
        if (isAt(ids, names.target(), incoming)) {
          return false;
        }
        if (!canRetry(ids, outgoing)) {
          throw e;
        }
        if (!moveLateTable(ids)) {
          pauseOrThrow(++attempt, e);
        }
      }
    }
  }

  private boolean canRetry(Map<String, Long> ids, SwapSide toRename) {
    return ids.containsKey(toRename.name()) && lateTables != MAX_LATE_TABLES;
  }

  /** Renames the late table that has the contested name, and returns whether that has worked. */
  private boolean moveLateTable(Map<String, Long> ids) throws SqlFailure, InterruptedException {
    if (!ids.containsKey(names.target())) {
      return false; // the server reserves the name of a new table before it lists the table
    }
    lateTables++;
    String name = names.late(lateTables);
    try {
      rename(names.target(), name);
      return true;
    } catch (SqlFailure e) {
      boolean moved = readIdsByName().containsKey(name);
      if (!moved) {
        lateTables--;
      }
      return moved;
    }
  }

  private static boolean isAt(Map<String, Long> ids, String name, SwapSide table) {
    return Objects.equals(ids.get(name), table.id());
  }

  private void pauseOrThrow(int attempt, SqlFailure e) throws SqlFailure, InterruptedException {
    if (attempt >= ATTEMPTS) {
      throw e;
    }
    sql.context().clock().sleep(PAUSE_MILLIS);
  }

  private void rename(String from, String to) throws SqlFailure, InterruptedException {
    sql.with(Retry.NEVER).query(host, StagingTables.rename(from, to));
  }

  private Map<String, Long> readIdsByName() throws SqlFailure, InterruptedException {
    return StagingTables.listTargetAndTemporaryTables(sql, host, names.target());
  }
}
