package org.questdbsf.staged;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;
import org.questdbsf.staged.server.StagingSql;
import org.slf4j.Logger;

/**
 * Gives a staging table the name of a table that does not exist, so that it appears whole.
 *
 * <p>If another writer takes the name first, CREATE TABLE AS SELECT writes nothing, and fails
 * unless it says IF NOT EXISTS. A {@code saveAsTable} waits for another that is creating its table.
 * Only the dynamic mode creates its table before the rows, so that several jobs can bring their
 * days at once.
 */
public final class TableCreation {
  private static final Logger LOG = EscapingLogger.of(TableCreation.class);

  private TableCreation() {}

  /** Returns false if the name is taken by now. That other table is untouched. */
  static boolean commit(StagingSql db, TableDescription finished, String table)
      throws SqlFailure, InterruptedException {
    try {
      db.until(
          () -> db.find(table).filter(now -> now.id() == finished.id()).isPresent(),
          StagingTables.rename(finished.name(), table));
    } catch (SqlFailure e) {
      if (!e.mayHaveRun() && db.find(table).isPresent()) {
        return false;
      }
      throw e;
    }
    RecordedTypes.renameTable(db.server(), finished, table);
    return true;
  }

  /**
   * Waits, for a bounded time, while another statement is creating a table. Spark chooses between
   * an append and a creation by whether the table exists, and does not say which the user allows.
   *
   * @return whether there was such a statement
   */
  public static boolean await(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    Map<StagingTables, Long> logged = new HashMap<>();
    Wait silence = db.poll().atMost(Heartbeat.SILENCE_MILLIS);
    for (Wait wait = db.poll(); !silence.isOver() && !wait.isOver(); wait.pause()) {
      Set<String> tables = StagingTables.list(sql, host, table).keySet();
      if (tables.isEmpty() || tables.contains(table)) {
        break;
      }
      if (logged.isEmpty()) {
        LOG.info("Waiting for another statement that may be creating table '{}'.", table);
      }
      List<StagingTables> others = StagingTables.owners(table, tables);
      for (StagingTables other : others) {
        Long now = db.logged(other.staging());
        if (!now.equals(logged.put(other, now))) {
          silence.extend();
        }
      }
      if (others.isEmpty()) {
        break;
      }
    }
    return !logged.isEmpty();
  }
}
