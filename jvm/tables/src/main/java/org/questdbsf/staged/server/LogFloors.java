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
 * Each table's floor, which is the last transaction that a write has seen applied. Thread-safe.
 *
 * <p>After a crash, a server in the adaptive commit mode puts its tables back to an earlier
 * transaction, and runs statements while it replays their logs. No statement need fail for that, so
 * {@link StagingSql} compares the tables with their floors around each statement that reads rows.
 * Only the floor is awaited, so that neither a feed nor a later suspension holds the write up.
 */
public final class LogFloors {
  /** The server quotes this text when it refuses a statement for its {@link #guard}. */
  private static final String REPLAYING = "questdb_sf_awaits_the_replay";

  private record Position(String table, long applied, long logged) {}

  /** By table name. A floor falls only if the table's log has become shorter. */
  private final Map<String, Long> floors = new ConcurrentHashMap<>();

  /** Waits for what a table's log holds now, and makes that its floor. */
  boolean awaitApplied(StagingSql db, String table) throws SqlFailure, InterruptedException {
    for (Position log : positions(db, List.of(table))) {
      boolean isApplied =
          log.applied >= log.logged
              || WalProgress.await(db.sql(), db.host(), table, db.timeoutMillis())
                  == WalProgress.APPLIED;
      if (!isApplied) {
        return false;
      }
      floors.put(table, log.logged);
    }
    return true;
  }

  /** As {@link #awaitApplied}, but throws TABLE_SUSPENDED. */
  void requireApplied(StagingSql db, String table) throws SqlFailure, InterruptedException {
    for (Position log : positions(db, List.of(table))) {
      reach(db, log, log.logged);
    }
  }

  /**
   * Waits until the tables that a statement names are at their floors.
   *
   * @return whether any of these tables had been put back
   */
  boolean awaitReplay(StagingSql db, String statement) throws SqlFailure, InterruptedException {
    List<String> named =
        floors.keySet().stream()
            .filter(
                name -> statement.contains(identifier(name)) || statement.contains(literal(name)))
            .toList();
    boolean putBack = false;
    for (Position log : positions(db, named)) {
      long floor = floors.get(log.table);
      if (log.applied < floor) {
        putBack = true;
        // The log is shorter after a power cut, or if another table has taken the name.
        reach(db, log, Math.min(floor, log.logged));
      }
    }
    return putBack;
  }

  private void reach(StagingSql db, Position log, long floor)
      throws SqlFailure, InterruptedException {
    if (log.applied < floor) {
      ServerTables.awaitTransaction(db.sql(), db.host(), log.table, floor, db.timeoutMillis());
    }
    floors.put(log.table, floor);
  }

  /**
   * The start of a FROM clause that fails its statement while a table is below its floor. A copy of
   * too few rows cannot be taken back, so a check after the copy would come too late. QuestDB's SQL
   * cannot raise an error, so the guard compares a time with a text that is no time.
   */
  public String guard(String table) {
    Long floor = floors.get(table);
    if (floor == null) {
      return "";
    }
    return ("(SELECT 1 FROM wal_tables() WHERE name = %1$s AND cast(0 AS timestamp) = CASE WHEN"
            + " name = %1$s AND writerTxn < %2$s THEN '%3$s' ELSE '1970-01-01T00:00:00.000000Z'"
            + " END LIMIT 1) w CROSS JOIN ")
        .formatted(literal(table), floor, REPLAYING);
  }

  public static boolean isOfGuard(SqlFailure refusal) {
    return refusal.describe().contains(REPLAYING);
  }

  private static List<Position> positions(StagingSql db, List<String> tables)
      throws SqlFailure, InterruptedException {
    if (tables.isEmpty()) {
      return List.of();
    }
    String names = tables.stream().map(Sql::literal).collect(Collectors.joining(" OR name = "));
    String query = "SELECT name, writerTxn, sequencerTxn FROM wal_tables() WHERE name = " + names;
    return db.sql().lookUp(db.host(), query, false).rows().stream()
        .map(row -> new Position((String) row.get(0), (Long) row.get(1), (Long) row.get(2)))
        .toList();
  }
}
