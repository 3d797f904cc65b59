package org.questdbsf.statement;

import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableEntry;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;

/**
 * Waits until a table has applied a statement from its WAL.
 *
 * <p>A table's status may leave out a schema change (see {@link WalMetadata}). So after an ALTER,
 * the WAL itself tells its end. That reads the table's whole history, which other statements do
 * without.
 */
record LoggedChange(SqlOverHttp sql, Endpoint host) {
  private static final long PAUSE_MILLIS = 20;

  /**
   * Returns at once if there is no such table, or it has no WAL.
   *
   * @throws SfException TABLE_SUSPENDED
   */
  void await(String name, boolean isAlter) throws SqlFailure, InterruptedException {
    TableEntry table = TableCache.of(sql, host).entry(name).orElse(null);
    if (table == null || status(table).isEmpty()) {
      return;
    }
    long last = isAlter ? WalMetadata.lastLogged(sql, host, table.name(), table.id()) : 0;
    Wait wait = Wait.every(sql.context().clock(), PAUSE_MILLIS).atMost(ServerTables.TIMEOUT_MILLIS);
    while (true) {
      ServerTables.awaitTransaction(
          sql, host, table.name(), isAlter ? last : Long.MAX_VALUE, ServerTables.TIMEOUT_MILLIS);
      Optional<Status> now = status(table);
      if (now.isEmpty() || now.get().applied() >= last) {
        return;
      } else if (now.get().suspended()) {
        throw new SfException(
            ErrorCode.TABLE_SUSPENDED,
            ("table '%s' on %s is suspended. Fix the cause that wal_tables() shows, then run ALTER"
                    + " TABLE %s RESUME WAL.")
                .formatted(table.name(), host, Sql.identifier(table.name())));
      } else if (wait.isOver()) {
        throw new SfException(
            ErrorCode.ROWS_NOT_VISIBLE,
            "table '%s' on %s has not applied it yet. Check wal_tables()."
                .formatted(table.name(), host));
      }
      wait.pause();
    }
  }

  private Optional<Status> status(TableEntry table) throws SqlFailure, InterruptedException {
    return WalMetadata.status(sql, host, table.name());
  }
}
