package org.questdbsf.spark;

import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import org.questdbsf.fixture.Rendered;
import org.questdbsf.qwp.decode.DecodedColumn;

/**
 * Shows a row as a JSON array, with the values as QuestDB's SQL gives them. A row of a frame and a
 * row of a query can thus be compared with the same text. A time's digits show its column's unit.
 */
public final class ShownRows {
  private ShownRows() {}

  public static String ofQuery(Object[] row) {
    return json(Arrays.asList(row));
  }

  static String ofFrame(List<DecodedColumn> columns, int row) {
    return json(columns.stream().map(column -> value(column, row)).toList());
  }

  private static Object value(DecodedColumn column, int row) {
    if (column.isNull(row)) {
      return null;
    }
    return switch (column.type()) {
      case DATE -> time(column.getLong(row), ChronoUnit.MILLIS, 3);
      case TIMESTAMP -> time(column.getLong(row), ChronoUnit.MICROS, 6);
      case TIMESTAMP_NANOS -> time(column.getLong(row), ChronoUnit.NANOS, 9);
      case DOUBLE_ARRAY ->
          nested(Arrays.stream(column.getDoubleArray(row)).iterator(), column.getShape(row), 0);
      default -> Rendered.cell(column, row);
    };
  }

  private static String time(long count, ChronoUnit unit, int digits) {
    Instant time = Instant.EPOCH.plus(count, unit);
    return new DateTimeFormatterBuilder().appendInstant(digits).toFormatter().format(time);
  }

  private static Object nested(Iterator<Double> elements, int[] shape, int dimension) {
    if (dimension == shape.length) {
      return elements.next();
    }
    List<Object> parts = new ArrayList<>();
    for (int i = 0; i < shape[dimension]; i++) {
      parts.add(nested(elements, shape, dimension + 1));
    }
    return parts;
  }

  private static String json(Object value) {
    if (value instanceof List<?> list) {
      return list.stream().map(ShownRows::json).collect(Collectors.joining(", ", "[", "]"));
    }
    if (value instanceof String text) {
      return TextNode.valueOf(text).toString();
    }
    if (value instanceof Double number) {
      return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }
    return String.valueOf(value);
  }
}
