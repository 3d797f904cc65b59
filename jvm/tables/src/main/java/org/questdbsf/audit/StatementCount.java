package org.questdbsf.audit;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableCache.WalEnd;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * Shows whether rows may have been removed from a table between two moments.
 *
 * <p>The default WAL does not describe a transaction. But the server counts those that had rows, so
 * the others are statements, such as DROP PARTITION, TRUNCATE and UPDATE. A restart resets the
 * server's counter, after which all earlier transactions look like statements. So the number only
 * rises, and while it stays the same, the table has only received rows.
 *
 * <p>The names of the components are keys of stored JSON.
 *
 * @param logged the table's last transaction
 * @param statements the transactions that are not known to have had rows
 */
public record StatementCount(long tableId, long logged, long statements) {
  /** Of a table that is missing, or has no WAL. */
  public static final StatementCount UNKNOWN = new StatementCount(-1, 0, 0);

  /** Reads the counts of those of the tables that have a WAL. All names are in lower case. */
  public static Map<String, StatementCount> of(
      SqlOverHttp sql, Endpoint host, Collection<String> tables)
      throws SqlFailure, InterruptedException {
    String names = tables.stream().map(Sql::literal).collect(Collectors.joining(","));
    String query =
        ("SELECT table_name, id, wal_txn, wal_tx_count, %s FROM tables() t %s WHERE walEnabled AND"
                + " lower(table_name) IN (%s)")
            .formatted(WalMetadata.JOINED_NUMBERS, WalMetadata.JOIN, names);
    Map<String, StatementCount> found = new HashMap<>();
    for (List<Object> row : sql.lookUp(host, query, false).rows()) {
      // The counters are read after the position, and may be ahead of it.
      long logged = Math.max(number(row, 2), number(row, 5));
      found.put(
          Names.fold((String) row.get(0)),
          new StatementCount(number(row, 1), logged, logged - number(row, 3)));
    }
    return found;
  }

  /**
   * As {@link #of}, for counts that later ones are compared with.
   *
   * <p>A commit that is under way can pass for a statement, which could hide a later one. So the
   * lower of two readings counts. If no WAL has grown since the last lookup, that lookup stands for
   * the first reading, which could not have been lower.
   */
  public static Map<String, StatementCount> baseline(
      SqlOverHttp sql, Endpoint host, Collection<String> tables)
      throws SqlFailure, InterruptedException {
    TableCache cache = TableCache.of(sql, host);
    Map<String, WalEnd> listed = new HashMap<>();
    tables.forEach(table -> cache.lastWalEnd(table).ifPresent(end -> listed.put(table, end)));
    Map<String, StatementCount> counts = of(sql, host, tables);
    boolean areQuiet =
        tables.stream()
            .allMatch(
                table -> counts.containsKey(table) && counts.get(table).endsAt(listed.get(table)));
    if (!areQuiet) {
      of(sql, host, tables)
          .forEach((table, second) -> counts.merge(table, second, StatementCount::lower));
    }
    return counts;
  }

  private boolean endsAt(WalEnd end) {
    return new WalEnd(tableId, logged).equals(end);
  }

  private StatementCount lower(StatementCount later) {
    return statements < later.statements ? this : later;
  }

  private static long number(List<Object> row, int column) {
    return row.get(column) instanceof Number value ? value.longValue() : 0;
  }

  /** Whether the table has only received rows since another count, which may be null. */
  public boolean continues(StatementCount earlier) {
    return earlier != null && tableId == earlier.tableId && statements == earlier.statements;
  }

  /**
   * Whether rows may have been removed lately. It reads the table's whole WAL.
   *
   * @param earlier a count from before the rows in question were written; null if there is none
   * @param millis how long ago the first of them may have been written
   */
  public boolean mayShowRemoval(
      SqlOverHttp sql, Endpoint host, String table, StatementCount earlier, long millis)
      throws SqlFailure, InterruptedException {
    if (earlier != null && earlier.tableId != tableId) { // an overwrite has replaced the table
      return true;
    }
    StatementCount from = earlier == null ? new StatementCount(tableId, logged, 0) : earlier;
    if (continues(from)) {
      return false;
    }
    WalMetadata.Recent recent = WalMetadata.recent(sql, host, table, tableId, from.logged);
    return recent.idleMillis() <= millis && statements - recent.changes() != from.statements;
  }
}
