package org.questdbsf.metadata;

import static java.util.stream.Collectors.joining;
import static org.questdbsf.metadata.RecordedTypes.TABLE;
import static org.questdbsf.metadata.Sql.literal;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * The rows of the table of recorded types on one server. This is a stored format, which
 * docs/internals/recorded-types.md describes.
 *
 * <p>QuestDB cannot delete a row, but it can drop a partition. So each table has a partition of its
 * own: its id counts the hours of the designated timestamp. The table has a write-ahead log,
 * because only such a table takes concurrent writers and reaches replicas.
 */
record RecordedEntries(SqlOverHttp sql, Endpoint host) {
  private static final String CREATE =
      "CREATE TABLE IF NOT EXISTS "
          + TABLE
          + " (table_key TIMESTAMP, table_id INT, table_directory VARCHAR, table_name SYMBOL,"
          + " column_name SYMBOL, column_type SYMBOL, spark_type SYMBOL, ntz_zone SYMBOL)"
          + " TIMESTAMP(table_key) PARTITION BY HOUR WAL DEDUP UPSERT KEYS(table_key, column_name)";

  /** Of these fields, only a zone has slashes. */
  private static final String ENTRIES =
      "table_id::string,concat(table_directory,'/',column_name,'/',column_type,'/',spark_type,'/',ntz_zone),false"
          + " FROM "
          + TABLE
          + " WHERE spark_type IS NOT NULL AND table_key ";

  static final String BEHIND = UnionQuery.isBehind(TABLE);

  /** With the longest names, a statement of so many rows still fits a request's header. */
  private static final int ROWS_PER_STATEMENT = 32;

  /** How long a change waits for the server to apply the log. */
  private static final long APPLY_MILLIS = 2000;

  private static final int ATTEMPTS = 20;
  private static final long PAUSE_MILLIS = 10;
  private static final int FORBIDDEN = 403;

  /**
   * One row.
   *
   * @param column the column's name, which is stored in lower case
   * @param columnType the column's type on the server
   * @param type null for a column that is forgotten
   */
  record Entry(String column, String columnType, RecordedType type) {
    Entry {
      column = Names.fold(column);
    }

    Entry forgotten() {
      return new Entry(column, columnType, null);
    }
  }

  /** The question of a {@link UnionQuery} for the entries of the tables with these ids. */
  static String question(List<Long> ids) {
    return ENTRIES
        + "BETWEEN '%s' AND '%s' AND table_id IN (%s)"
            .formatted(
                key(Collections.min(ids)),
                key(Collections.max(ids)),
                ids.stream().map(String::valueOf).collect(joining(",")));
  }

  /** The question for a table whose id is not known yet, by its lower-case name. */
  static String question(String name) {
    return ENTRIES
        + "= (SELECT (id*3600000000L)::timestamp FROM tables() WHERE lower(table_name)="
        + literal(name)
        + ")";
  }

  /**
   * The rows about a table, with all that was stored before the call; none if there is no record,
   * or if this user may not read it.
   *
   * @param patient false to take what is visible after a short wait
   * @throws SfException TABLE_SUSPENDED, if patient
   */
  List<Row> read(TableDescription table, boolean patient) throws SqlFailure, InterruptedException {
    String question = question(List.of(table.id()));
    try {
      Map<String, List<Row>> answers = UnionQuery.run(sql, host, List.of(BEHIND, question));
      if (answers.get(BEHIND).isEmpty()) {
        return answers.get(question);
      }
      if (patient) {
        ServerTables.awaitApplied(sql, host, TABLE, ServerTables.TIMEOUT_MILLIS);
      } else {
        awaitBriefly(TABLE, APPLY_MILLIS);
      }
      return UnionQuery.run(sql, host, List.of(question)).get(question);
    } catch (SqlFailure e) {
      if (e.isTableMissing() || isDenied(e)) {
        return List.of();
      }
      throw e;
    }
  }

  /** The entries of a table, after a short wait for the log. */
  List<Entry> recent(TableDescription table) throws SqlFailure, InterruptedException {
    return entries(table, read(table, false));
  }

  private static List<Entry> entries(TableDescription table, List<Row> rows) {
    List<Entry> entries = new ArrayList<>();
    for (Row row : rows) {
      String[] fields = row.value().split("/", 5);
      // A table without a log moves to another directory when it is renamed.
      if (row.name().equals(Long.toString(table.id()))
          && (table.directory().equals(fields[0]) || !table.walEnabled())) {
        entries.add(new Entry(fields[1], fields[2], new RecordedType(fields[3], fields[4])));
      }
    }
    return entries;
  }

  /** The types of those columns that still have the type with which they were recorded. */
  static Map<String, RecordedType> applying(TableDescription table, List<Row> rows) {
    Map<String, Entry> entries = byColumn(entries(table, rows));
    Map<String, RecordedType> types = new LinkedHashMap<>();
    for (Map.Entry<String, String> column : table.columns().entrySet()) {
      Entry entry = entries.get(Names.fold(column.getKey()));
      if (entry != null && column.getValue().equals(entry.columnType())) {
        types.put(column.getKey(), entry.type());
      }
    }
    return types;
  }

  static Map<String, Entry> byColumn(List<Entry> rows) {
    Map<String, Entry> entries = new HashMap<>();
    rows.forEach(entry -> entries.put(entry.column(), entry));
    return entries;
  }

  /** The rows of a query; none if there is no record, or if this user may not read it. */
  private List<List<Object>> rows(String query) throws SqlFailure, InterruptedException {
    try {
      return sql.query(host, query).rows();
    } catch (SqlFailure e) {
      if (e.isTableMissing() || isDenied(e)) {
        return List.of();
      }
      throw e;
    }
  }

  private static boolean isDenied(SqlFailure e) {
    return e.httpStatus() == FORBIDDEN
        || e.isStatementError() && String.valueOf(e.serverMessage()).contains("Access denied");
  }

  /**
   * Adds entries, or replaces those of the same columns. Creates the table if it is missing.
   *
   * @throws SfException TABLE_SUSPENDED if they are stored in a log that the server does not apply
   */
  void put(TableDescription table, List<Entry> entries) throws SqlFailure, InterruptedException {
    put(table, table.name(), entries);
  }

  /** As {@link #put(TableDescription, List)}, for a table that is about to take this name. */
  void put(TableDescription table, String name, List<Entry> entries)
      throws SqlFailure, InterruptedException {
    if (entries.isEmpty()) {
      return;
    }
    for (int from = 0; from < entries.size(); from += ROWS_PER_STATEMENT) {
      insert(
          entries.subList(from, Math.min(entries.size(), from + ROWS_PER_STATEMENT)).stream()
              .map(entry -> values(table, name, entry))
              .collect(joining(", ", "INSERT INTO " + TABLE + " VALUES ", "")));
    }
    TableCache.of(sql, host).recordChanged(table.name());
    removePredecessors(table, name);
    if (awaitBriefly(TABLE, APPLY_MILLIS) == WalProgress.SUSPENDED) {
      throw new SfException(
          ErrorCode.TABLE_SUSPENDED,
          "table %1$s is suspended; run ALTER TABLE %1$s RESUME WAL.".formatted(TABLE));
    }
  }

  private static String values(TableDescription table, String name, Entry entry) {
    return "(%s, %s, %s, %s, %s, %s, %s, %s)"
        .formatted(
            literal(key(table.id())),
            table.id(),
            literal(table.directory()),
            literal(name),
            literal(entry.column),
            literal(entry.columnType),
            entry.type == null ? "NULL" : literal(entry.type.sparkType()),
            entry.type == null ? "NULL" : literal(entry.type.zone()));
  }

  /** While another client creates the table, either statement may be refused for a moment. */
  private void insert(String statement) throws SqlFailure, InterruptedException {
    boolean missing = false;
    for (int attempt = 1; ; attempt++) {
      try {
        if (missing) {
          sql.query(host, CREATE);
        }
        sql.query(host, statement);
        return;
      } catch (SqlFailure e) {
        missing |= e.isTableMissing();
        boolean lasts = e.isUnanswered() || e.isNoSql() || isDenied(e);
        if (lasts || e.isStatementError() && !missing || attempt == ATTEMPTS) {
          throw e;
        }
        Thread.sleep((attempt - 1) * PAUSE_MILLIS);
      }
    }
  }

  /** Removes all rows of a table. Its partition stays if another table with its id has it. */
  void remove(TableDescription table) throws SqlFailure, InterruptedException {
    String own = table.walEnabled() ? " AND table_directory = " + literal(table.directory()) : "";
    String any = "SELECT table_id FROM %s WHERE table_key = %s%s LIMIT 1";
    if (!rows(any.formatted(TABLE, literal(key(table.id())), own)).isEmpty()) {
      drop(table.id());
      awaitBriefly(TABLE, APPLY_MILLIS);
    }
  }

  /**
   * Removes the rows of earlier tables of this name, which others have dropped. Other names are
   * left alone, because {@code tables()} may hide what this user may not see.
   */
  private void removePredecessors(TableDescription table, String name)
      throws SqlFailure, InterruptedException {
    String earlier = "SELECT DISTINCT table_id FROM %s WHERE table_name = %s AND table_id < %s";
    for (List<Object> row : rows(earlier.formatted(TABLE, literal(name), table.id()))) {
      if (sql.query(host, "SELECT id FROM tables() WHERE id = " + row.get(0)).rows().isEmpty()) {
        drop((Long) row.get(0));
      }
    }
  }

  private void drop(long id) throws SqlFailure, InterruptedException {
    String hour = key(id).substring(0, "1970-01-01T00".length());
    sql.query(host, "ALTER TABLE %s DROP PARTITION LIST %s".formatted(TABLE, literal(hour)));
  }

  /** Unlike {@link WalProgress#await}, gives up after this time even if the server advances. */
  WalProgress awaitBriefly(String table, long millis) throws SqlFailure, InterruptedException {
    return WalProgress.await(sql, host, table, millis, true);
  }

  private static String key(long id) {
    return Instant.ofEpochSecond(TimeUnit.HOURS.toSeconds(id)).toString();
  }
}
