package org.questdbsf.deadletter;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Fetches the stored rows that have the deduplication keys of a frame's rows. It asks for those
 * keys, and not for a time range, because a table with {@code timestamp=none} has all its rows at
 * one timestamp. Blocking.
 */
final class KeyedTable {
  /** So many timestamps and UUIDs fit into a URL. */
  static final int ROWS_PER_QUERY = 256;

  /** Each key has a list of its own, so a query also finds rows with other combinations of them. */
  private static final int MOST_FOUND = 16 * ROWS_PER_QUERY;

  /**
   * A row in the forms of {@link ComparedColumn}.
   *
   * @param values of all columns, in the table's order
   * @param newColumn one in which the row has a value, and that the table lacks; or null
   */
  record Row(List<Object> keys, List<Object> values, String newColumn) {}

  private final SqlOverHttp sql;
  private final Endpoint host;
  private final TableDescription table;
  private final List<ComparedColumn> columns = new ArrayList<>();
  private final Map<String, Integer> places = new HashMap<>(); // by folded name
  private final int designated;
  private final List<Integer> keys;

  KeyedTable(SqlOverHttp sql, Endpoint host, TableDescription table) {
    this.sql = sql;
    this.host = host;
    this.table = table;
    for (Map.Entry<String, String> column : table.columns().entrySet()) {
      places.put(Names.fold(column.getKey()), columns.size());
      columns.add(
          new ComparedColumn(column.getKey(), ColumnType.find(column.getValue()).orElse(null)));
    }
    this.designated = places.get(Names.fold(table.designated().orElseThrow()));
    this.keys = table.dedupKeys().stream().map(key -> places.get(Names.fold(key))).toList();
  }

  TableDescription description() {
    return table;
  }

  /** The rows [from, to) of a frame that needs no conversion, as the table would store them. */
  List<Row> rowsOf(StoredFrame frame, int from, int to) {
    StoredColumn[] cells = new StoredColumn[columns.size()];
    List<StoredColumn> added = new ArrayList<>();
    for (StoredColumn column : frame.columns()) {
      String name = column.name().isEmpty() ? columns.get(designated).name() : column.name();
      Integer place = places.get(Names.fold(name));
      if (place == null) {
        added.add(column);
      } else {
        cells[place] = column;
      }
    }
    return IntStream.range(from, to)
        .mapToObj(row ->
            row(
                IntStream.range(0, cells.length)
                    .mapToObj(i -> columns.get(i).ofFrame(frame, cells[i], row))
                    .toList(),
                added.stream()
                    .filter(column -> !column.isNull(row))
                    .map(StoredColumn::name)
                    .findFirst()
                    .orElse(null)))
        .toList();
  }

  private Row row(List<Object> values, String newColumn) {
    return new Row(keys.stream().map(values::get).toList(), values, newColumn);
  }

  /**
   * The stored rows for the keys of each of these rows. Several have the same keys if they are
   * older than the table's deduplication.
   */
  Map<List<Object>, List<Row>> storedLike(List<Row> rows) throws SqlFailure, InterruptedException {
    Optional<List<List<Object>>> found = query(rows);
    if (found.isEmpty()) {
      Map<List<Object>, List<Row>> both = storedLike(rows.subList(0, rows.size() / 2));
      both.putAll(storedLike(rows.subList(rows.size() / 2, rows.size())));
      return both;
    }
    Map<List<Object>, List<Row>> stored = new HashMap<>();
    rows.forEach(row -> stored.put(row.keys, new ArrayList<>()));
    for (List<Object> values : found.get()) {
      Row row =
          row(
              IntStream.range(0, values.size())
                  .mapToObj(i -> columns.get(i).ofStored(values.get(i)))
                  .toList(),
              null);
      if (stored.containsKey(row.keys)) {
        stored.get(row.keys).add(row);
      }
    }
    return stored;
  }

  /** Empty if the statement or its answer may be too large, and fewer rows can be asked for. */
  private Optional<List<List<Object>>> query(List<Row> rows)
      throws SqlFailure, InterruptedException {
    StringJoiner selection = new StringJoiner(", ");
    for (int i = 0; i < columns.size(); i++) {
      selection.add(columns.get(i).selection() + " c" + i);
    }
    StringJoiner conditions = new StringJoiner(" AND ");
    for (int key : keys) {
      List<Object> values = rows.stream().map(row -> row.values.get(key)).toList();
      if (key == designated) { // without a cast, so that the server reads only these timestamps
        List<String> times = values.stream().distinct().map(one -> Sql.time((Long) one)).toList();
        conditions.add(ComparedColumn.isIn("s." + Sql.identifier(columns.get(key).name()), times));
      } else {
        columns.get(key).among(values).ifPresent(conditions::add);
      }
    }
    String query =
        "SELECT %s FROM %s s WHERE %s"
            .formatted(selection, Sql.identifier(table.name()), conditions);
    if (rows.size() == 1) {
      return Optional.of(sql.query(host, query).rows());
    }
    try {
      return Optional.of(sql.query(host, query + " LIMIT " + MOST_FOUND).rows())
          .filter(found -> found.size() < MOST_FOUND);
    } catch (SqlFailure e) {
      if (e.isUnanswered()) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Names the first column in which a row differs from the stored row; empty if none does. */
  Optional<String> difference(Row row, Row stored) {
    for (int i = 0; i < columns.size(); i++) {
      if (!Objects.equals(row.values.get(i), stored.values.get(i))) {
        return Optional.of(columns.get(i).name());
      }
    }
    return Optional.ofNullable(row.newColumn);
  }

  /** A row's timestamp and its other keys, for a message. */
  String shownKeys(Row row) {
    StringJoiner shown = new StringJoiner(", ");
    for (int key : keys) {
      if (key != designated || !HiddenTime.isConstantIn(table)) {
        shown.add(columns.get(key).name() + "=" + columns.get(key).shown(row.values.get(key)));
      }
    }
    return shown.toString();
  }
}
