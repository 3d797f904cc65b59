package org.questdbsf.admission;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.RecordedTypes.NewColumn;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableNotes;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * Records the Spark types of the columns that a write creates. A column that the server will add is
 * recorded before the rows are sent, so no reader sees the column without its recorded type.
 */
final class TypeRecorder {
  /** Rows wait for the record, so its requests get less time than the check's own. */
  private static final long ANSWER_MILLIS = 5000;

  private TypeRecorder() {}

  /**
   * Records what is new in a table that has passed its check.
   *
   * @param created whether this write has made the table, by a statement or through the server
   * @param retries as for {@link RecordedTypes#recordForWrite}
   */
  static void update(
      SqlOverHttp sql,
      Endpoint endpoint,
      TableSpec spec,
      TableDescription table,
      boolean created,
      boolean retries)
      throws SqlFailure, InterruptedException {
    if (spec.sparkTypes() == null) {
      return;
    }
    TableNotes.among(spec.sparkTypes()).record(sql.within(ANSWER_MILLIS), endpoint, table, created);
    if (!created && spec.rules().refusesNewColumns()) {
      return;
    }
    Map<String, String> existing = new HashMap<>();
    table.columns().forEach((name, type) -> existing.put(Names.fold(name), type));
    Map<String, NewColumn> columns = new LinkedHashMap<>();
    for (TableSpec.Column column : spec.columns()) {
      String name = Names.fold(column.name());
      if (created || !existing.containsKey(name)) {
        String stored = existing.getOrDefault(name, column.sqlType());
        columns.putIfAbsent(name, new NewColumn(name, stored, spec.sparkTypes().get(name)));
      }
    }
    RecordedType time = spec.sparkTypes().get(TableSpec.DESIGNATED);
    if (created && time != null && table.designated().isPresent()) {
      String name = Names.fold(table.designated().get());
      columns.put(name, new NewColumn(name, existing.get(name), time));
    }
    RecordedTypes.recordForWrite(
        sql.within(ANSWER_MILLIS),
        endpoint,
        table,
        List.copyOf(columns.values()),
        created,
        retries);
  }
}
