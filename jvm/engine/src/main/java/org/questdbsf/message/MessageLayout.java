package org.questdbsf.message;

import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.qwp.Names;

/**
 * Where a message has its rows, and where each column's value is. A dead letter stores it, so that
 * a replay reads the message as the sink did.
 *
 * @param zone of times without an offset
 * @param rows the path to the rows, on which each array is split; null if the message is one row
 * @param nulls the texts that mean null
 * @param keys the columns that are deduplication keys, whose fields may be null but not absent
 */
public record MessageLayout(
    ZoneId zone, List<PathStep> rows, Set<String> nulls, List<Column> columns, Set<String> keys) {
  /** A layout without keys. */
  public MessageLayout(ZoneId zone, List<PathStep> rows, Set<String> nulls, List<Column> columns) {
    this(zone, rows, nulls, columns, Set.of());
  }

  /**
   * One column.
   *
   * @param path from the message's root; null for the row's position in the message
   * @param required the lengths of the path's beginnings that must not be null if their holder is
   *     not
   * @param type a Spark type in its JSON form: a name, or maps and lists
   * @param format as in {@code json_formats}, or null
   */
  public record Column(
      String name, List<PathStep> path, Set<Integer> required, Object type, String format) {
    /** Whether each row of a message has a value of its own. */
    public boolean isWithin(List<PathStep> rows) {
      return path == null
          || (path.size() >= rows.size() && path.subList(0, rows.size()).equals(rows));
    }
  }

  /** This layout with keys, given by their folded names. A NOT NULL field needs no such mark. */
  public MessageLayout withKeys(Set<String> folded) {
    Set<String> optional =
        columns.stream()
            .filter(column -> column.path != null && !column.required.equals(whole(column.path)))
            .map(Column::name)
            .filter(name -> folded.contains(Names.fold(name)))
            .collect(Collectors.toSet());
    return new MessageLayout(zone, rows, nulls, columns, optional);
  }

  /** Whether the path of any column has a step. */
  boolean has(PathStep step) {
    return columns.stream().anyMatch(column -> column.path != null && column.path.contains(step));
  }

  /** The stored form, as maps, lists, texts and booleans. */
  public Map<String, Object> stored() {
    Map<String, Object> stored = new LinkedHashMap<>();
    stored.put("zone", zone.getId());
    if (rows != null) {
      stored.put("rows", rows.stream().map(PathStep::stored).toList());
    }
    if (!nulls.isEmpty()) {
      stored.put("nulls", nulls.stream().sorted().toList());
    }
    if (!keys.isEmpty()) {
      stored.put("keys", keys.stream().sorted().toList());
    }
    stored.put("fields", columns.stream().map(MessageLayout::stored).toList());
    return stored;
  }

  private static Map<String, Object> stored(Column column) {
    Map<String, Object> stored = new LinkedHashMap<>();
    stored.put("name", column.name);
    if (column.path == null) {
      stored.put("position", true);
    } else {
      stored.put("path", column.path.stream().map(PathStep::stored).toList());
    }
    stored.put("type", column.type);
    boolean always = column.path != null && column.required.equals(whole(column.path));
    stored.put("nullable", !always || column.required.isEmpty());
    if (!always && !column.required.isEmpty()) {
      stored.put("required", column.required.stream().sorted().map(String::valueOf).toList());
    }
    if (column.format != null) {
      stored.put("format", column.format);
    }
    return stored;
  }

  /** The value of {@code required} for a column that is never null. */
  public static Set<Integer> whole(List<PathStep> path) {
    return IntStream.rangeClosed(1, path.size()).boxed().collect(Collectors.toSet());
  }

  /**
   * Reads the stored form.
   *
   * @throws IllegalArgumentException if a part is missing
   */
  public static MessageLayout ofStored(Map<?, ?> stored) {
    return new MessageLayout(
        ZoneId.of(StoredLayout.part(stored, "zone", String.class)),
        StoredLayout.has(stored, "rows")
            ? StoredLayout.list(stored, "rows", PathStep::ofStored)
            : null,
        StoredLayout.has(stored, "nulls")
            ? Set.copyOf(StoredLayout.list(stored, "nulls", String::valueOf))
            : Set.of(),
        StoredLayout.list(stored, "fields", MessageLayout::column),
        StoredLayout.has(stored, "keys")
            ? Set.copyOf(StoredLayout.list(stored, "keys", String::valueOf))
            : Set.of());
  }

  private static Column column(Object stored) {
    List<PathStep> path =
        StoredLayout.has(stored, "position")
            ? null
            : StoredLayout.list(stored, "path", PathStep::ofStored);
    Set<Integer> required =
        StoredLayout.has(stored, "required")
            ? Set.copyOf(
                StoredLayout.list(stored, "required", length -> Integer.valueOf(length.toString())))
            : Set.of();
    return new Column(
        StoredLayout.part(stored, "name", String.class),
        path,
        path == null || StoredLayout.part(stored, "nullable", Boolean.class)
            ? required
            : whole(path),
        StoredLayout.part(stored, "type", Object.class),
        StoredLayout.has(stored, "format")
            ? StoredLayout.part(stored, "format", String.class)
            : null);
  }
}
