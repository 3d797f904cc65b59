package org.questdbsf.table;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.questdbsf.error.ShownLog;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.Names;
import org.slf4j.Logger;

/**
 * Queries one server for table metadata. The columns of {@code tables()} vary between servers, so
 * all are read and missing ones count as unknown.
 */
final class TableLookup {

  /**
   * A table's entry in {@code tables()}.
   *
   * @param table the name as the server spells it
   * @param suspended null if this server's {@code tables()} lacks the column
   */
  record TableSummary(String table, String identity, Boolean suspended) {}

  /** A table's entries in {@code table_columns()}. */
  record Columns(Map<String, String> types, Optional<String> designated, List<String> keys) {}

  private static final Logger LOG = ShownLog.of(TableLookup.class);

  /** The start of {@code build()} on the open-source server, which has no storage policies. */
  private static final Pattern OPEN_SOURCE =
      Pattern.compile("Build Information: QuestDB (?!.*(?i:enterprise))");

  private static final long NANOS_IN_MICRO = 1000;
  private static final String SUSPENDED = "table_suspended";
  private static final int BAD_REQUEST = 400;

  /**
   * Characters of table names per query. Even at nine URL-encoded bytes each, the statement stays
   * well below the server's limit.
   */
  private static final int MAX_NAME_CHARACTERS = 3000;

  private TableLookup() {}

  /** Returns the table's metadata, or empty if the table does not exist. */
  static Optional<TableFacts> find(SqlOverHttp sql, Endpoint endpoint, String table)
      throws SqlFailure, InterruptedException {
    SqlResult row = entry(sql, endpoint, table);
    while (!row.rows().isEmpty()) {
      try {
        return Optional.of(details(sql, endpoint, row));
      } catch (SqlFailure e) {
        // The table may have been dropped and recreated between two queries.
        SqlResult now = e.httpStatus() == BAD_REQUEST ? entry(sql, endpoint, table) : row;
        if (!now.rows().isEmpty() && identity(now, 0).equals(identity(row, 0))) {
          if (e.isTableMissing()) {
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
   * Reads the identity and status of tables. {@code tables()} has dozens of columns, so after the
   * first answer it asks only for those that it needs and the server has. One thread at a time.
   */
  static final class Summaries {
    private static final List<String> NEEDED =
        List.of("table_name", "id", "directoryName", SUSPENDED);

    private final SqlOverHttp.Session sql;
    private String selected = "*";

    Summaries(SqlOverHttp.Session sql) {
      this.sql = sql;
    }

    /** Returns those of the named tables that exist, by lower-case name. */
    Map<String, TableSummary> read(Collection<String> tables, long dialedSince)
        throws SqlFailure, InterruptedException {
      Map<String, TableSummary> summaries = new HashMap<>();
      StringJoiner names = new StringJoiner(", ", "(", ")");
      Iterator<String> remaining = tables.iterator();
      while (remaining.hasNext()) {
        names.add(TableDdl.literal(remaining.next()));
        if (names.length() > MAX_NAME_CHARACTERS || !remaining.hasNext()) {
          addSummaries(query(names.toString(), dialedSince), summaries);
          names = new StringJoiner(", ", "(", ")");
        }
      }
      return summaries;
    }

    private SqlResult query(String names, long dialedSince)
        throws SqlFailure, InterruptedException {
      // After a failure or a new check, another version may be behind the address.
      String columns = sql.dialed() - dialedSince < 0 ? "*" : selected;
      selected = "*";
      SqlResult found =
          sql.query(
              "SELECT " + columns + " FROM tables() WHERE lower(table_name) IN " + names,
              dialedSince);
      if (!columns.equals("*")) {
        selected = columns;
      } else if (found.columns().contains(NEEDED.get(0))) {
        selected = String.join(", ", NEEDED.stream().filter(found.columns()::contains).toList());
      }
      return found;
    }
  }

  private static void addSummaries(SqlResult found, Map<String, TableSummary> summaries) {
    for (int i = 0; i < found.rows().size(); i++) {
      String name = (String) found.value(i, "table_name");
      Boolean suspended = (Boolean) valueOrNull(found, i, SUSPENDED);
      summaries.put(Names.fold(name), new TableSummary(name, identity(found, i), suspended));
    }
  }

  private static SqlResult entry(SqlOverHttp sql, Endpoint endpoint, String table)
      throws SqlFailure, InterruptedException {
    return sql.query(
        endpoint,
        "SELECT * FROM tables() WHERE lower(table_name) = lower(" + TableDdl.literal(table) + ")");
  }

  private static TableFacts details(SqlOverHttp sql, Endpoint endpoint, SqlResult row)
      throws SqlFailure, InterruptedException {
    String name = (String) row.value(0, "table_name");
    Columns columns = columns(sql.query(endpoint, columnsQuery(name)));
    String designated = columns.designated().orElse(null);
    boolean wal = !Boolean.FALSE.equals(valueOrNull(row, 0, "walEnabled"));
    int ttl = valueOrNull(row, 0, "ttlValue") instanceof Long value ? value.intValue() : 0;
    boolean suspended = wal && suspended(sql, endpoint, row, name);
    String unit = valueOrNull(row, 0, "ttlUnit") instanceof String text ? text : "HOUR";
    long newest =
        ttl > 0
            ? newest(sql, endpoint, name, designated, columns.types().get(designated))
            : RetentionFloor.NONE;
    return new TableFacts(
        name,
        identity(row, 0),
        view(row),
        columns.types(),
        columns.designated(),
        columns.keys(),
        wal,
        suspended,
        new TableFacts.Ttl(ttl, unit, newest));
  }

  /**
   * The time to live that decides a table's floor. QuestDB Enterprise turns a TTL into a storage
   * policy, which {@code tables()} does not show; there the requested one stands in.
   *
   * @param requested the option {@code ttl}, or null
   */
  static TableFacts.Ttl retention(
      SqlOverHttp sql, Endpoint endpoint, TableFacts table, String requested)
      throws SqlFailure, InterruptedException {
    if (requested == null || table.ttl().value() > 0 || table.designated().isEmpty()) {
      return table.ttl();
    }
    SqlResult build = sql.query(endpoint, "SELECT build()");
    if (build.rows().stream()
        .anyMatch(row -> OPEN_SOURCE.matcher(String.valueOf(row.get(0))).lookingAt())) {
      return table.ttl();
    }
    String designated = table.designated().get();
    long newest = newest(sql, endpoint, table.table(), designated, table.columns().get(designated));
    return TableDdl.parseTtl(requested, newest);
  }

  static String columnsQuery(String table) {
    return "SELECT * FROM table_columns(" + TableDdl.literal(table) + ")";
  }

  static Columns columns(SqlResult columns) {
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
    return new Columns(
        Collections.unmodifiableMap(types), Optional.ofNullable(designated), List.copyOf(keys));
  }

  /** Older servers have {@code matView} instead of {@code table_type}, or neither. */
  private static String view(SqlResult row) {
    String byFlag = Boolean.TRUE.equals(valueOrNull(row, 0, "matView")) ? "M" : "T";
    String type = valueOrNull(row, 0, "table_type") instanceof String given ? given : byFlag;
    return switch (type) {
      case "T" -> null;
      case "V" -> "a view";
      case "M" -> "a materialized view";
      case "L" -> "a live view";
      default -> "an object of type " + type;
    };
  }

  private static boolean suspended(SqlOverHttp sql, Endpoint endpoint, SqlResult row, String name)
      throws SqlFailure, InterruptedException {
    Object reported = valueOrNull(row, 0, SUSPENDED);
    if (reported != null) {
      return Boolean.TRUE.equals(reported);
    }
    SqlResult wal =
        sql.query(
            endpoint, "SELECT suspended FROM wal_tables() WHERE name = " + TableDdl.literal(name));
    return !wal.rows().isEmpty() && Boolean.TRUE.equals(wal.value(0, "suspended"));
  }

  private static long newest(
      SqlOverHttp sql, Endpoint endpoint, String name, String designated, String type)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT cast(max(%s) AS long) newest FROM %s"
            .formatted(TableDdl.identifier(designated), TableDdl.identifier(name));
    SqlResult max;
    try {
      max = sql.query(endpoint, query);
    } catch (SqlFailure e) {
      if (!e.isNoSql()) {
        throw e;
      }
      if (sql.context().warnOnce().isFirst(TableLookup.class, endpoint + " " + name)) {
        LOG.warn(
            "Table '{}' on {} has a TTL, but this user cannot read its newest time: {}. The server"
                + " may discard old rows unnoticed; grant SELECT on {}.",
            name,
            endpoint,
            e.describe(),
            designated);
      }
      return RetentionFloor.NONE;
    }
    if (max.rows().isEmpty() || !(max.value(0, "newest") instanceof Long newest)) {
      return RetentionFloor.NONE;
    }
    return type.equals("TIMESTAMP_NS") ? Math.floorDiv(newest, NANOS_IN_MICRO) : newest;
  }

  private static String identity(SqlResult rows, int row) {
    return String.valueOf(valueOrNull(rows, row, "directoryName")) + valueOrNull(rows, row, "id");
  }

  private static Object valueOrNull(SqlResult rows, int row, String column) {
    return rows.columns().contains(column) ? rows.value(row, column) : null;
  }
}
