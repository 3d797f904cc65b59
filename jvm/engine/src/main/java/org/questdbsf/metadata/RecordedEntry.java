package org.questdbsf.metadata;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.error.Escaping;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.qwp.Names;

/**
 * What one row of the record says about a column.
 *
 * @param column the column's name, which is stored in lower case
 * @param columnType the column's type on the server, or {@link #TEXT}
 * @param type null for a column that is forgotten
 */
record RecordedEntry(String column, String columnType, RecordedType type) {
  /**
   * No server has this type, so 0.3.0, which takes every entry for a time, does not apply these.
   */
  private static final String TEXT = "TEXT";

  private static final Set<String> TEXTS = Set.of("VARCHAR", "STRING", "SYMBOL", TEXT);
  static final Set<String> TIMES = Set.of("TIMESTAMP", "TIMESTAMP_NS", "DATE");

  /** The columns of a question about entries. Of these fields, only a zone has slashes. */
  static final String COLUMNS =
      "concat(table_id,'/',table_name),concat(table_directory,'/',column_name,'/',column_type,'/',spark_type,'/',ntz_zone),spark_type"
          + " IS NOT NULL";

  /** Says that the catalog chose the table's time. No column has this name, so none applies it. */
  static final RecordedEntry GUESS =
      new RecordedEntry(".", "NONE", new RecordedType("GUESSED_TIME", "UTC"));

  /** Says that a pipeline has declared the table's time as its partition column. */
  static final RecordedEntry PARTITION_COLUMN =
      new RecordedEntry("..", "NONE", new RecordedType("PARTITION_COLUMN", "UTC"));

  RecordedEntry {
    column = Names.fold(column);
    columnType = stored(columnType);
  }

  private static String stored(String serverType) {
    return TEXTS.contains(serverType) ? TEXT : serverType;
  }

  /** Whether columns of this type on the server can have an entry. */
  static boolean isRecordable(String serverType) {
    return TIMES.contains(serverType) || TEXTS.contains(serverType);
  }

  /** Whether it gives a time column the type of a time, or a text column that of a text. */
  boolean fits() {
    return type != null
        && (type.isText() ? columnType.equals(TEXT) : type.isTime() && TIMES.contains(columnType));
  }

  RecordedEntry with(RecordedType other) {
    return new RecordedEntry(column, columnType, other);
  }

  RecordedEntry forgotten() {
    return with(null);
  }

  /** What {@link #COLUMNS} gives once the entry is stored for a table under this name. */
  Row asRow(TableDescription table, String name) {
    String typed = type == null ? "/" : type.sparkType() + "/" + type.zone();
    return new Row(
        table.id() + "/" + name,
        String.join("/", table.directory(), column, columnType, typed),
        type != null);
  }

  /** A table's rows after some were added, each of which replaces that of its column. */
  static List<Row> upsert(TableDescription table, List<Row> rows, List<Row> added) {
    Map<String, Row> byColumn = new LinkedHashMap<>();
    Stream.concat(rows.stream().filter(row -> isOf(table, row)), added.stream())
        .forEach(row -> byColumn.put(row.value().split("/", 3)[1], row));
    return List.copyOf(byColumn.values());
  }

  private static RecordedEntry of(Row row) {
    String[] fields = row.value().split("/", 5);
    RecordedType type = new RecordedType(fields[3].toUpperCase(Locale.ROOT), fields[4]);
    return new RecordedEntry(
        fields[1],
        fields[2],
        type.isWallClock() ? type : new RecordedType(type.sparkType(), "UTC"));
  }

  /** The entries of a table. One without a log moves to another directory when it is renamed. */
  static List<RecordedEntry> own(TableDescription table, List<Row> rows) {
    return all(rows.stream().filter(row -> isOf(table, row)).toList());
  }

  /** Whether a table has rows, if only for forgotten columns. */
  static boolean hasRows(TableDescription table, List<Row> rows) {
    return rows.stream().anyMatch(row -> isOf(table, row));
  }

  private static boolean isOf(TableDescription table, Row row) {
    return row.name().startsWith(table.id() + "/")
        && (!table.walEnabled() || row.value().startsWith(table.directory() + "/"));
  }

  /** The entries of all rows that are not forgotten. */
  static List<RecordedEntry> all(List<Row> rows) {
    return rows.stream().filter(Row::flag).map(RecordedEntry::of).toList();
  }

  /** The types of those columns that still have the type with which they were recorded. */
  static Map<String, RecordedType> applying(TableDescription table, List<RecordedEntry> all) {
    Map<String, RecordedEntry> entries = byColumn(all);
    Map<String, RecordedType> types = new LinkedHashMap<>();
    for (Map.Entry<String, String> column : table.columns().entrySet()) {
      RecordedEntry entry = entries.get(Names.fold(column.getKey()));
      if (entry != null
          && (stored(column.getValue()).equals(entry.columnType)
              || !isRecordable(entry.columnType))) {
        types.put(column.getKey(), entry.checked(table, column.getKey()));
      }
    }
    return types;
  }

  private RecordedType checked(TableDescription table, String name) {
    if (!fits()) {
      return type.damaged(
          table,
          name,
          "this release knows no spark_type '%s' for the column_type '%s'"
              .formatted(Escaping.value(type.sparkType()), Escaping.value(columnType)));
    }
    try {
      var unused = ZoneId.of(type.zone());
      return type;
    } catch (DateTimeException e) {
      return type.damaged(
          table, name, "ntz_zone '%s' is no time zone".formatted(Escaping.value(type.zone())));
    }
  }

  static Map<String, RecordedEntry> byColumn(List<RecordedEntry> rows) {
    Map<String, RecordedEntry> entries = new HashMap<>();
    rows.forEach(entry -> entries.put(entry.column(), entry));
    return entries;
  }
}
