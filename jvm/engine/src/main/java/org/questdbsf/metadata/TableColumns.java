package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.net.sql.SqlResult;

/**
 * A table's entries in {@code table_columns()}.
 *
 * @param types type by column name, as the server spells them, in the table's order
 * @param designated the designated timestamp, if any
 * @param keys columns of DEDUP UPSERT KEYS
 */
public record TableColumns(
    Map<String, String> types, Optional<String> designated, List<String> keys) {

  /** The statement whose result {@link #of} reads. */
  public static String query(String table) {
    return "SELECT * FROM table_columns(" + Sql.literal(table) + ")";
  }

  /** Reads the result of {@link #query}. */
  public static TableColumns of(SqlResult columns) {
    Map<String, String> types = new LinkedHashMap<>();
    List<String> keys = new ArrayList<>();
    String designated = null;
    for (int i = 0; i < columns.rows().size(); i++) {
      String column = (String) columns.value(i, "column");
      types.put(column, (String) columns.value(i, "type"));
      if (Boolean.TRUE.equals(columns.value(i, "upsertKey"))) {
        keys.add(column);
      }
      if (Boolean.TRUE.equals(columns.value(i, "designated"))) {
        designated = column;
      }
    }
    return new TableColumns(
        Collections.unmodifiableMap(types), Optional.ofNullable(designated), List.copyOf(keys));
  }
}
