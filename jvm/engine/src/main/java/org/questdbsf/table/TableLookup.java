package org.questdbsf.table;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.net.sql.SqlSession;

/**
 * Queries one server for table metadata. The columns of {@code tables()} vary between servers, so
 * all are read and missing ones count as unknown.
 */
final class TableLookup {
  /**
   * A table's metadata as reported by the server.
   *
   * @param identity changes when the table is dropped and created again
   * @param view the kind of view, for display; null for a table
   * @param designatedType the designated timestamp's SQL type, or null if there is none
   * @param ttlValue 0 if there is no TTL
   */
  record Found(
      String table,
      String identity,
      String view,
      Map<String, String> columns,
      String designated,
      String designatedType,
      List<String> dedupKeys,
      boolean walEnabled,
      boolean suspended,
      int ttlValue,
      String ttlUnit,
      long newestMicros) {}

  /**
   * A table's entry in {@code tables()}.
   *
   * @param table the name as the server spells it
   * @param suspended null if this server's {@code tables()} lacks the column
   */
  record TableSummary(String table, String identity, Boolean suspended) {}

  private static final long NANOS_IN_MICRO = 1000;
  private static final String SUSPENDED = "table_suspended";
  private static final int BAD_REQUEST = 400;

  /**
   * Characters of table names per query. Even at nine URL-encoded bytes each, the statement stays
   * well below the server's limit.
   */
  private static final int NAMES_A_QUERY = 3000;

  private final SqlOverHttp sql;

  TableLookup(SqlOverHttp sql) {
    this.sql = sql;
  }

  /** Returns the table's metadata, or empty if the table does not exist. */
  Optional<Found> find(Endpoint endpoint, String table) throws SqlFailure, InterruptedException {
    SqlResult row = entry(endpoint, table);
    while (!row.rows().isEmpty()) {
      try {
        return Optional.of(details(endpoint, row));
      } catch (SqlFailure e) {
        // The table may have been dropped and recreated between two queries.
        SqlResult now = e.httpStatus() == BAD_REQUEST ? entry(endpoint, table) : row;
        if (!now.rows().isEmpty() && identity(now, 0).equals(identity(row, 0))) {
          if (SqlErrors.saysMissing(e)) {
            return Optional.empty(); // servers list a table for a moment after it was dropped
          }
          throw e;
        }
        row = now;
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the current identity and status of the named tables.
   *
   * @return the existing tables by lower-case name
   */
  static Map<String, TableSummary> look(SqlSession sql, Collection<String> tables, long dialedSince)
      throws SqlFailure, InterruptedException {
    Map<String, TableSummary> there = new HashMap<>();
    StringJoiner names = new StringJoiner(", ", "(", ")");
    Iterator<String> left = tables.iterator();
    while (left.hasNext()) {
      names.add(CreateTable.text(left.next()));
      if (names.length() > NAMES_A_QUERY || !left.hasNext()) {
        String statement = "SELECT * FROM tables() WHERE lower(table_name) IN " + names;
        look(sql.query(statement, dialedSince), there);
        names = new StringJoiner(", ", "(", ")");
      }
    }
    return there;
  }

  private static void look(SqlResult found, Map<String, TableSummary> there) {
    for (int i = 0; i < found.rows().size(); i++) {
      String name = (String) found.value(i, "table_name");
      Boolean suspended = (Boolean) said(found, i, SUSPENDED);
      there.put(
          name.toLowerCase(Locale.ROOT), new TableSummary(name, identity(found, i), suspended));
    }
  }

  private SqlResult entry(Endpoint endpoint, String table) throws SqlFailure, InterruptedException {
    return sql.query(
        endpoint,
        "SELECT * FROM tables() WHERE lower(table_name) = lower(" + CreateTable.text(table) + ")");
  }

  private Found details(Endpoint endpoint, SqlResult row) throws SqlFailure, InterruptedException {
    String name = (String) row.value(0, "table_name");
    SqlResult columns =
        sql.query(endpoint, "SELECT * FROM table_columns(" + CreateTable.text(name) + ")");
    Map<String, String> types = new LinkedHashMap<>();
    List<String> keys = new ArrayList<>();
    String designated = null;
    for (int i = 0; i < columns.rows().size(); i++) {
      String column = (String) columns.value(i, "column");
      types.put(column, (String) columns.value(i, "type"));
      if (Boolean.TRUE.equals(columns.value(i, "upsertKey"))) {
        keys.add(column);
      }
      if (Boolean.TRUE.equals(columns.value(i, "designated"))) {
        designated = column;
      }
    }
    boolean wal = !Boolean.FALSE.equals(said(row, "walEnabled"));
    int ttl = said(row, "ttlValue") instanceof Long value ? value.intValue() : 0;
    String designatedType = designated == null ? null : types.get(designated);
    return new Found(
        name,
        identity(row, 0),
        view(row),
        types,
        designated,
        designatedType,
        keys,
        wal,
        wal && suspended(endpoint, row, name),
        ttl,
        said(row, "ttlUnit") instanceof String unit ? unit : "HOUR",
        ttl > 0 ? newest(endpoint, name, designated, designatedType) : RetentionFloor.NONE);
  }

  /** Older servers have {@code matView} instead of {@code table_type}, or neither. */
  private static String view(SqlResult row) {
    if ("V".equals(said(row, "table_type"))) {
      return "a view";
    }
    boolean materialized =
        "M".equals(said(row, "table_type")) || Boolean.TRUE.equals(said(row, "matView"));
    return materialized ? "a materialized view" : null;
  }

  private boolean suspended(Endpoint endpoint, SqlResult row, String name)
      throws SqlFailure, InterruptedException {
    Object reported = said(row, SUSPENDED);
    if (reported != null) {
      return Boolean.TRUE.equals(reported);
    }
    SqlResult wal =
        sql.query(
            endpoint, "SELECT suspended FROM wal_tables() WHERE name = " + CreateTable.text(name));
    return !wal.rows().isEmpty() && Boolean.TRUE.equals(wal.value(0, "suspended"));
  }

  private long newest(Endpoint endpoint, String name, String designated, String type)
      throws SqlFailure, InterruptedException {
    SqlResult max =
        sql.query(
            endpoint,
            "SELECT cast(max("
                + CreateTable.identifier(designated)
                + ") AS long) newest FROM "
                + CreateTable.identifier(name));
    if (max.rows().isEmpty() || !(max.value(0, "newest") instanceof Long newest)) {
      return RetentionFloor.NONE;
    }
    return type.equals("TIMESTAMP_NS") ? Math.floorDiv(newest, NANOS_IN_MICRO) : newest;
  }

  private static String identity(SqlResult rows, int row) {
    return String.valueOf(said(rows, row, "directoryName")) + said(rows, row, "id");
  }

  private static Object said(SqlResult row, String column) {
    return said(row, 0, column);
  }

  private static Object said(SqlResult rows, int row, String column) {
    return rows.columns().contains(column) ? rows.value(row, column) : null;
  }
}
