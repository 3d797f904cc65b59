package org.questdbsf.staged.request;

import static org.questdbsf.server.StagingSql.statement;

import java.util.List;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.filter.ValueLists;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.server.StagingSql;
import org.slf4j.Logger;

/**
 * The temporary table with the long lists of a write's condition; see {@link ValueLists}. It exists
 * from the write's preparation to its end, and no recovery needs it.
 */
public record ValueTable(StagingSql db, StagedRequest request) {
  private static final Logger LOG = EscapingLogger.of(ValueTable.class);

  private String name() {
    return request.names().values();
  }

  private List<List<String>> lists() {
    return request.replaced() instanceof Replaced.Matching matching
        ? matching.filter().lists()
        : List.of();
  }

  /** Creates and fills the table, if the condition needs one. A failure leaves none. */
  public void store() throws SqlFailure, InterruptedException {
    if (lists().isEmpty()) {
      return;
    }
    requireFlush();
    try {
      db.create(name(), ValueLists.createSql(name()));
      for (String insert : ValueLists.insertSql(name(), lists())) {
        db.runRepeatable(insert);
      }
      db.requireApplied(name());
      // NOT IN would match the rows of a lost value.
      long stored = db.counts().countFrom(statement("(SELECT DISTINCT list, v FROM %s)", name()));
      long listed = lists().stream().mapToLong(List::size).sum();
      if (stored != listed) {
        throw Obstacle.of(
            "the server has stored %s of the %s listed values of the condition"
                .formatted(stored, listed));
      }
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      drop();
      throw e;
    }
  }

  private void requireFlush() throws SqlFailure, InterruptedException {
    try {
      db.rows(ValueLists.FLUSH);
    } catch (SqlFailure e) {
      if (!e.isDenied()) {
        throw e;
      }
      throw Obstacle.of(
          ("the condition is too long: the limit is %s bytes for a user who may not run %s. Split"
                  + " its lists into several statements")
              .formatted(ValueLists.MAX_FILTER_BYTES, ValueLists.FLUSH));
    }
  }

  /** Drops the table. Works on an interrupted thread too, and only logs a failure. */
  public void drop() {
    if (lists().isEmpty()) {
      return;
    }
    boolean interrupted = Thread.interrupted();
    try {
      db.withShortRetries().drop(name());
      db.withShortRetries().rows(ValueLists.FLUSH);
    } catch (SqlFailure | InterruptedException e) {
      interrupted |= e instanceof InterruptedException;
      WarningLog.warn(
          LOG,
          WarningCode.TEMPORARY_TABLE_LEFT,
          "A temporary table may be left on {} ({}). Run: {}",
          db.host(),
          e.toString(),
          statement("DROP TABLE IF EXISTS %s", name()));
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
