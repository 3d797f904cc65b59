package org.questdbsf.spark.options;

import java.util.LinkedHashMap;
import java.util.Map;
import org.questdbsf.convert.ColumnType;

/** Reads the option that gives a type for each of some columns: {@code dev UUID, g GEOHASH(6c)}. */
public final class ColumnLists {
  private ColumnLists() {}

  /** Reads {@code column_types}, by column name as written, in order. */
  public static Map<String, ColumnType> types(String text) {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    typeNames(text)
        .forEach(
            (column, type) ->
                types.put(column, ColumnType.parse(type, "column_types, column '" + column + "'")));
    return types;
  }

  /** As {@link #types}, with each type as it is written. */
  public static Map<String, String> typeNames(String text) {
    Map<String, String> entries = new LinkedHashMap<>();
    for (String entry : text.split(",(?![^(]{0,64}\\))")) {
      String stripped = entry.strip();
      int gap = columnEnd(stripped);
      if (gap < 0) {
        throw OptionRules.invalid(
            "column_types: '%s' needs a column and a type, as in \"dev UUID\"."
                .formatted(stripped));
      }
      String column = unquoted(stripped.substring(0, gap).strip());
      if (entries.put(column, stripped.substring(gap + 1).strip()) != null) {
        throw OptionRules.conflict("column_types names column '" + column + "' twice; keep one.");
      }
    }
    return entries;
  }

  private static int columnEnd(String entry) {
    if (entry.startsWith("`") || entry.startsWith("\"")) {
      int close = entry.indexOf(entry.charAt(0), 1);
      return close > 0 && close + 1 < entry.length() ? close + 1 : -1;
    }
    return entry.indexOf(' ');
  }

  private static String unquoted(String name) {
    boolean quoted = name.length() > 2 && (name.startsWith("`") || name.startsWith("\""));
    return quoted ? name.substring(1, name.length() - 1) : name;
  }
}
