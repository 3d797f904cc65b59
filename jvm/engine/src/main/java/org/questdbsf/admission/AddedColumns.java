package org.questdbsf.admission;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * The columns that the frames of this process have added to the tables of one host, and that SQL
 * does not show yet. Thread-safe.
 *
 * <p>The server converts rows by the columns of a table's log, but SQL shows only what is applied.
 * So frames wait while the log holds a change of columns, which can be for as long as the table is
 * suspended. A change need not be waited for if an acknowledged frame has made it, because its type
 * is then known. The log does not say what a change is, but each added column takes one. If the log
 * has exactly as many changes as there are such columns, it has no other.
 */
final class AddedColumns {
  /** Columns are added rarely, and one that is forgotten only makes frames wait. */
  private static final int MOST_TABLES = 256;

  /**
   * @param type null if frames have given it different types, of which the server has kept one
   * @param transaction one that follows the change
   * @param at when that transaction was acknowledged, in clock nanoseconds
   */
  private record Added(ColumnType type, long transaction, long at) {}

  private record OfTable(String identity, Map<String, Added> columns) {}

  private final Map<String, OfTable> byName = new LinkedHashMap<>();

  static AddedColumns of(SqlOverHttp sql, Endpoint host) {
    return sql.server().host(host).part(AddedColumns.class, AddedColumns::new);
  }

  /** Records that the server has acknowledged a frame with a column that a table lacked. */
  synchronized void put(
      TableDescription table, String column, ColumnType type, long transaction, long now) {
    byName
        .compute(
            Names.fold(table.name()),
            (name, known) ->
                known != null && known.identity.equals(table.identity())
                    ? known
                    : new OfTable(table.identity(), new HashMap<>()))
        .columns
        .merge(
            column,
            new Added(type, transaction, now),
            (first, next) ->
                type.equals(first.type) ? first : new Added(null, transaction, first.at));
    if (byName.size() > MOST_TABLES) {
      byName.remove(byName.keySet().iterator().next());
    }
  }

  /** The lower-case names of the tables that have such columns. */
  synchronized Set<String> tables() {
    return Set.copyOf(byName.keySet());
  }

  /** The types of the columns that account for all changes in a table's log; empty if none do. */
  synchronized Map<String, ColumnType> explaining(TableDescription table, TableCache.Log log) {
    OfTable known = byName.get(Names.fold(table.name()));
    if (known == null) {
      return Map.of();
    }
    Map<String, Added> added =
        known.identity.equals(table.identity()) ? known.columns : new HashMap<>();
    table.columns().keySet().forEach(column -> added.remove(Names.fold(column)));
    added.values().removeIf(one -> one.transaction <= log.applied());
    if (added.isEmpty()) {
      byName.remove(Names.fold(table.name()));
    }
    TableCache.Changes changes = log.changes();
    if (changes == null
        || changes.count() != added.size()
        || added.values().stream().anyMatch(one -> one.type == null || changes.at() - one.at < 0)) {
      return Map.of();
    }
    return added.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, one -> one.getValue().type));
  }
}
