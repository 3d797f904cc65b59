package org.questdbsf.spark.catalog.table;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.Escaping;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;

/**
 * Turns the PRIMARY KEY of a CREATE TABLE into properties that keep one row for each key. QuestDB
 * adds the designated timestamp to every key, so that must be a column of the key, or the constant.
 *
 * @param columns empty if the statement has no such key
 */
public record PrimaryKey(List<String> columns) {
  /** Marks a timestamp that the user has not named, so that no overwrite takes it for days. */
  static final String CHOSE_TIME = "__time_is_of_key";

  /** Returns the options of a new table, with its keys and its timestamp. */
  public Map<String, String> addTo(Map<String, String> options, StructType schema) {
    if (columns.isEmpty()) {
      return options;
    }
    Map<String, String> all = new TreeMap<>(options);
    String time = all.get(SfOption.TIMESTAMP.key());
    if (time == null) {
      Optional<String> ofKey = timestampIn(schema);
      ofKey.ifPresent(name -> all.put(CHOSE_TIME, "true"));
      time = ofKey.orElse(HiddenTime.CONSTANT);
      all.put(SfOption.TIMESTAMP.key(), time);
    } else if (!has(time.strip()) && !isConstant(time.strip(), schema)) {
      throw OptionRules.conflict(
          ("PRIMARY KEY %s lacks the designated timestamp '%s', which QuestDB adds to every key. To"
                  + " keep one row for each key, remove the partitioning by time and the property"
                  + " timestamp. To keep a history, add that column to the key.")
              .formatted(columns, Escaping.value(time)));
    }
    String keys = String.join(",", columns);
    String stated = all.put(SfOption.DEDUP_KEYS.key(), keys);
    if (stated != null && !names(stated + "," + time).equals(names(keys + "," + time))) {
      throw OptionRules.conflict(
          "PRIMARY KEY means dedup_keys=%s, but the property is %s; keep one."
              .formatted(keys, Escaping.value(stated)));
    }
    return all;
  }

  /** Spark makes the key NOT NULL, which QuestDB lacks. There, null is a key like any other. */
  public StructType nullableIn(StructType schema) {
    return new StructType(
        Stream.of(schema.fields())
            .map(field ->
                has(field.name())
                    ? new StructField(field.name(), field.dataType(), true, field.metadata())
                    : field)
            .toArray(StructField[]::new));
  }

  /** A date stays an ordinary key, because it may be before 1970, as a birthday may. */
  private Optional<String> timestampIn(StructType schema) {
    return Stream.of(schema.fields())
        .filter(field -> has(field.name()) && field.dataType().typeName().startsWith("timestamp"))
        .map(StructField::name)
        .findFirst();
  }

  private static boolean isConstant(String time, StructType schema) {
    return HiddenTime.CONSTANT.equalsIgnoreCase(time)
        || (HiddenTime.NONE.equalsIgnoreCase(time)
            && Stream.of(schema.fieldNames()).noneMatch(time::equalsIgnoreCase));
  }

  private boolean has(String column) {
    return columns.stream().anyMatch(column::equalsIgnoreCase);
  }

  private static Set<String> names(String list) {
    Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    Stream.of(list.split(",")).map(String::strip).forEach(names::add);
    return names;
  }
}
