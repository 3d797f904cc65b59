package org.questdbsf.spark.options;

import java.util.LinkedHashMap;
import java.util.Map;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.OptionTexts;

/** Reads the option that gives a type for each of some columns: {@code dev UUID, g GEOHASH(6c)}. */
public final class ColumnLists {
  private ColumnLists() {}

  /** Reads {@code column_types}, by column name as written, in order. */
  public static Map<String, ColumnType> types(String text) {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    typeNames(text)
        .forEach((column, type) ->
            types.put(column, ColumnType.parse(type, "column_types, column '" + column + "'")));
    return types;
  }

  /** As {@link #types}, with each type as it is written. */
  public static Map<String, String> typeNames(String text) {
    return OptionTexts.pairs("column_types", text, "type, as in \"dev UUID\"");
  }
}
