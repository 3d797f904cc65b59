package org.questdbsf.metadata;

import static java.util.stream.Collectors.joining;
import static org.questdbsf.metadata.RecordedTypes.TABLE;
import static org.questdbsf.metadata.Sql.literal;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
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

  /** The first row counts the transactions that wait in the log, which saves a request. */
  private static final String SELECT =
      ("SELECT sequencerTxn - writerTxn waiting, '' table_directory, '' table_name, '' column_name,"
              + " '' column_type, '' spark_type, '' ntz_zone FROM wal_tables() WHERE name = '%1$s'"
              + " UNION ALL SELECT 0, table_directory, table_name, column_name, column_type,"
              + " spark_type, ntz_zone FROM %1$s WHERE spark_type IS NOT NULL AND table_key = ")
          .formatted(TABLE);

  /** With the longest names, a statement of so many rows still fits a request's header. */
  private static final int ROWS_PER_STATEMENT = 32;

  private static final int ATTEMPTS = 20;
  private static final long PAUSE_MILLIS = 25;
  private static final int FORBIDDEN = 403;

  /**
   * One row.
   *
   * @param table the table's name when the column was recorded; no reader relies on it
   * @param column the column's name, which is stored in lower case
   * @param columnType the column's type on the server
   * @param type null for a column that is forgotten
   */
  record Entry(String table, String column, String columnType, RecordedType type) {
    Entry {
      column = Names.fold(column);
    }
  }

  /**
   * The entries of a table, with all that was stored before the call.
   *
   * @param patienceMillis how long the server may apply nothing of the log
   */
  List<Entry> of(TableDescription table, long patienceMillis)
      throws SqlFailure, InterruptedException {
    String query = SELECT + literal(key(table.id()));
    SqlResult found;
    try {
      found = sql.query(host, query);
      if (found.rows().stream().anyMatch(row -> (Long) row.get(0) > 0)) {
        awaitApplied(patienceMillis);
        found = sql.query(host, query);
      }
    } catch (SqlFailure e) {
      if (e.isTableMissing() || isDenied(e)) {
        return List.of();
      }
      throw e;
    }
    List<Entry> entries = new ArrayList<>();
    for (List<Object> row : found.rows()) {
      // A table without a log moves to another directory when it is renamed.
      if (!"".equals(row.get(1)) && (table.directory().equals(row.get(1)) || !table.walEnabled())) {
        RecordedType type = new RecordedType((String) row.get(5), (String) row.get(6));
        entries.add(new Entry((String) row.get(2), (String) row.get(3), (String) row.get(4), type));
      }
    }
    return entries;
  }

  private static boolean isDenied(SqlFailure e) {
    return e.httpStatus() == FORBIDDEN
        || e.isStatementError() && String.valueOf(e.serverMessage()).contains("Access denied");
  }

  /** Adds entries, or replaces those of the same columns. Creates the table if it is missing. */
  void put(TableDescription table, List<Entry> entries) throws SqlFailure, InterruptedException {
    for (int from = 0; from < entries.size(); from += ROWS_PER_STATEMENT) {
      insert(
          entries.subList(from, Math.min(entries.size(), from + ROWS_PER_STATEMENT)).stream()
              .map(entry -> values(table, entry))
              .collect(joining(", ", "INSERT INTO " + TABLE + " VALUES ", "")));
    }
  }

  private static String values(TableDescription table, Entry entry) {
    return "(%s, %s, %s, %s, %s, %s, %s, %s)"
        .formatted(
            literal(key(table.id())),
            table.id(),
            literal(table.directory()),
            literal(entry.table),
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
        if (e.isUnanswered() || e.isNoSql() || isDenied(e) || attempt == ATTEMPTS) {
          throw e;
        }
        if (attempt > 1) {
          Thread.sleep(PAUSE_MILLIS);
        }
        missing |= e.isTableMissing();
      }
    }
  }

  /** Removes all rows of the table with this id, if it has any. */
  void remove(long id) throws SqlFailure, InterruptedException {
    String any = "SELECT table_id FROM %s WHERE table_key = %s LIMIT 1";
    if (!ids(any.formatted(TABLE, literal(key(id)))).isEmpty()) {
      drop(id);
    }
  }

  /**
   * Removes the rows of earlier tables of this name, which others have dropped. Other names are
   * left alone, because {@code tables()} hides what this user may not see.
   */
  void removePredecessors(TableDescription table) throws SqlFailure, InterruptedException {
    String earlier = "SELECT DISTINCT table_id FROM %s WHERE table_name = %s AND table_id < %s";
    for (long id : ids(earlier.formatted(TABLE, literal(table.name()), table.id()))) {
      if (ids("SELECT id FROM tables() WHERE id = " + id).isEmpty()) {
        drop(id);
      }
    }
  }

  private List<Long> ids(String query) throws SqlFailure, InterruptedException {
    try {
      return sql.query(host, query).rows().stream().map(row -> (Long) row.get(0)).toList();
    } catch (SqlFailure e) {
      if (e.isTableMissing() || isDenied(e)) {
        return List.of();
      }
      throw e;
    }
  }

  private void drop(long id) throws SqlFailure, InterruptedException {
    String hour = key(id).substring(0, "1970-01-01T00".length());
    sql.query(host, "ALTER TABLE %s DROP PARTITION LIST %s".formatted(TABLE, literal(hour)));
  }

  /** Waits until plain SQL sees what was stored. */
  void awaitApplied(long patienceMillis) throws SqlFailure, InterruptedException {
    ServerTables.awaitApplied(sql, host, TABLE, patienceMillis);
  }

  private static String key(long id) {
    return Instant.ofEpochSecond(TimeUnit.HOURS.toSeconds(id)).toString();
  }
}
