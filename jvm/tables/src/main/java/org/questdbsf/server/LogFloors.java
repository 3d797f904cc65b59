package org.questdbsf.server;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.metadata.Sql.literal;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableFloors;
import org.questdbsf.metadata.WalGoal;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalMetadata.Position;
import org.questdbsf.metadata.WalState;
import org.questdbsf.metadata.WalWait;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Keeps a write from reading a table that is below its floor (see {@link TableFloors}), which here
 * is the last transaction that the write has seen applied. Thread-safe.
 *
 * <p>A proxy can hide a server's restart from HTTP, so {@link StagingSql} checks the floors before
 * and after each statement that reads rows.
 */
public final class LogFloors {
  /** The server quotes this text when it refuses a statement for its {@link #guard}. */
  private static final String REPLAYING = "questdb_sf_awaits_the_replay";

  /** A floor falls only if the table's log has become shorter. */
  private final TableFloors floors = TableFloors.shared();

  /**
   * Waits until all that a table's log holds now is applied, and makes that its floor. Returns
   * false if the table is suspended or stuck.
   */
  boolean awaitApplied(StagingSql db, String table) throws SqlFailure, InterruptedException {
    for (Position log : positions(db, List.of(table)).values()) {
      if (log.applied() < log.logged()) {
        WalState reached =
            WalWait.awaitTable(db.sql(), db.host(), table, WalGoal.endOfWal(), db.timeoutMillis());
        if (!reached.isCaughtUp()) {
          return false;
        }
      }
      floors.set(table, log.logged());
    }
    return true;
  }

  /** As {@link #awaitApplied}, but throws TABLE_SUSPENDED. */
  void requireApplied(StagingSql db, String table) throws SqlFailure, InterruptedException {
    for (Position log : positions(db, List.of(table)).values()) {
      awaitAndSetFloor(db, table, log, /* wholeLog= */ true);
    }
  }

  /** How many transactions a table's log has above the floor that {@link #awaitApplied} has set. */
  long countAbove(StagingSql db, TableDescription table) throws SqlFailure, InterruptedException {
    long last = WalMetadata.lastLogged(db.sql(), db.host(), table.name(), table.id());
    return last - Objects.requireNonNullElse(floors.get(table.name()), 0L);
  }

  /**
   * Waits until the tables that a statement names are at their floors.
   *
   * @return whether any of these tables had been rolled back below its floor
   */
  boolean awaitReplay(StagingSql db, String statement) throws SqlFailure, InterruptedException {
    List<String> named =
        floors.tables().stream()
            .filter(
                name -> statement.contains(identifier(name)) || statement.contains(literal(name)))
            .toList();
    boolean wasRolledBack = false;
    for (Map.Entry<String, Position> log : positions(db, named).entrySet()) {
      if (floors.isBelow(log.getKey(), log.getValue())) {
        wasRolledBack = true;
        awaitAndSetFloor(db, log.getKey(), log.getValue(), /* wholeLog= */ false);
      }
    }
    return wasRolledBack;
  }

  private void awaitAndSetFloor(StagingSql db, String table, Position log, boolean wholeLog)
      throws SqlFailure, InterruptedException {
    TableFloors.Waiter<SqlFailure> waiter =
        (name, last) ->
            ServerTables.awaitTransaction(db.sql(), db.host(), name, last, db.timeoutMillis());
    floors.set(table, floors.await(table, log, wholeLog, waiter));
  }

  /**
   * Returns the start of a FROM clause that fails its statement while a table is below its floor.
   * An INSERT that has copied too few rows cannot be undone, so a check afterwards would be too
   * late. Otherwise the clause yields one row, and the cross join leaves the number of rows
   * unchanged.
   */
  public String guard(String table) {
    Long floor = floors.get(table);
    if (floor == null) {
      return "";
    }
    return WalMetadata.failsUnlessAppliedSql(table, floor, REPLAYING) + " w CROSS JOIN ";
  }

  /** Whether a {@link #guard} has caused this failure. */
  public static boolean isGuardFailure(SqlFailure refusal) {
    return refusal.describe().contains(REPLAYING);
  }

  private static Map<String, Position> positions(StagingSql db, List<String> tables)
      throws SqlFailure, InterruptedException {
    return WalMetadata.positions(db.sql(), db.host(), tables);
  }
}
