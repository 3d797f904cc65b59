package org.questdbsf.staged.ending;

import static org.questdbsf.server.StagingSql.statement;

import java.util.UUID;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.StagingTables;
import org.slf4j.Logger;

/**
 * Cleans up after a statement, such as CREATE TABLE AS SELECT, that created its table and then
 * failed. The table is dropped if it is still empty. Otherwise it stays, with a warning, because
 * its rows may be those of another job.
 */
public final class Rollback {
  private static final Logger LOG = EscapingLogger.of(Rollback.class);

  private final ServerTables server;
  private final TableDescription created;
  private final long timeoutMillis;

  /** The table's present name, which changes just before the drop. */
  private String name;

  public Rollback(ServerTables server, TableDescription created, long timeoutMillis) {
    this.timeoutMillis = timeoutMillis;
    this.server = server;
    this.created = created;
    this.name = created.name();
  }

  /**
   * Logs a failure instead of throwing, because an exception would hide why the statement failed.
   */
  public void run() {
    try {
      boolean isSameTable =
          server
              .describe(name)
              .filter(now -> now.identity().equals(created.identity()))
              .isPresent();
      if (!isSameTable) {
        return;
      }
      boolean dropped =
          server.run((sql, host) -> dropIfEmpty(new StagingSql(sql, host, timeoutMillis)));
      if (!dropped) {
        warn("it may have rows of another job");
      }
    } catch (SfException e) {
      warn(e.getMessage());
    }
  }

  private boolean dropIfEmpty(StagingSql db) throws SqlFailure, InterruptedException {
    long transactionsBefore = db.transactionCount(name);
    if (db.counts().count(created, TimeRanges.all()) > 0) {
      return false;
    }
    // A row may arrive after the count. No writer knows the new name, so after the rename the log
    // shows every such row, and none can be lost in the drop.
    rename("failed_" + UUID.randomUUID().toString().replace("-", ""));
    // The rename itself is one transaction.
    if (db.transactionCount(name) > transactionsBefore + 1) {
      rename(created.name());
      return false;
    }
    server.execute(statement("DROP TABLE %s", name));
    RecordedTypes.forget(server, created); // the Spark types that were stored for its columns
    return true;
  }

  private void rename(String to) {
    server.execute(StagingTables.rename(name, to));
    name = to;
  }

  private void warn(String why) {
    WarningLog.warn(
        LOG,
        WarningCode.TEMPORARY_TABLE_LEFT,
        "Table '{}' of the failed statement stays{}: {}. You can drop it if nobody needs its rows.",
        created.name(),
        name.equals(created.name()) ? "" : " as '" + name + "'",
        why);
  }
}
