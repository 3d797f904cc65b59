package org.questdbsf.spark.read;

import static org.questdbsf.read.Translation.ALL;
import static org.questdbsf.read.Translation.DECLINED;
import static org.questdbsf.read.Translation.NONE;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Literal;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.questdbsf.filter.ValueLists;
import org.questdbsf.read.Conditions;
import org.questdbsf.read.ExactConditions;
import org.questdbsf.read.Translation;

/**
 * Translates a predicate of Spark into QuestDB's SQL, or declines it. Nothing else decides which
 * filters are pushed.
 *
 * <p>QuestDB has two truth values and Spark has three, so NOT is never sent over a subtree. It is
 * moved down to the comparisons, and each says for which rows it is true or for which it is false.
 */
public final class PredicateSql {
  /** Deeper parts of a tree are left to Spark, because servers compile filters by recursion. */
  public static final int MAX_DEPTH = 64;

  /** Longer conditions are left to Spark, because servers limit the size of a request. */
  public static final int MAX_CHARACTERS = 32_000;

  public static final Map<String, String> MIRRORED =
      Map.of("<", ">", "<=", ">=", ">", "<", ">=", "<=", "=", "=", "<>", "<>", "<=>", "<=>");

  private final Map<String, ReadColumn> columns;
  private final Function<ReadColumn, Optional<Conditions>> conditions;

  /** A method such as {@link PredicateSql#translate}. */
  public interface Translator {
    Optional<Translation> apply(
        Predicate predicate, Map<String, ReadColumn> columns, String designated);
  }

  private PredicateSql(
      Map<String, ReadColumn> columns, Function<ReadColumn, Optional<Conditions>> conditions) {
    this.columns = columns;
    this.conditions = conditions;
  }

  /**
   * Translates a predicate.
   *
   * @param columns the columns that it may name, by their exact names
   * @param designated the name of the designated timestamp, or null
   * @return empty if the predicate is left to Spark
   */
  public static Optional<Translation> translate(
      Predicate predicate, Map<String, ReadColumn> columns, String designated) {
    return new PredicateSql(columns, one -> Conditions.of(one, one.name().equals(designated)))
        .rows(predicate)
        .filter(made -> made.sql().length() <= MAX_CHARACTERS);
  }

  /** Translates for a statement that removes rows, which must check the length itself. */
  public static Translator exact(ValueLists lists) {
    return (predicate, columns, designated) ->
        new PredicateSql(
                columns, one -> ExactConditions.of(one, one.name().equals(designated), lists))
            .rows(predicate);
  }

  private Optional<Translation> rows(Predicate predicate) {
    return Optional.of(rows(predicate, true, 0)).filter(made -> !made.equals(DECLINED));
  }

  /** The rows for which an expression has the value {@code truth}, and so is not null. */
  private Translation rows(Expression expression, boolean truth, int depth) {
    if (depth > MAX_DEPTH || !(expression instanceof Predicate predicate)) {
      return DECLINED;
    }
    Expression[] children = predicate.children();
    return switch (predicate.name()) {
      case "ALWAYS_TRUE" -> truth ? ALL : NONE;
      case "ALWAYS_FALSE" -> truth ? NONE : ALL;
      case "NOT" -> rows(children[0], !truth, depth + 1);
      case "AND", "OR" -> {
        List<Translation> parts =
            Arrays.stream(children).map(child -> rows(child, truth, depth + 1)).toList();
        boolean all = predicate.name().equals("AND") == truth;
        yield all ? Translation.allOf(parts) : Translation.anyOf(parts);
      }
      default -> comparison(predicate.name(), children, truth);
    };
  }

  private Translation comparison(String operator, Expression[] operands, boolean truth) {
    if (operands.length == 2 && operands[0] instanceof Literal && MIRRORED.containsKey(operator)) {
      return ofColumn(MIRRORED.get(operator), new Expression[] {operands[1], operands[0]}, truth);
    }
    return operands.length == 0 ? DECLINED : ofColumn(operator, operands, truth);
  }

  /** A comparison of the first operand, a column, with literals of the column's own type. */
  private Translation ofColumn(String operator, Expression[] operands, boolean truth) {
    ReadColumn column =
        operands[0] instanceof NamedReference reference && reference.fieldNames().length == 1
            ? columns.get(reference.fieldNames()[0])
            : null;
    if (column == null) {
      return DECLINED;
    }
    List<Object> values = new ArrayList<>();
    for (int i = 1; i < operands.length; i++) {
      // A string with a collation has another type.
      if (!(operands[i] instanceof Literal<?> literal)
          || !column.dataType().equals(literal.dataType())) {
        return DECLINED;
      }
      values.add(literal.value());
    }
    return conditions
        .apply(column)
        .map(ofColumn -> apply(ofColumn, operator, values, truth))
        .orElse(DECLINED);
  }

  private static Translation apply(
      Conditions column, String operator, List<Object> values, boolean truth) {
    if (values.isEmpty()) {
      return switch (operator) {
        case "IS_NULL" -> truth ? column.isNull() : column.isNotNull();
        case "IS_NOT_NULL" -> truth ? column.isNotNull() : column.isNull();
        case "IN" -> truth ? NONE : DECLINED; // a join whose other side is empty
        default -> DECLINED;
      };
    }
    if (operator.equals("IN")) {
      List<Object> known = values.stream().filter(value -> value != null).distinct().toList();
      if (truth) {
        return known.isEmpty() ? NONE : column.in(known);
      }
      return values.contains(null) ? NONE : column.notIn(known);
    }
    Object value = values.get(0);
    if (values.size() > 1 || value == null) {
      return DECLINED;
    }
    return switch (operator) {
      case "=" -> truth ? column.in(values) : column.notIn(values);
      case "<>" -> truth ? column.notIn(values) : column.in(values);
      case "<=>" -> truth ? column.in(values) : column.notIn(values).or(column.isNull());
      case "<" -> truth ? column.below(value, false) : column.above(value, true);
      case "<=" -> truth ? column.below(value, true) : column.above(value, false);
      case ">" -> truth ? column.above(value, false) : column.below(value, true);
      case ">=" -> truth ? column.above(value, true) : column.below(value, false);
      case "STARTS_WITH" -> column.like("", value, "%", truth);
      case "ENDS_WITH" -> column.like("%", value, "", truth);
      case "CONTAINS" -> column.like("%", value, "%", truth);
      default -> DECLINED;
    };
  }
}
