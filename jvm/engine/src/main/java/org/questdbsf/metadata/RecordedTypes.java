package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.Wait;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Records the Spark types of times and texts, because QuestDB's types do not distinguish them. The
 * record is one table in the database, keyed by the identity of each column's table.
 *
 * <p>A failure to change the record must not fail a write, so it is logged as one warning. They may
 * run in many processes at once. Column names may be in any case.
 */
public final class RecordedTypes {
  /** The table that holds the record. */
  public static final String TABLE = RecordedEntries.TABLE;

  /** What lets a login use the record. */
  public static final String GRANT =
      "an administrator should run GRANT SELECT ON %s TO this user, and also grant INSERT if it creates tables or columns"
          .formatted(TABLE);

  private static final Logger LOG = EscapingLogger.of(RecordedTypes.class);

  /** How long a write waits to see whether a column that it lacks is in the table's log. */
  private static final long SETTLE_MILLIS = 500;

  private static final int SETTLE_LOOKS = 5;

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
   * column has the type that it was recorded with. Empty if there is no record, and, with a
   * warning, if this login may not read it. A materialized view has the types of the columns that
   * it takes from its base table. Callers must heed {@link RecordedType#fault}.
   *
   * @throws SqlFailure if the server does not tell
   * @throws SfException TABLE_SUSPENDED if the server does not apply what was recorded
   */
  public static Map<String, RecordedType> of(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    RecordedEntries entries = new RecordedEntries(sql, host);
    if (!table.isOnDisk() || !isRecordable(table)) {
      return Map.of();
    }
    if (!table.besideRecord() && TableCache.of(sql, host).release().hidesTables()) {
      entries.warnUnreadable(table, null);
      return Map.of();
    }
    return table.kind() == TableDescription.Kind.TABLE
        ? RecordedEntry.applying(table, new RecordedRebase(entries, table).read(true))
        : ofView(entries, table);
  }

  /** Why this login cannot use the record, or may not be seeing it; empty if all is well. */
  public static Optional<String> problem(SqlOverHttp sql, Endpoint host, ServerRelease release)
      throws SqlFailure, InterruptedException {
    try {
      UnionQuery.run(sql, host, RecordedEntries.question(List.of(0L)));
      return Optional.empty();
    } catch (SqlFailure e) {
      if (e.isTableMissing()) {
        return release.hidesTables() ? Optional.of(unreadable(null)) : Optional.empty();
      } else if (e.isDenied()) {
        return Optional.of(unreadable(e));
      }
      throw e;
    }
  }

  /** Whether the server's counts show that a table with rows was created, and not rebased. */
  public static boolean countsAsCreated(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    return new RecordedRebase(new RecordedEntries(sql, host), table).countsAsCreated();
  }

  /** Describes a record that is denied, or that looks absent if {@code denial} is null. */
  static String unreadable(SqlFailure denial) {
    String cause =
        denial == null
            ? "this user sees no table %s, and this server hides tables without a grant"
                .formatted(TABLE)
            : "this user may not read table %s (%s)".formatted(TABLE, denial.describe());
    return cause
        + ". Columns that it records as Date or TimestampNTZ are taken for Timestamps, which shifts"
        + " their values outside UTC";
  }

  private static Map<String, RecordedType> ofView(RecordedEntries entries, TableDescription view)
      throws SqlFailure, InterruptedException {
    String definition =
        "SELECT base_table_name, view_sql, view_status != 'invalid' OR invalidation_reason LIKE"
            + " '%rebase%' FROM materialized_views() WHERE view_name = "
            + Sql.literal(view.name());
    List<List<Object>> found = entries.rows(definition);
    // A server leaves a view out while it creates the file of its state.
    Wait wait = Wait.doubling(entries.clock(), SETTLE_MILLIS / 16, SETTLE_MILLIS);
    for (int look = 0; found.isEmpty() && look < SETTLE_LOOKS; look++) {
      wait.pause();
      found = entries.rows(definition);
    }
    if (found.isEmpty()) {
      WarningLog.warn(
          LOG,
          WarningCode.SPARK_TYPE_NOT_RECORDED,
          "The server does not list the materialized view '{}', so it has no recorded types."
              + " Name them in column_types.",
          view.name());
      return Map.of();
    }
    TableState base =
        TableCache.of(entries.sql(), entries.host()).current((String) found.get(0).get(0));
    // A base table that is younger than an invalid view need not be the one whose rows it has.
    if (base.table() == null || base.table().id() > view.id() && !(Boolean) found.get(0).get(2)) {
      return Map.of();
    }
    Map<String, RecordedType> recorded =
        base.recorded() != null ? base.recorded() : of(entries.sql(), entries.host(), base.table());
    Map<String, RecordedType> types =
        RecordedView.types(view, (String) found.get(0).get(1), base.table(), recorded);
    if (recorded.values().stream().anyMatch(type -> type.isTime() && !types.containsValue(type))
        && entries.sql().context().warnOnce().isFirst(RecordedView.class, view.identity())) {
      WarningLog.warn(
          LOG,
          WarningCode.SPARK_TYPE_NOT_RECORDED,
          "Table '{}' has recorded types for {}, and its materialized view '{}' for {}. If other"
              + " columns of the view hold days or wall-clock times, name their types in"
              + " column_types.",
          base.table().name(),
          recorded.keySet(),
          view.name(),
          types.keySet());
    }
    return types;
  }

  /** The entries of a table, after a short wait for the log. */
  private static List<RecordedEntry> recent(RecordedEntries entries, TableDescription table)
      throws SqlFailure, InterruptedException {
    return new RecordedRebase(entries, table).read(false);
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
      return RecordedEntry.applying(table, recent(new RecordedEntries(sql, host), table));
    } catch (SqlFailure e) {
      if (!e.isPermanent()) {
        throw e;
      }
      if (sql.context().warnOnce().isFirst(RecordedTypes.class, host + " " + table.name())) {
        WarningLog.warn(
            LOG,
            WarningCode.SPARK_TYPES_UNREADABLE,
            "Cannot read the Spark types of table '{}' from table {}: {}. Timestamps are written as"
                + " to plain TIMESTAMP columns, which shifts a value that has another type or zone"
                + " than its column.",
            StandIns.shown(table.name()),
            TABLE,
            e.describeForUser());
      }
      return Map.of();
    }
  }

  /** As {@link #forWrite}, once another write that has just created the table has recorded it. */
  public static Map<String, RecordedType> afterCreation(
      SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    Wait.doubling(sql.context().clock(), 2 * SETTLE_MILLIS, 2 * SETTLE_MILLIS).pause();
    TableState state = TableCache.of(sql, host).current(table.name());
    return state.table() == null ? Map.of() : forWrite(sql, host, state);
  }

  /**
   * Records columns that a statement has just created, with their table or in it. A column that is
   * stored as another kind of value is left out. Asks nothing if there are none.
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
          List<RecordedEntry> rows = new ArrayList<>();
          for (Map.Entry<String, RecordedType> type : types.entrySet()) {
            found
                .columnType(type.getKey())
                .map(stored -> new RecordedEntry(type.getKey(), stored, type.getValue()))
                .filter(RecordedEntry::fits)
                .ifPresent(rows::add);
          }
          entries.put(found, found.name(), rows, true);
        });
  }

  /**
   * Records the columns of a table that a write has just created, or those that its rows are about
   * to add. Stale entries of their names are forgotten. The same failure is logged once a process,
   * because every connection of the write calls this.
   *
   * @param exist false if the table was seen without the columns
   * @param retries whether the caller will try again after a failure that may pass
   * @throws SqlFailure only if it will
   */
  public static void recordForWrite(
      SqlOverHttp sql,
      Endpoint host,
      TableDescription table,
      List<NewColumn> columns,
      boolean exist,
      boolean retries)
      throws SqlFailure, InterruptedException {
    RecordedEntries entries = new RecordedEntries(sql, host);
    List<RecordedEntry> rows = new ArrayList<>();
    for (NewColumn column : columns) {
      RecordedEntry entry = new RecordedEntry(column.name, column.columnType, column.type);
      if (entry.fits()) {
        rows.add(entry);
      } else if (!exist && RecordedEntry.isRecordable(column.columnType)) {
        rows.add(entry.forgotten());
      }
    }
    try {
      Map<String, RecordedEntry> stored =
          rows.isEmpty() || !table.besideRecord()
              ? Map.of()
              : RecordedEntry.byColumn(recent(entries, table));
      rows.removeIf(
          row -> Objects.equals(stored.get(row.column()), row.type() == null ? null : row));
      if (!rows.isEmpty() && !exist) {
        // An ALTER TABLE that is still in the WAL may have added one of these columns earlier.
        entries.awaitBriefly(table.name(), SETTLE_MILLIS);
        TableDescription now = describe(entries, table.name());
        rows.removeIf(row -> now.id() != table.id() || now.columnType(row.column()).isPresent());
      }
      // A table with rows of its own inherits nothing, so these would end a doubt about a rebase.
      stored.values().stream()
          .filter(entry -> !rows.isEmpty() && entry.type().fault() != null)
          .forEach(entry -> entry.type().orThrow());
      entries.put(table, table.name(), rows, exist);
    } catch (SqlFailure | SfException e) {
      if (retries && e instanceof SqlFailure failure && !failure.isPermanent()) {
        throw failure;
      }
      List<String> names = rows.stream().map(RecordedEntry::column).toList();
      String key = host + " " + table.directory() + " " + names;
      if (sql.context().warnOnce().isFirst(RecordedTypes.class, key)) {
        WarningLog.warn(
            LOG,
            WarningCode.SPARK_TYPE_NOT_RECORDED,
            "{}. The cause: {}",
            notRecorded(table.name(), names),
            e.getMessage());
      }
    }
  }

  /** Notes that nobody has named a table's designated timestamp, or that somebody has. */
  public static void recordGuess(ServerTables server, TableDescription table, boolean guessed) {
    if (guessed) {
      change(
          server,
          "Table %s may not record that the new table's designated timestamp was inferred, so a dynamic overwrite may take it for a declared one"
              .formatted(TABLE),
          entries -> entries.put(table, table.name(), List.of(RecordedEntry.GUESS), true));
    } else if (table.besideRecord()) {
      forget(server, table, List.of(RecordedEntry.GUESS.column()));
    }
  }

  /** Whether {@link #recordGuess} has noted a guess. */
  public static boolean isTimeGuessed(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    return table.besideRecord()
        && recent(new RecordedEntries(sql, host), table).contains(RecordedEntry.GUESS);
  }

  /** Notes that a pipeline has declared a table's designated timestamp as its partition column. */
  public static void recordPartitionColumn(ServerTables server, TableDescription table) {
    change(
        server,
        "Table %s may not say how a pipeline has partitioned table '%s', so its next run may fail. Remove partition_cols then"
            .formatted(TABLE, StandIns.shown(table.name())),
        entries -> entries.put(table, table.name(), List.of(RecordedEntry.PARTITION_COLUMN), true));
  }

  /** Whether {@link #recordPartitionColumn} has noted that. */
  public static boolean isPartitionColumn(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    return table.besideRecord()
        && new RecordedRebase(new RecordedEntries(sql, host), table)
            .read(true)
            .contains(RecordedEntry.PARTITION_COLUMN);
  }

  /** Moves the entry of a column that was renamed. A stale entry of the new name is forgotten. */
  public static void renameColumn(
      ServerTables server, TableDescription table, String from, String to) {
    if (Names.fold(from).equals(Names.fold(to)) || !isRecordable(table)) {
      return;
    }
    change(
        server, notRecorded(table.name(), List.of(to)), entries -> move(entries, table, from, to));
  }

  /** As {@link #renameColumn(ServerTables, TableDescription, String, String)}, with a lookup. */
  public static void renameColumn(ServerTables server, String table, String from, String to) {
    if (!Names.fold(from).equals(Names.fold(to))) {
      change(
          server,
          notRecorded(table, List.of(to)),
          entries -> move(entries, describe(entries, table), from, to));
    }
  }

  private static void move(RecordedEntries entries, TableDescription table, String from, String to)
      throws SqlFailure, InterruptedException {
    Map<String, RecordedEntry> rows = new LinkedHashMap<>();
    List<RecordedEntry> all = recent(entries, table);
    RecordedPartitioning.renamed(all, from, to).ifPresent(row -> rows.put(row.column(), row));
    for (RecordedEntry old : named(all, List.of(from, to))) {
      rows.putIfAbsent(old.column(), old.forgotten());
      if (old.column().equals(Names.fold(from)) && old.type().fault() == null) {
        rows.put(Names.fold(to), new RecordedEntry(to, old.columnType(), old.type()));
      }
    }
    entries.put(table, List.copyOf(rows.values()));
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
                + " give columns of these names those types. Choose their types with"
                + " schema(...) or column_types")
            .formatted(columns, StandIns.shown(table.name()), TABLE),
        entries -> {
          List<RecordedEntry> old = named(recent(entries, table), columns);
          entries.put(table, old.stream().map(RecordedEntry::forgotten).toList());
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

  /**
   * Gives a table the entries of another, whose columns it has and whose name it will take.
   *
   * @throws SfException if the {@link RecordedPartitioning} would be lost
   */
  public static void copy(ServerTables server, TableDescription from, String to) {
    AtomicBoolean losesPartitioning = new AtomicBoolean();
    change(
        server,
        notRecorded(from.name(), List.of()),
        entries -> {
          // An entry in doubt is left out, because a copy would settle the doubt.
          List<RecordedEntry> rows =
              recent(entries, from).stream().filter(row -> row.type().fault() == null).toList();
          losesPartitioning.set(
              rows.stream().anyMatch(row -> row.column().equals(RecordedPartitioning.KEY)));
          if (!rows.isEmpty()) {
            entries.put(describe(entries, to), from.name(), rows, true);
          }
          losesPartitioning.set(false);
        });
    if (losesPartitioning.get()) {
      throw new SfException(
          ErrorCode.QUERY_FAILED,
          "the partition columns of table '%s' could not be copied in table %s. Resolve the warning SPARK_TYPE_NOT_RECORDED, and run the write again."
              .formatted(StandIns.shown(from.name()), TABLE));
    }
  }

  /** Notes a table's new name, by which its entries are found after a rebase. */
  public static void renameTable(ServerTables server, TableDescription table, String to) {
    change(
        server,
        "The recorded types of table '%s' may not survive REBASE WAL".formatted(to),
        entries -> {
          List<UnionQuery.Row> stale =
              entries.read(table, false).stream()
                  .filter(row -> !row.name().endsWith("/" + to))
                  .toList();
          entries.put(table, to, RecordedEntry.own(table, stale), true);
        });
  }

  private static List<RecordedEntry> named(List<RecordedEntry> all, Collection<String> columns) {
    List<String> names = columns.stream().map(Names::fold).toList();
    return all.stream().filter(entry -> names.contains(entry.column())).toList();
  }

  private static boolean isRecordable(TableDescription table) {
    return table.columns().values().stream().anyMatch(RecordedEntry::isRecordable);
  }

  private static boolean hasAll(TableDescription table, Collection<String> columns) {
    return columns.stream().allMatch(name -> table.columnType(name).isPresent());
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
            + " Date or a TimestampNTZ as a Timestamp, which differs outside UTC, nanoseconds"
            + " as a Long, and texts without their length and collation. To get the types, read"
            + " with schema(...) or column_types. Recording needs SELECT and INSERT on that table")
        .formatted(
            columns.isEmpty() ? "the columns" : "columns " + columns, StandIns.shown(table), TABLE);
  }

  private static void change(ServerTables server, String otherwise, Change change) {
    try {
      server.run((sql, host) -> {
        change.on(new RecordedEntries(sql, host));
        return null;
      });
    } catch (SfException e) {
      WarningLog.warn(
          LOG,
          WarningCode.SPARK_TYPE_NOT_RECORDED,
          "{}. The cause: {}",
          otherwise,
          StandIns.inServerText(String.valueOf(e.getMessage())));
    }
  }
}
