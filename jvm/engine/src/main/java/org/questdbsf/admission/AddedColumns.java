package org.questdbsf.admission;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.slf4j.Logger;

/**
 * The columns that the frames of this process have added to the tables of one host, and that SQL
 * does not show yet. Names are folded, and times are clock nanoseconds. Thread-safe.
 *
 * <p>The server converts rows by the columns of a table's log, but SQL shows only what is applied.
 * So frames wait while the log holds a change of columns, which can be for as long as the table is
 * suspended. They need not wait for a column whose type is known. The log does not say what a
 * change is, but each added column takes one. If the log has exactly as many changes as there are
 * such columns, it has no other.
 *
 * <p>Another client may have added the same column with another type, just before our frame. So
 * each type is confirmed first: {@code ADD COLUMN IF NOT EXISTS} fails if the log has another type,
 * and otherwise does nothing. Only changes that were counted after this are relied on.
 */
final class AddedColumns {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /** Columns are added rarely, and one that is forgotten only makes frames wait. */
  private static final int MOST_TABLES = 256;

  /** A server usually applies a change within this time, which spares the confirmation. */
  private static final long USUAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private enum Type {
    ASSUMED,
    CONFIRMED,
    /** The log has another type, or the server does not tell. */
    UNKNOWN
  }

  /**
   * @param identity of the table; null if the frame was sent before a lookup had found it
   * @param transaction one that follows the change
   * @param at when that transaction was acknowledged, or the type was confirmed
   */
  private record Added(String identity, ColumnType type, Type known, long transaction, long at) {}

  private final Map<String, Map<String, Added>> byTable = new LinkedHashMap<>();

  static AddedColumns of(SqlOverHttp sql, Endpoint host) {
    return sql.server().host(host).part(AddedColumns.class, AddedColumns::new);
  }

  /** Records that the server has acknowledged a frame with a column that a table lacked. */
  synchronized void put(
      String table, TableDescription of, NewColumns.Addition column, long transaction, long now) {
    String identity = of == null ? null : of.identity();
    byTable
        .computeIfAbsent(table, name -> new HashMap<>())
        .putIfAbsent(
            column.column(), new Added(identity, column.type(), Type.ASSUMED, transaction, now));
    if (byTable.size() > MOST_TABLES) {
      byTable.remove(byTable.keySet().iterator().next());
    }
  }

  /** The tables that have such columns. */
  synchronized Set<String> tables() {
    return Set.copyOf(byTable.keySet());
  }

  /**
   * The types of the columns that account for all changes in a table's log; empty if none are known
   * to. It may run SQL, so that the next lookup can tell.
   */
  Map<String, ColumnType> explaining(
      SqlOverHttp sql, Endpoint host, TableDescription table, TableCache.Log log)
      throws InterruptedException {
    Map<String, Added> pending = pending(table, log);
    TableCache.Changes changes = log.changes();
    if (log.settled() || changes == null || changes.count() != pending.size()) {
      return Map.of();
    }
    Map<String, ColumnType> types = new HashMap<>();
    for (Map.Entry<String, Added> column : pending.entrySet()) {
      Added added = column.getValue();
      long age = changes.at() - added.at;
      if (added.known == Type.CONFIRMED && age >= 0) {
        types.put(column.getKey(), added.type);
      } else if (added.known == Type.ASSUMED && (table.suspended() || age >= USUAL_NANOS)) {
        confirm(sql, host, table, column.getKey(), added);
      }
    }
    return types.size() == pending.size() ? types : Map.of();
  }

  /** Forgets the columns that are applied or of another table, and returns the rest. */
  private synchronized Map<String, Added> pending(TableDescription table, TableCache.Log log) {
    String name = Names.fold(table.name());
    Map<String, Added> columns = byTable.get(name);
    if (columns == null) {
      return Map.of();
    }
    table.columns().keySet().forEach(column -> columns.remove(Names.fold(column)));
    columns
        .values()
        .removeIf(one ->
            one.transaction <= log.applied()
                || one.identity != null && !one.identity.equals(table.identity()));
    if (columns.isEmpty()) {
      byTable.remove(name);
    }
    return new TreeMap<>(columns);
  }

  private void confirm(
      SqlOverHttp sql, Endpoint host, TableDescription table, String column, Added added)
      throws InterruptedException {
    Type known = Type.CONFIRMED;
    try {
      sql.query(
          host,
          "ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s %s"
              .formatted(Sql.identifier(table.name()), Sql.identifier(column), added.type.ddl()));
    } catch (SqlFailure e) {
      LOG.debug("Cannot confirm the type of column '{}' on {}: {}", column, host, e.describe());
      known = e.isPermanent() ? Type.UNKNOWN : Type.ASSUMED;
    }
    long now = sql.context().clock().nanoTime();
    var next = new Added(table.identity(), added.type, known, added.transaction, now);
    synchronized (this) {
      byTable.getOrDefault(Names.fold(table.name()), new HashMap<>()).replace(column, added, next);
    }
  }
}
