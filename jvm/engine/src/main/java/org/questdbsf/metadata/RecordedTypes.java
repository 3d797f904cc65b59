package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedEntries.Entry;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.slf4j.Logger;

/**
 * Records the Spark types of time columns, because QuestDB's types do not distinguish them. The
 * record is one table in the database, keyed by the identity of each column's table.
 *
 * <p>The methods that change the record never throw, because a failure to record must not fail a
 * write. They log one warning instead. They may run in many processes at once. Column names may be
 * in any case.
 */
public final class RecordedTypes {
  /** The table that holds the record. */
  public static final String TABLE = "questdb_sf_types";

  private static final Logger LOG = EscapingLogger.of(RecordedTypes.class);
  private static final Set<String> TIMES = Set.of("TIMESTAMP", "TIMESTAMP_NS", "DATE");

  /** How long a write waits to see whether a column that it lacks is in the table's log. */
  private static final long SETTLE_MILLIS = 500;

  /**
   * A column that a write creates.
   *
   * @param columnType its type on the server
   * @param type null if it needs no entry
   */
  public record NewColumn(String name, String columnType, RecordedType type) {}

  private interface Change {
    void on(RecordedEntries entries) throws SqlFailure, InterruptedException;
  }

  private RecordedTypes() {}

  /**
   * The recorded columns of a table, by its own names for them. An entry applies only while its
   * column has the type that it was recorded with. Empty if there is no record, or if this user may
   * not read it. Asks nothing about a view, or about a table without time columns.
   *
   * @throws SqlFailure if the server does not tell
   * @throws SfException TABLE_SUSPENDED if the server does not apply what was recorded
   */
  public static Map<String, RecordedType> of(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    if (table.kind() != TableDescription.Kind.TABLE || !hasTimes(table)) {
      return Map.of();
    }
    return RecordedEntries.applying(table, new RecordedEntries(sql, host).read(table, true));
  }

  /**
   * The recorded types for a write. Asks only if the state lacks them. A record that is suspended
   * counts as far as it is applied, and one that can never be read counts as empty, with a warning.
   */
  public static Map<String, RecordedType> forWrite(SqlOverHttp sql, Endpoint host, TableState state)
      throws SqlFailure, InterruptedException {
    TableDescription table = state.table();
    try {
      return state.recorded() != null ? state.recorded() : of(sql, host, table);
    } catch (SfException e) {
      return RecordedEntries.applying(table, new RecordedEntries(sql, host).read(table, false));
    } catch (SqlFailure e) {
      if (!e.isPermanent()) {
        throw e;
      }
      if (sql.context().warnOnce().isFirst(RecordedTypes.class, host + " " + table.name())) {
        LOG.warn(
            "Cannot read the Spark types of table '{}' from table {}: {}. Times are written as to"
                + " plain TIMESTAMP columns, which shifts a value that has another type or zone"
                + " than its column.",
            table.name(),
            TABLE,
            e.describe());
      }
      return Map.of();
    }
  }

  /**
   * Records columns that a statement has just created, with their table or in it. A column that is
   * not stored as a time is left out. Asks nothing if there are none.
   */
  public static void record(ServerTables server, String table, Map<String, RecordedType> types) {
    if (types.isEmpty()) {
      return;
    }
    change(
        server,
        notRecorded(table, types.keySet()),
        entries -> {
          TableDescription found = describe(entries, table);
          if (!hasAll(found, types.keySet())) {
            // A new column shows only when the server has applied the table's log.
            ServerTables.awaitApplied(
                entries.sql(), entries.host(), found.name(), ServerTables.TIMEOUT_MILLIS);
            found = describe(entries, table);
          }
          List<Entry> rows = new ArrayList<>();
          for (Map.Entry<String, RecordedType> type : types.entrySet()) {
            typeOf(found, type.getKey())
                .filter(TIMES::contains)
                .ifPresent(stored -> rows.add(new Entry(type.getKey(), stored, type.getValue())));
          }
          entries.put(found, rows);
        });
  }

  /**
   * Records the columns of a table that a write has just created, or those that its rows are about
   * to add. Stale entries of their names are forgotten. The same failure is logged once a process,
   * because every connection of the write calls this.
   *
   * @param exist false if the table was seen without the columns
   */
  public static void recordForWrite(
      SqlOverHttp sql,
      Endpoint host,
      TableDescription table,
      List<NewColumn> columns,
      boolean exist)
      throws InterruptedException {
    RecordedEntries entries = new RecordedEntries(sql, host);
    List<Entry> rows = new ArrayList<>();
    for (NewColumn column : columns) {
      if (TIMES.contains(column.columnType) && (column.type != null || !exist)) {
        rows.add(new Entry(column.name, column.columnType, column.type));
      }
    }
    try {
      Map<String, Entry> stored =
          rows.isEmpty() || !table.besideRecord()
              ? Map.of()
              : RecordedEntries.byColumn(entries.recent(table));
      rows.removeIf(
          row -> Objects.equals(stored.get(row.column()), row.type() == null ? null : row));
      if (!rows.isEmpty() && !exist) {
        // An ALTER TABLE that is still in the WAL may have added one of these columns earlier.
        entries.awaitBriefly(table.name(), SETTLE_MILLIS);
        TableDescription now = describe(entries, table.name());
        rows.removeIf(row -> now.id() != table.id() || typeOf(now, row.column()).isPresent());
      }
      entries.put(table, rows);
    } catch (SqlFailure | SfException e) {
      List<String> names = rows.stream().map(Entry::column).toList();
      String key = host + " " + table.directory() + " " + names;
      if (sql.context().warnOnce().isFirst(RecordedTypes.class, key)) {
        LOG.warn("{}. The cause: {}", notRecorded(table.name(), names), e.getMessage());
      }
    }
  }

  /** Moves the entry of a column that was renamed. A stale entry of the new name is forgotten. */
  public static void renameColumn(
      ServerTables server, TableDescription table, String from, String to) {
    if (Names.fold(from).equals(Names.fold(to)) || !hasTimes(table)) {
      return;
    }
    change(
        server,
        notRecorded(table.name(), List.of(to)),
        entries -> {
          Map<String, Entry> rows = new LinkedHashMap<>();
          for (Entry old : named(entries, table, List.of(from, to))) {
            rows.putIfAbsent(old.column(), old.forgotten());
            if (old.column().equals(Names.fold(from))) {
              rows.put(Names.fold(to), new Entry(to, old.columnType(), old.type()));
            }
          }
          entries.put(table, List.copyOf(rows.values()));
        });
  }

  /**
   * Forgets columns that were dropped or converted, or that are created from a type which needs no
   * record: SQL may have dropped an earlier column of that name.
   */
  public static void forget(
      ServerTables server, TableDescription table, Collection<String> columns) {
    if (columns.isEmpty()) {
      return;
    }
    change(
        server,
        ("The recorded Spark types of columns %s of table '%s' may remain in table %s, so reads may"
                + " give time columns of these names those types. Choose their types with"
                + " schema(...) or column_types")
            .formatted(columns, table.name(), TABLE),
        entries -> {
          List<Entry> old = named(entries, table, columns);
          entries.put(table, old.stream().map(Entry::forgotten).toList());
        });
  }

  /** Removes the entries of a table that was dropped, as it was described before. */
  public static void forget(ServerTables server, TableDescription dropped) {
    change(
        server,
        "Rows about the dropped table '%s' may remain in table %s. They affect no read"
            .formatted(dropped.name(), TABLE),
        entries -> entries.remove(dropped));
  }

  /** Gives a table the entries of another, whose columns it has and whose name it will take. */
  public static void copy(ServerTables server, TableDescription from, String to) {
    change(
        server,
        notRecorded(from.name(), List.of()),
        entries -> {
          List<Entry> rows = entries.recent(from);
          if (!rows.isEmpty()) {
            entries.put(describe(entries, to), from.name(), rows);
          }
        });
  }

  private static List<Entry> named(
      RecordedEntries entries, TableDescription table, Collection<String> columns)
      throws SqlFailure, InterruptedException {
    List<String> names = columns.stream().map(Names::fold).toList();
    return entries.recent(table).stream().filter(entry -> names.contains(entry.column())).toList();
  }

  private static boolean hasTimes(TableDescription table) {
    return table.columns().values().stream().anyMatch(TIMES::contains);
  }

  private static boolean hasAll(TableDescription table, Collection<String> columns) {
    return columns.stream().allMatch(name -> typeOf(table, name).isPresent());
  }

  private static Optional<String> typeOf(TableDescription table, String column) {
    String name = Names.fold(column);
    return table.columns().entrySet().stream()
        .filter(own -> Names.fold(own.getKey()).equals(name))
        .map(Map.Entry::getValue)
        .findAny();
  }

  private static TableDescription describe(RecordedEntries entries, String table)
      throws SqlFailure, InterruptedException {
    return TableCache.of(entries.sql(), entries.host())
        .describe(table)
        .orElseThrow(
            () -> new SfException(ErrorCode.TABLE_MISSING, "table '" + table + "' is gone."));
  }

  private static String notRecorded(String table, Collection<String> columns) {
    return ("The Spark types of %s of table '%s' may not be recorded in table %s. Reads then give a"
            + " Date or a TimestampNTZ as a Timestamp, which differs outside UTC, and nanoseconds"
            + " as a Long. To get the types, read with schema(...) or column_types")
        .formatted(columns.isEmpty() ? "the columns" : "columns " + columns, table, TABLE);
  }

  private static void change(ServerTables server, String otherwise, Change change) {
    try {
      server.run(
          (sql, host) -> {
            change.on(new RecordedEntries(sql, host));
            return null;
          });
    } catch (SfException e) {
      LOG.warn("{}. The cause: {}", otherwise, e.getMessage());
    }
  }
}
