package org.questdbsf.verify.trials;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.read.CursorSettings;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.RowCensus;
import org.questdbsf.read.Select;
import org.questdbsf.read.SelectCursor;
import org.questdbsf.read.SourceCheck;
import org.questdbsf.read.TableLayout;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** Reads through the connector's cursor, as a task of Spark does. */
final class TrialReads {
  static final List<PlainColumn> OF_TICKS =
      List.of(PlainColumn.TIME, PlainColumn.KEY, PlainColumn.VALUE);

  /** Small, so that a small table has many batches. */
  private static final int BATCH_ROWS = 50;

  private TrialReads() {}

  static ReadServers servers(Sandbox box) {
    return ReadServers.of(box.config(), null, () -> {}, box.context());
  }

  static Select select(String table, List<PlainColumn> columns) {
    return select(table, columns, false, -1);
  }

  static Select select(String table, List<PlainColumn> columns, boolean descending, long limit) {
    List<String> list = columns.stream().map(PlainColumn::expression).toList();
    return new Select(
        table, list, Sql.identifier(table), null, "ts", null, null, descending, limit);
  }

  /** Selects from a view or a query. */
  static Select select(ReadSource source, List<String> expressions) {
    return new Select(null, expressions, source.from(), null, null, null, null, false, -1);
  }

  static SelectCursor open(Sandbox box, Select select, List<PlainColumn> columns) {
    var settings = new CursorSettings(null, null, Map.of(), true, 0, BATCH_ROWS, 0);
    return new SelectCursor(
        settings,
        select,
        columns.stream().map(PlainColumn::requireReadable).toList(),
        null,
        servers(box));
  }

  static List<List<Object>> rows(Sandbox box, Select select, List<PlainColumn> columns)
      throws InterruptedException {
    try (SelectCursor cursor = open(box, select, columns)) {
      return rest(cursor, columns);
    }
  }

  static List<List<Object>> rest(SelectCursor cursor, List<PlainColumn> columns)
      throws InterruptedException {
    List<List<Object>> rows = new ArrayList<>();
    for (ResultBatch batch = cursor.next(); batch != null; batch = cursor.next()) {
      rows.addAll(rowsOf(batch, columns));
    }
    return rows;
  }

  static List<List<Object>> rowsOf(ResultBatch batch, List<PlainColumn> columns) {
    List<ColumnType> types = columns.stream().map(PlainColumn::requireReadable).toList();
    List<List<Object>> rows = new ArrayList<>();
    for (int row = 0; row < batch.rows(); row++) {
      List<Object> values = new ArrayList<>();
      for (int i = 0; i < types.size(); i++) {
        values.add(CellValues.get(batch.columns().get(i), types.get(i), row));
      }
      rows.add(values);
    }
    return rows;
  }

  static List<Tick> ticks(Sandbox box, Select select) throws InterruptedException {
    return ticks(rows(box, select, OF_TICKS));
  }

  /** Checks and reads a view or a query. */
  static List<Tick> ticks(Sandbox box, ReadSource source) throws SqlFailure, InterruptedException {
    SourceCheck.run(source, box.sql(), box.host());
    return ticks(box, select(source, OF_TICKS.stream().map(PlainColumn::qualified).toList()))
        .stream()
        .sorted()
        .toList();
  }

  static List<Tick> ticks(List<List<Object>> rows) {
    return rows.stream()
        .map(row ->
            new Tick(
                Instant.EPOCH.plus((Long) row.get(0), ChronoUnit.MICROS),
                (String) row.get(1),
                (Long) row.get(2)))
        .toList();
  }

  static List<Object> column(List<List<Object>> rows, int index) {
    return rows.stream().map(row -> row.get(index)).toList();
  }

  static RowCensus stored(Sandbox box, String table) throws SqlFailure, InterruptedException {
    TableLayout layout = TableLayout.of(box.sql(), box.host(), table, true);
    return new RowCensus(box.db().server()::queryAside, box.db().require(table), layout);
  }
}
