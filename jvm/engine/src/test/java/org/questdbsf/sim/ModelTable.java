package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** A table of the {@link ModelServer}, with its write-ahead log. */
final class ModelTable {
  /** The time that the server takes to apply a transaction. */
  private static final long APPLY_NANOS = 2 * Scheduler.MILLI;

  /** After a resume, the listed position lacks the changes of the suspension for this long. */
  private static final long UNLISTED_NANOS = 2 * Scheduler.SECOND;

  /** A column keeps its number when it is renamed or gets another type. */
  record Column(int number, String type) {}

  /**
   * The columns by name, and the deduplication keys.
   *
   * @param at when this version was logged
   * @param by the connection whose frame has made it, or null for a statement
   */
  record Schema(Map<String, Column> columns, List<String> keys, long at, ModelConnection by) {
    /** Whether the columns keep a row's values exactly. */
    boolean fits(Map<String, Object> values) {
      return columns.entrySet().stream()
          .allMatch(column -> {
            Object value = values.get(column.getKey());
            return Objects.equals(value, cast(value, column.getValue().type));
          });
    }
  }

  /** A transaction, and the schema after it. */
  private record Entry(Schema schema, boolean isChange, long at) {}

  final int id;
  final String designated;
  final String directory;
  final boolean byFrame; // whether the server has created it for a frame
  final List<Schema> schemas = new ArrayList<>();
  final Set<ModelConnection> writers = new HashSet<>();
  String name;
  long droppedAt = -1;
  long lagUntil;

  private final Scheduler time;
  private final int prior;
  private final List<Entry> log = new ArrayList<>();
  private final List<Map<Integer, Object>> rows = new ArrayList<>();
  private int columnsMade;
  private int applied;
  private int listed;
  private boolean suspended;

  /** Creates a table whose last column is the designated timestamp. */
  ModelTable(
      Scheduler time,
      int id,
      String name,
      Map<String, String> types,
      List<String> keys,
      int prior,
      boolean byFrame) {
    this.time = time;
    this.id = id;
    this.name = name;
    this.directory = name + "~" + id;
    this.prior = prior;
    this.byFrame = byFrame;
    Map<String, Column> columns = new LinkedHashMap<>();
    types.forEach((column, type) -> columns.put(column, new Column(columnsMade++, type)));
    this.designated = List.copyOf(types.keySet()).get(types.size() - 1);
    schemas.add(new Schema(columns, keys, time.now(), null));
  }

  /** The name that the table was created with. */
  String firstName() {
    return directory.substring(0, directory.indexOf('~'));
  }

  /** The schema at the end of the log, by which rows are converted. */
  Schema schema() {
    return schemas.get(schemas.size() - 1);
  }

  /** The schema that SQL shows. */
  Schema appliedSchema() {
    return applied() == prior ? schemas.get(0) : log.get(applied - 1).schema;
  }

  void addColumn(String column, String type, ModelConnection by) {
    change(columns -> columns.put(column, new Column(columnsMade++, type)), schema().keys, by);
  }

  void retype(String column, String type) {
    int number = schema().columns.get(column).number;
    change(columns -> columns.put(column, new Column(number, type)), schema().keys, null);
    rows.forEach(row -> row.computeIfPresent(number, (key, value) -> cast(value, type)));
  }

  void change(Consumer<Map<String, Column>> edit, List<String> keys, ModelConnection by) {
    Map<String, Column> columns = new LinkedHashMap<>(schema().columns);
    edit.accept(columns);
    schemas.add(new Schema(columns, keys, time.now(), by));
    append(true);
  }

  /** Logs a transaction that changes neither rows nor columns. */
  void rename(String other) {
    name = other;
    append(true);
  }

  /** Logs rows, whose values are by column number, and returns their transaction. */
  long commit(List<Map<Integer, Object>> added) {
    List<Integer> keys =
        schema().keys.stream().map(key -> schema().columns.get(key).number).toList();
    for (Map<Integer, Object> row : added) {
      Map<Integer, Object> stored = new HashMap<>();
      schema()
          .columns
          .values()
          .forEach(to -> stored.put(to.number, cast(row.get(to.number), to.type)));
      Predicate<Map<Integer, Object>> same =
          old -> keys.stream().allMatch(key -> Objects.equals(old.get(key), row.get(key)));
      if (!keys.isEmpty() && rows.stream().anyMatch(same)) {
        rows.replaceAll(old -> same.test(old) ? new HashMap<>(stored) : old);
      } else {
        rows.add(stored);
      }
    }
    append(false);
    return prior + log.size();
  }

  /** A value as a column of this type keeps it. */
  static Object cast(Object value, String type) {
    return value instanceof Double number && type.equals("FLOAT")
        ? (Object) (double) number.floatValue()
        : value;
  }

  private void append(boolean isChange) {
    log.add(new Entry(schema(), isChange, time.now()));
    listed = suspended && isChange ? listed : log.size();
  }

  void suspend(boolean now) {
    applied();
    if (suspended && !now) {
      time.after(UNLISTED_NANOS, () -> listed = suspended ? listed : log.size());
    }
    suspended = now;
  }

  /** Whether a column has ever been dropped or renamed. */
  boolean hasLostColumn() {
    return IntStream.range(1, schemas.size())
        .anyMatch(i ->
            !schemas.get(i).columns().keySet().containsAll(schemas.get(i - 1).columns().keySet()));
  }

  boolean isSuspended() {
    return suspended;
  }

  /** The last transaction that the server has applied. */
  long applied() {
    while (!suspended
        && time.now() >= lagUntil
        && applied < log.size()
        && time.now() - log.get(applied).at >= APPLY_NANOS) {
      applied++;
    }
    return prior + applied;
  }

  /** The end of the log, as {@code wal_tables()} shows it. */
  long listed() {
    return prior + listed;
  }

  /** Whether SQL shows no sign of a change that is still to be applied, as after a resume. */
  boolean hidesChange() {
    return !suspended && applied() >= listed() && applied < log.size();
  }

  /** The transactions that have changed the schema. */
  long[] changes() {
    return IntStream.range(0, log.size())
        .filter(index -> log.get(index).isChange)
        .mapToLong(index -> prior + index + 1L)
        .toArray();
  }

  /** The versions of the schema that SQL does not show yet. */
  List<Schema> unapplied() {
    return schemas.subList(schemas.indexOf(appliedSchema()) + 1, schemas.size());
  }

  /** The rows once all is applied, by column name and without nulls. */
  List<Map<String, Object>> rows() {
    List<Map<String, Object>> named = new ArrayList<>();
    for (Map<Integer, Object> row : rows) {
      Map<String, Object> values = new TreeMap<>();
      schema()
          .columns
          .forEach((column, at) -> values.compute(column, (k, v) -> row.get(at.number)));
      named.add(values);
    }
    return named;
  }
}
