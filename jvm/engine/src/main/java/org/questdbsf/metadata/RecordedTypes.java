package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.ShownLog;
import org.questdbsf.metadata.RecordedEntries.Entry;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.slf4j.Logger;

/**
 * The Spark types of time columns, which QuestDB's own types do not tell. They are kept in one
 * table of the database, by the identity of the table that they belong to.
 *
 * <p>The methods that change the record never throw, because no write may fail for it: they log one
 * warning. They may run in many processes at once. Column names may be in any case.
 */
public final class RecordedTypes {
  /** The table that holds the record. */
  public static final String TABLE = "questdb_sf_types";

  private static final Logger LOG = ShownLog.of(RecordedTypes.class);
  private static final Set<String> TIMES = Set.of("TIMESTAMP", "TIMESTAMP_NS", "DATE");

  /** How long a change waits for a server that applies nothing. */
  private static final long PATIENCE_MILLIS = 2000;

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
    Map<String, RecordedType> types = new LinkedHashMap<>();
    if (table.kind() != TableDescription.Kind.TABLE || !hasTimes(table)) {
      return types;
    }
    Map<String, Entry> entries = new HashMap<>();
    for (Entry entry : new RecordedEntries(sql, host).of(table, ServerTables.PATIENCE_MILLIS)) {
      entries.put(entry.column(), entry);
    }
    for (Map.Entry<String, String> column : table.columns().entrySet()) {
      Entry entry = entries.get(Names.fold(column.getKey()));
      if (entry != null && column.getValue().equals(entry.columnType())) {
        types.put(column.getKey(), entry.type());
      }
    }
    return types;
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
          if (!types.keySet().stream().allMatch(name -> typeOf(found, name).isPresent())) {
            // A new column shows only when the server has applied the table's log.
            ServerTables.awaitApplied(
                entries.sql(), entries.host(), found.name(), ServerTables.PATIENCE_MILLIS);
            put(entries, describe(entries, table), types);
          } else {
            put(entries, found, types);
          }
        });
  }

  private static void put(
      RecordedEntries entries, TableDescription table, Map<String, RecordedType> types)
      throws SqlFailure, InterruptedException {
    List<Entry> rows = new ArrayList<>();
    types.forEach(
        (name, type) ->
            typeOf(table, name)
                .filter(TIMES::contains)
                .ifPresent(stored -> rows.add(new Entry(table.name(), name, stored, type))));
    if (!rows.isEmpty()) {
      entries.put(table, rows);
      entries.removePredecessors(table);
      entries.awaitApplied(PATIENCE_MILLIS);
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
            rows.putIfAbsent(old.column(), forgotten(old));
            if (old.column().equals(Names.fold(from))) {
              rows.put(Names.fold(to), new Entry(old.table(), to, old.columnType(), old.type()));
            }
          }
          store(entries, table, List.copyOf(rows.values()));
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
          store(entries, table, old.stream().map(RecordedTypes::forgotten).toList());
        });
  }

  /** Removes the entries of a table that was dropped, as it was described before. */
  public static void forget(ServerTables server, TableDescription dropped) {
    change(
        server,
        "Rows about the dropped table '%s' may remain in table %s. They affect no read"
            .formatted(dropped.name(), TABLE),
        entries -> entries.remove(dropped.id()));
  }

  /** Gives a table the entries of another, whose columns it has. */
  public static void copy(ServerTables server, TableDescription from, String to) {
    if (!hasTimes(from)) {
      return;
    }
    change(
        server,
        notRecorded(from.name(), List.of()),
        entries -> {
          List<Entry> rows = entries.of(from, PATIENCE_MILLIS);
          if (!rows.isEmpty()) {
            store(entries, describe(entries, to), rows);
          }
        });
  }

  private static void store(RecordedEntries entries, TableDescription table, List<Entry> rows)
      throws SqlFailure, InterruptedException {
    if (!rows.isEmpty()) {
      entries.put(table, rows);
      entries.awaitApplied(PATIENCE_MILLIS);
    }
  }

  private static List<Entry> named(
      RecordedEntries entries, TableDescription table, Collection<String> columns)
      throws SqlFailure, InterruptedException {
    List<String> names = columns.stream().map(Names::fold).toList();
    return entries.of(table, PATIENCE_MILLIS).stream()
        .filter(entry -> names.contains(entry.column()))
        .toList();
  }

  private static Entry forgotten(Entry entry) {
    return new Entry(entry.table(), entry.column(), entry.columnType(), null);
  }

  private static boolean hasTimes(TableDescription table) {
    return table.columns().values().stream().anyMatch(TIMES::contains);
  }

  private static Optional<String> typeOf(TableDescription table, String column) {
    return table.columns().entrySet().stream()
        .filter(own -> Names.fold(own.getKey()).equals(Names.fold(column)))
        .map(Map.Entry::getValue)
        .findAny();
  }

  private static TableDescription describe(RecordedEntries entries, String table)
      throws SqlFailure, InterruptedException {
    return ServerTables.describe(entries.sql(), entries.host(), table)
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
