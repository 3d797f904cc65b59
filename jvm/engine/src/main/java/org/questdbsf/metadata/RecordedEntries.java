package org.questdbsf.metadata;

import static java.util.stream.Collectors.joining;
import static org.questdbsf.metadata.Sql.literal;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * The rows of the table of recorded types on one server. This is a stored format, which
 * docs/internals/recorded-types.md describes.
 *
 * <p>QuestDB cannot delete a row, but it can drop a partition. So each table has a partition of its
 * own: its id counts the hours of the designated timestamp. The table has a write-ahead log,
 * because only such a table takes concurrent writers and reaches replicas.
 *
 * <p>The server maps the files of each partition that a query touches, and ends when it has too
 * many mappings. So every statement here limits {@code table_key}.
 */
record RecordedEntries(SqlOverHttp sql, Endpoint host) {
  static final String TABLE = "questdb_sf_types";

  private static final String CREATE =
      "CREATE TABLE IF NOT EXISTS "
          + TABLE
          + " (table_key TIMESTAMP, table_id INT, table_directory VARCHAR, table_name SYMBOL,"
          + " column_name SYMBOL, column_type SYMBOL, spark_type SYMBOL, ntz_zone SYMBOL)"
          + " TIMESTAMP(table_key) PARTITION BY HOUR WAL DEDUP UPSERT KEYS(table_key, column_name)";

  private static final String ENTRIES =
      RecordedEntry.COLUMNS + " FROM " + TABLE + " WHERE table_key";

  static final String BEHIND = WalMetadata.isBehind(WalMetadata.NAME + "=" + literal(TABLE));

  /** How many ids back a new table looks for the rows of its predecessors. */
  private static final int PREDECESSOR_IDS = 32;

  private static final Logger LOG = EscapingLogger.of(RecordedTypes.class);

  /** With the longest names, a statement of so many rows still fits a request's header. */
  private static final int ROWS_PER_STATEMENT = 32;

  /** How long a change waits for the server to apply the log. */
  private static final long APPLY_MILLIS = 2000;

  private static final int ATTEMPTS = 20;
  private static final long PAUSE_MILLIS = 10;

  /** The question of a {@link UnionQuery} for the entries of the tables with these ids. */
  static String question(List<Long> ids) {
    return ids.stream().map(RecordedEntries::micros).collect(joining(",", ENTRIES + " IN (", ")"));
  }

  /** The question for a table whose id is not known yet, by its lower-case name. */
  static String question(String name) {
    return "%s=(SELECT (id*3600000000L)::timestamp FROM tables() WHERE lower(table_name)=%s)"
        .formatted(ENTRIES, literal(name));
  }

  /**
   * The question for the id and the name of the last table with each of these names, from one id up
   * to another, which is left out. Unlike a plain filter, {@code LATEST ON} opens no partition for
   * names that were never recorded.
   */
  static String lastNamed(List<String> names, long firstId, long endId) {
    return ("table_id::string,table_name::string,false FROM %s WHERE table_name IN(%s) AND"
            + " table_key>=%s AND table_key<%s LATEST ON table_key PARTITION BY table_name")
        .formatted(
            TABLE,
            names.stream().map(Sql::literal).collect(joining(",")),
            micros(Math.max(0, firstId)),
            micros(endId));
  }

  private static String micros(long id) {
    return Long.toString(TimeUnit.HOURS.toMicros(id));
  }

  /**
   * The rows about a table, with all that was stored before the call; none if there is no record,
   * or, with a warning, if this login may not read it.
   *
   * @param patient false to take what is visible after a short wait
   * @throws SfException TABLE_SUSPENDED, if patient
   */
  List<Row> read(TableDescription table, boolean patient) throws SqlFailure, InterruptedException {
    String question = question(List.of(table.id()));
    try {
      List<Row> current = sql.exclusively(host, () -> readIfApplied(table, question));
      if (current != null) {
        return current;
      }
      if (patient) {
        ServerTables.awaitApplied(sql, host, TABLE, ServerTables.TIMEOUT_MILLIS);
      } else {
        awaitBriefly(TABLE, APPLY_MILLIS);
      }
      return UnionQuery.run(sql, host, question);
    } catch (SqlFailure e) {
      if (!e.isTableMissing() && !e.isDenied()) {
        throw e;
      }
      if (e.isDenied() || TableCache.of(sql, host).release().hidesTables()) {
        warnUnreadable(table, e.isDenied() ? e : null);
      }
      return List.of();
    }
  }

  /** Null if the record has changes in its log. */
  private List<Row> readIfApplied(TableDescription table, String question)
      throws SqlFailure, InterruptedException {
    long began = clock().nanoTime();
    Map<String, List<Row>> answers = UnionQuery.run(sql, host, List.of(BEHIND, question), false);
    if (!answers.get(BEHIND).isEmpty()) {
      return null;
    }
    TableCache.of(sql, host).recordRead(table, answers.get(question), began);
    return answers.get(question);
  }

  /** Warns once for each table; {@code denial} is null if the record only looks absent. */
  void warnUnreadable(TableDescription table, SqlFailure denial) {
    if (sql.context().warnOnce().isFirst(RecordedEntries.class, host + " " + table.name())) {
      WarningLog.warn(
          LOG,
          WarningCode.SPARK_TYPES_UNREADABLE,
          "Table '{}' on {}: {}. To get the types, {}.",
          StandIns.shown(table.name()),
          host,
          RecordedTypes.unreadable(denial),
          RecordedTypes.GRANT);
    }
  }

  /** The rows of a query; none if there is no record, or if this user may not read it. */
  List<List<Object>> rows(String query) throws SqlFailure, InterruptedException {
    try {
      return sql.lookUp(host, query, false).rows();
    } catch (SqlFailure e) {
      if (e.isTableMissing() || e.isDenied()) {
        return List.of();
      }
      throw e;
    }
  }

  /**
   * Adds entries, or replaces those of the same columns. Creates the table if it is missing.
   *
   * @throws SfException TABLE_SUSPENDED if they are stored in a log that the server does not apply
   */
  void put(TableDescription table, List<RecordedEntry> entries)
      throws SqlFailure, InterruptedException {
    put(table, table.name(), entries, false);
  }

  /**
   * As {@link #put(TableDescription, List)}, for a table that has this name or is about to take it.
   *
   * @param isNew whether to remove the rows of earlier tables of the name
   */
  void put(TableDescription table, String name, List<RecordedEntry> entries, boolean isNew)
      throws SqlFailure, InterruptedException {
    if (entries.isEmpty()) {
      return;
    }
    List<Long> predecessors = isNew ? predecessors(table, name) : List.of();
    for (int from = 0; from < entries.size(); from += ROWS_PER_STATEMENT) {
      int to = Math.min(entries.size(), from + ROWS_PER_STATEMENT);
      insert(table, name, entries.subList(from, to));
    }
    for (long id : predecessors) {
      if (isGone(id)) {
        drop(id);
      }
    }
    if (awaitBriefly(TABLE, APPLY_MILLIS) == WalState.SUSPENDED) {
      throw new SfException(
          ErrorCode.TABLE_SUSPENDED,
          "table %1$s is suspended; run ALTER TABLE %1$s RESUME WAL.".formatted(TABLE));
    }
  }

  private static String values(TableDescription table, String name, RecordedEntry entry) {
    return "(%s, %s, %s, %s, %s, %s, %s, %s)"
        .formatted(
            literal(key(table.id())),
            table.id(),
            literal(table.directory()),
            literal(name),
            literal(entry.column()),
            literal(entry.columnType()),
            entry.type() == null ? "NULL" : literal(entry.type().sparkType()),
            entry.type() == null ? "NULL" : literal(entry.type().zone()));
  }

  /** While another client creates the table, either statement may be refused for a moment. */
  private void insert(TableDescription table, String name, List<RecordedEntry> entries)
      throws SqlFailure, InterruptedException {
    String statement =
        entries.stream()
            .map(entry -> values(table, name, entry))
            .collect(joining(", ", "INSERT INTO " + TABLE + " VALUES ", ""));
    List<Row> rows = entries.stream().map(entry -> entry.asRow(table, name)).toList();
    boolean missing = false;
    for (int attempt = 1; ; attempt++) {
      try {
        if (missing) {
          sql.query(host, CREATE);
        }
        sql.exclusively(
            host,
            () -> {
              sql.query(host, statement);
              TableCache.of(sql, host).recordWritten(table, rows);
              return null;
            });
        return;
      } catch (SqlFailure e) {
        missing |= e.isTableMissing();
        boolean lasts = e.isUnanswered() || e.isNoSql() || e.isDenied();
        if (lasts || e.isStatementError() && !missing || attempt == ATTEMPTS) {
          throw e;
        }
        clock().sleep((attempt - 1) * PAUSE_MILLIS);
      }
    }
  }

  Clock clock() {
    return sql.context().clock();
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
   * The ids of recent tables of this name, which others may have dropped. Other names are left
   * alone, because {@code tables()} may hide what this user may not see. The question is cheap only
   * before the name is recorded.
   */
  private List<Long> predecessors(TableDescription table, String name)
      throws SqlFailure, InterruptedException {
    List<Long> ids = new ArrayList<>();
    for (long end = table.id(); ; ids.add(end)) {
      List<List<Object>> last =
          rows("SELECT " + lastNamed(List.of(name), table.id() - PREDECESSOR_IDS, end));
      if (last.isEmpty()) {
        return ids;
      }
      end = Long.parseLong((String) last.get(0).get(0));
    }
  }

  boolean isGone(long id) throws SqlFailure, InterruptedException {
    return sql.lookUp(host, "SELECT id FROM tables() WHERE id = " + id, false).rows().isEmpty();
  }

  /**
   * Removes the rows of an earlier table, after giving this one some of them. If it gets none, a
   * forgotten column marks it, so that nobody searches for its name again.
   */
  void succeed(TableDescription table, long earlier, List<RecordedEntry> kept)
      throws SqlFailure, InterruptedException {
    String time = table.designated().orElseThrow();
    RecordedEntry mark = new RecordedEntry(time, table.columns().get(time), null);
    put(table, kept.isEmpty() ? List.of(mark) : kept);
    drop(earlier);
    awaitBriefly(TABLE, APPLY_MILLIS);
  }

  private void drop(long id) throws SqlFailure, InterruptedException {
    sql.query(host, dropStatement(id));
  }

  static String dropStatement(long id) {
    String hour = key(id).substring(0, "1970-01-01T00".length());
    return "ALTER TABLE %s DROP PARTITION LIST %s".formatted(TABLE, literal(hour));
  }

  /** The statement with which a user gives a table the rows of an earlier one. */
  static String copyStatement(long earlier, TableDescription to) {
    return ("INSERT INTO %1$s SELECT '%2$s'::timestamp, %3$s, %4$s, table_name, column_name,"
            + " column_type, spark_type, ntz_zone FROM %1$s WHERE table_key = '%5$s'")
        .formatted(TABLE, key(to.id()), to.id(), literal(to.directory()), key(earlier));
  }

  /** Waits for a table's WAL, but gives up after this time even if the server advances. */
  WalState awaitBriefly(String table, long millis) throws SqlFailure, InterruptedException {
    return WalWait.awaitBriefly(sql, host, table, millis);
  }

  private static String key(long id) {
    return Instant.ofEpochSecond(TimeUnit.HOURS.toSeconds(id)).toString();
  }
}
