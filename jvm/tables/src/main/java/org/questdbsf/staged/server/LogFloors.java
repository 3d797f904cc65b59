package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.metadata.Sql.literal;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.WalProgress;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Keeps a write from reading a table that is still recovering from a server's crash. Thread-safe.
 *
 * <p>QuestDB commits a transaction to a table's write-ahead log, and applies it later. After a
 * crash, a server in the adaptive commit mode rolls its tables back and replays their logs, while
 * queries silently see the older state. So this class remembers each table's <i>floor</i>: the last
 * transaction that the write has seen applied. {@link StagingSql} checks the floors around each
 * statement that reads rows. It waits only for the floor, not for the whole log, so other writers'
 * later transactions cannot hold it up.
 */
public final class LogFloors {
  /** The server quotes this text when it refuses a statement for its {@link #guard}. */
  private static final String REPLAYING = "questdb_sf_awaits_the_replay";

  /** The numbers of a table's last applied transaction, and of the last one in its log. */
  private record Position(String table, long applied, long logged) {}

  /** By table name. A floor falls only if the table's log has become shorter. */
  private final Map<String, Long> floors = new ConcurrentHashMap<>();

  /**
   * Waits until all that a table's log holds now is applied, and makes that its floor. Returns
   * false if the table is suspended or stuck.
   */
  boolean awaitApplied(StagingSql db, String table) throws SqlFailure, InterruptedException {
    for (Position log : positions(db, List.of(table))) {
      if (log.applied < log.logged) {
        WalProgress progress = WalProgress.await(db.sql(), db.host(), table, db.timeoutMillis());
        if (progress != WalProgress.APPLIED) {
          return false;
        }
      }
      floors.put(table, log.logged);
    }
    return true;
  }

  /** As {@link #awaitApplied}, but throws TABLE_SUSPENDED. */
  void requireApplied(StagingSql db, String table) throws SqlFailure, InterruptedException {
    for (Position log : positions(db, List.of(table))) {
      awaitAndSetFloor(db, log, log.logged);
    }
  }

  /**
   * Waits until the tables that a statement names are at their floors.
   *
   * @return whether any of these tables had been rolled back below its floor
   */
  boolean awaitReplay(StagingSql db, String statement) throws SqlFailure, InterruptedException {
    List<String> named =
        floors.keySet().stream()
            .filter(
                name -> statement.contains(identifier(name)) || statement.contains(literal(name)))
            .toList();
    boolean wasRolledBack = false;
    for (Position log : positions(db, named)) {
      long floor = floors.get(log.table);
      if (log.applied < floor) {
        wasRolledBack = true;
        // The log is shorter after a power cut, or if another table has taken the name.
        awaitAndSetFloor(db, log, Math.min(floor, log.logged));
      }
    }
    return wasRolledBack;
  }

  private void awaitAndSetFloor(StagingSql db, Position log, long floor)
      throws SqlFailure, InterruptedException {
    if (log.applied < floor) {
      ServerTables.awaitTransaction(db.sql(), db.host(), log.table, floor, db.timeoutMillis());
    }
    floors.put(log.table, floor);
  }

  /**
   * Returns the start of a FROM clause that fails its statement while a table is below its floor.
   * An INSERT that has copied too few rows cannot be undone, so a check afterwards would be too
   * late.
   *
   * <p>QuestDB's SQL cannot raise an error, so the clause provokes one: below the floor, it
   * compares a timestamp with text that cannot be parsed. Otherwise it yields one row, and the
   * cross join leaves the number of rows unchanged.
   */
  public String guard(String table) {
    Long floor = floors.get(table);
    if (floor == null) {
      return "";
    }
    String isTable = "name = " + literal(table);
    String epochOrInvalid =
        "CASE WHEN %s AND writerTxn < %s THEN '%s' ELSE '1970-01-01T00:00:00.000000Z' END"
            .formatted(isTable, floor, REPLAYING);
    return "(SELECT 1 FROM wal_tables() WHERE %s AND cast(0 AS timestamp) = %s LIMIT 1) w CROSS JOIN "
        .formatted(isTable, epochOrInvalid);
  }

  /** Whether a {@link #guard} has caused this failure. */
  public static boolean isGuardFailure(SqlFailure refusal) {
    return refusal.describe().contains(REPLAYING);
  }

  /** Asks for one position for each table. A table that is missing or has no log yields none. */
  private static List<Position> positions(StagingSql db, List<String> tables)
      throws SqlFailure, InterruptedException {
    if (tables.isEmpty()) {
      return List.of();
    }
    String names = tables.stream().map(Sql::literal).collect(Collectors.joining(" OR name = "));
    String query = "SELECT name, writerTxn, sequencerTxn FROM wal_tables() WHERE name = " + names;
    return db.sql().lookUp(db.host(), query, /* aside= */ false).rows().stream()
        .map(row -> new Position((String) row.get(0), (Long) row.get(1), (Long) row.get(2)))
        .toList();
  }
}
