package org.questdbsf.spark.read;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.aggregate.AggregateFunc;
import org.apache.spark.sql.connector.expressions.aggregate.Count;
import org.apache.spark.sql.connector.expressions.aggregate.CountStar;
import org.apache.spark.sql.connector.expressions.aggregate.Max;
import org.apache.spark.sql.connector.expressions.aggregate.Min;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;

/** Translates the aggregates for which QuestDB and Spark agree, and declines the others. */
final class Aggregates {
  /** Not FLOAT and DOUBLE: one infinity makes the server's minimum and maximum null. */
  private static final Set<QwpType> ORDERED =
      Set.of(QwpType.INT, QwpType.LONG, QwpType.DATE, QwpType.TIMESTAMP, QwpType.TIMESTAMP_NANOS);

  private static final Set<QwpType> TEXT = Set.of(QwpType.SYMBOL, QwpType.VARCHAR);

  private Aggregates() {}

  /** Returns the result's column, whose name is its SQL. */
  static Optional<ReadColumn> translate(AggregateFunc function, Map<String, ReadColumn> columns) {
    if (function instanceof CountStar) {
      return Optional.of(ReadColumn.of("count()", "LONG"));
    }
    if (function instanceof Count count && !count.isDistinct()) {
      return column(count.column(), columns)
          .filter(column -> isOf(ORDERED, column) || isOf(TEXT, column))
          .map(column -> ReadColumn.of(call("count", column), "LONG"));
    }
    if (function instanceof Min || function instanceof Max) {
      String name = function instanceof Min ? "min" : "max";
      return column(function.children()[0], columns)
          .filter(column -> isOf(ORDERED, column) && column.keepsOrder())
          .map(column -> column.computedBy(call(name, column)));
    }
    return Optional.empty();
  }

  /** The column that an expression names, if it is no more than a name. */
  static Optional<ReadColumn> column(Expression expression, Map<String, ReadColumn> columns) {
    return expression instanceof NamedReference reference && reference.fieldNames().length == 1
        ? Optional.ofNullable(columns.get(reference.fieldNames()[0]))
        : Optional.empty();
  }

  private static boolean isOf(Set<QwpType> types, ReadColumn column) {
    return column.type().filter(type -> types.contains(type.type())).isPresent();
  }

  private static String call(String function, ReadColumn column) {
    return function + "(" + Sql.identifier(column.name()) + ")";
  }
}
