package org.questdbsf.statement;

import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableEntry;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;

/**
 * Waits until a table has applied a statement from its WAL.
 *
 * <p>{@code wal_tables()} leaves out the schema changes that were logged while a table was
 * suspended, even for a moment after it resumes. So after an ALTER, the WAL itself tells its end.
 * That reads the table's whole history, which other statements do without.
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
    if (table == null || position(table).isEmpty()) {
      return;
    }
    long last = isAlter ? lastLogged(table) : 0;
    Wait wait = Wait.every(sql.context().clock(), PAUSE_MILLIS).atMost(ServerTables.TIMEOUT_MILLIS);
    while (true) {
      ServerTables.awaitTransaction(
          sql, host, table.name(), isAlter ? last : Long.MAX_VALUE, ServerTables.TIMEOUT_MILLIS);
      List<List<Object>> now = position(table);
      if (now.isEmpty() || (Long) now.get(0).get(0) >= last) {
        return;
      } else if (now.get(0).get(1).equals(true)) {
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

  private List<List<Object>> position(TableEntry table) throws SqlFailure, InterruptedException {
    String query = "SELECT writerTxn, suspended FROM wal_tables() WHERE name = ";
    return sql.lookUp(host, query + Sql.literal(table.name()), false).rows();
  }

  /**
   * The first field, the id, is in the text because the server's cached plan stays with the table
   * it first met.
   */
  private long lastLogged(TableEntry table) throws SqlFailure, InterruptedException {
    String query =
        "SELECT max(sequencerTxn) FROM wal_transactions(%s) t%s"
            .formatted(Sql.literal(table.name()), table.fields().get(0));
    List<List<Object>> rows = sql.lookUp(host, query, true).rows();
    return !rows.isEmpty() && rows.get(0).get(0) instanceof Long last ? last : 0;
  }
}
