package org.questdbsf.staged.request;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.server.RowFilter;

/**
 * Converts between the values of a table's partition columns and SQL. A value is read and compared
 * through the same expression, so that no conversion can make two values equal.
 *
 * @param columns as the table spells them
 */
record PartitionValues(TableDescription table, List<String> columns) {
  private static final String TEXTS = "SYMBOL|VARCHAR|STRING";
  private static final String TIMES = "DATE|TIMESTAMP(_NS)?";
  private static final String INTEGERS = "BYTE|SHORT|INT|LONG|" + TIMES;
  private static final String PRINTABLE = "BOOLEAN|UUID|DECIMAL.*";

  /** The columns whose values a server cannot compare exactly. */
  List<String> incomparable() {
    return columns.stream()
        .filter(column -> !typeOf(column).matches(String.join("|", TEXTS, INTEGERS, PRINTABLE)))
        .toList();
  }

  /** Whether a column holds dates or timestamps. */
  boolean includeTime() {
    return columns.stream().anyMatch(column -> typeOf(column).matches(TIMES));
  }

  /** The select list for a table with the alias {@code s}. */
  String selected() {
    return columns.stream()
        .map(column -> expression("s.", column))
        .collect(Collectors.joining(", "));
  }

  private String expression(String alias, String column) {
    String name = alias + Sql.identifier(column);
    String type = typeOf(column);
    return type.matches(TEXTS)
        ? name
        : "cast(%s AS %s)".formatted(name, type.matches(INTEGERS) ? "long" : "string");
  }

  private String typeOf(String column) {
    return table.columnType(column).orElseThrow();
  }

  /** The condition for these combinations, each of which has a value for every column. */
  String matching(Collection<List<Object>> combinations) {
    int last = columns.size() - 1;
    Map<List<Object>, List<Object>> byPrefix = new LinkedHashMap<>();
    for (List<Object> values : combinations) {
      byPrefix
          .computeIfAbsent(values.subList(0, last), any -> new ArrayList<>())
          .add(values.get(last));
    }
    List<String> alternatives = new ArrayList<>();
    byPrefix.forEach((prefix, ends) ->
        alternatives.add(
            IntStream.rangeClosed(0, last)
                .mapToObj(i -> oneOf(columns.get(i), i == last ? ends : prefix.subList(i, i + 1)))
                .collect(Collectors.joining(" AND ", "(", ")"))));
    return anyOf(alternatives);
  }

  private String oneOf(String column, List<Object> values) {
    List<String> tests = new ArrayList<>();
    String listed =
        values.stream()
            .filter(Objects::nonNull)
            .map(value -> value instanceof String text ? Sql.literal(text) : value.toString())
            .collect(Collectors.joining(","));
    if (!listed.isEmpty()) {
      tests.add("%s IN (%s)".formatted(expression("", column), listed));
    }
    if (values.stream().anyMatch(Objects::isNull)) {
      tests.add(Sql.identifier(column) + " IS NULL");
    }
    return anyOf(tests);
  }

  /** Keeps the tree flat, because a server compiles it by recursion. */
  static String anyOf(List<String> conditions) {
    int half = conditions.size() / 2;
    return half == 0
        ? conditions.get(0)
        : "(%s OR %s)"
            .formatted(
                anyOf(conditions.subList(0, half)),
                anyOf(conditions.subList(half, conditions.size())));
  }

  /** The CASE keeps a condition from indexes and Parquet's statistics, which miss some values. */
  RowFilter filter(String condition) {
    Set<String> read = new HashSet<>(columns);
    table.designated().ifPresent(read::add);
    return new RowFilter(
        "CASE WHEN true AND %s THEN 1 ELSE 0 END = 1".formatted(condition),
        "%s IN (the values of the new rows)".formatted(columns),
        read);
  }
}
