package org.questdbsf.table;

import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.questdbsf.error.ShownLog;
import org.questdbsf.metadata.RecordedTable;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableColumns;
import org.questdbsf.metadata.TableEntry;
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

  private static final Logger LOG = ShownLog.of(TableLookup.class);

  /** The start of {@code build()} on the open-source server, which has no storage policies. */
  private static final Pattern OPEN_SOURCE =
      Pattern.compile("Build Information: QuestDB (?!.*(?i:enterprise))");

  private static final long NANOS_IN_MICRO = 1000;
  private static final String SUSPENDED = "table_suspended";

  /**
   * Characters of table names per query. Even at nine URL-encoded bytes each, the statement stays
   * well below the server's limit.
   */
  private static final int MAX_NAME_CHARACTERS = 3000;

  private TableLookup() {}

  /** Returns the table's metadata, or empty if the table does not exist. */
  static Optional<TableFacts> find(SqlOverHttp sql, Endpoint endpoint, String table)
      throws SqlFailure, InterruptedException {
    return TableEntry.find(sql, endpoint, table, entry -> details(sql, endpoint, entry));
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
        names.add(Sql.literal(remaining.next()));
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
    for (TableEntry entry : TableEntry.all(found)) {
      Boolean suspended = (Boolean) entry.value(SUSPENDED);
      summaries.put(
          Names.fold(entry.name()), new TableSummary(entry.name(), entry.identity(), suspended));
    }
  }

  private static TableFacts details(SqlOverHttp sql, Endpoint endpoint, TableEntry entry)
      throws SqlFailure, InterruptedException {
    String name = entry.name();
    TableColumns columns = TableColumns.of(sql.query(endpoint, TableColumns.query(name)));
    String designated = columns.designated().orElse(null);
    boolean wal = entry.walEnabled();
    int ttl = entry.ttlValue();
    boolean suspended = wal && suspended(sql, endpoint, entry);
    long newest =
        ttl > 0
            ? newest(sql, endpoint, name, designated, columns.types().get(designated))
            : RetentionFloor.NONE;
    return new TableFacts(
        name,
        entry.identity(),
        view(entry.type()),
        columns.types(),
        columns.designated(),
        columns.keys(),
        wal,
        suspended,
        new TableFacts.Ttl(ttl, entry.ttlUnit(), newest),
        RecordedTable.of(entry));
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

  private static String view(String type) {
    return switch (type) {
      case "T" -> null;
      case "V" -> "a view";
      case "M" -> "a materialized view";
      case "L" -> "a live view";
      default -> "an object of type " + type;
    };
  }

  private static boolean suspended(SqlOverHttp sql, Endpoint endpoint, TableEntry entry)
      throws SqlFailure, InterruptedException {
    Object reported = entry.value(SUSPENDED);
    if (reported != null) {
      return Boolean.TRUE.equals(reported);
    }
    SqlResult wal =
        sql.query(
            endpoint,
            "SELECT suspended FROM wal_tables() WHERE name = " + Sql.literal(entry.name()));
    return !wal.rows().isEmpty() && Boolean.TRUE.equals(wal.value(0, "suspended"));
  }

  private static long newest(
      SqlOverHttp sql, Endpoint endpoint, String name, String designated, String type)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT cast(max(%s) AS long) newest FROM %s"
            .formatted(Sql.identifier(designated), Sql.identifier(name));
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
}
