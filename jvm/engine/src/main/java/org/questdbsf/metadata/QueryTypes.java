package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.metadata.QueryLineage.Column;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * Gives the time columns of a query or a view the {@linkplain RecordedTypes recorded types} of the
 * columns that they pass through. It looks each table up once, and none if the result has no time
 * column. An instance serves one query.
 */
public final class QueryTypes {
  private final SqlOverHttp sql;
  private final Endpoint host;
  private final Map<String, List<Column>> known = new HashMap<>();

  private QueryTypes(SqlOverHttp sql, Endpoint host) {
    this.sql = sql;
    this.host = host;
  }

  /**
   * The types of a query's columns, by their names. Callers must heed {@link RecordedType#fault}.
   *
   * @param result the server's types of all its columns, in their order
   */
  public static Map<String, RecordedType> of(
      SqlOverHttp sql, Endpoint host, String query, Map<String, String> result)
      throws SqlFailure, InterruptedException {
    return new QueryTypes(sql, host).of(query, result);
  }

  private Map<String, RecordedType> of(String query, Map<String, String> result)
      throws SqlFailure, InterruptedException {
    if (result.values().stream().noneMatch(RecordedEntry.TIMES::contains)) {
      return Map.of();
    }
    List<Column> traced = QueryLineage.of(query, this::columnsOf);
    List<String> names = List.copyOf(result.keySet());
    Map<String, RecordedType> types = new LinkedHashMap<>();
    for (int i = 0; traced.size() == names.size() && i < names.size(); i++) {
      Column origin = traced.get(i);
      String name = names.get(i);
      // The server appends a number to a name that repeats.
      if (result.get(name).equals(origin.serverType())
          && Names.fold(name).startsWith(origin.name())) {
        types.put(name, origin.type());
      }
    }
    return types;
  }

  private List<Column> columnsOf(String name) throws SqlFailure, InterruptedException {
    if (known.putIfAbsent(name, List.of()) == null) {
      try {
        known.put(name, lookUp(name));
      } catch (SqlFailure e) {
        if (!e.isDenied()) { // a user may be granted a view without its tables
          throw e;
        }
      }
    }
    return known.get(name);
  }

  private List<Column> lookUp(String name) throws SqlFailure, InterruptedException {
    TableState state = TableCache.of(sql, host).current(name);
    TableDescription table = state.table();
    if (table == null) {
      return List.of();
    }
    Map<String, RecordedType> types =
        table.kind() == TableDescription.Kind.VIEW
            ? ofView(table)
            : state.recorded() != null ? state.recorded() : RecordedTypes.of(sql, host, table);
    List<Column> columns = new ArrayList<>();
    table
        .columns()
        .forEach((column, serverType) ->
            columns.add(
                types.containsKey(column) && RecordedEntry.TIMES.contains(serverType)
                    ? new Column(
                        Names.fold(column),
                        serverType,
                        types.get(column),
                        table.designated().map(column::equals).orElse(true))
                    : Column.plain(Names.fold(column))));
    return columns;
  }

  /** As {@link #of(SqlOverHttp, Endpoint, String, Map)}, for a view that is not materialized. */
  public static Map<String, RecordedType> ofView(
      SqlOverHttp sql, Endpoint host, TableDescription view)
      throws SqlFailure, InterruptedException {
    return new QueryTypes(sql, host).ofView(view);
  }

  private Map<String, RecordedType> ofView(TableDescription view)
      throws SqlFailure, InterruptedException {
    if (!view.besideRecord()
        || view.columns().values().stream().noneMatch(RecordedEntry.TIMES::contains)) {
      return Map.of();
    }
    String definition =
        "SELECT view_sql FROM views() WHERE view_name = " + Sql.literal(view.name());
    Optional<List<Object>> found = sql.query(host, definition).rows().stream().findFirst();
    return found.isPresent() && found.get().get(0) instanceof String query
        ? of(query, view.columns())
        : Map.of();
  }
}
