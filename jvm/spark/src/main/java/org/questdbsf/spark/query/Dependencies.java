package org.questdbsf.spark.query;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;

/**
 * The functional dependencies among a stream's columns. A column follows from those that it is
 * computed from, and from none if a filter leaves it one value. A column of a joined table is taken
 * to follow from the stream's columns in the join condition, as a name does from an ID.
 */
final class Dependencies {
  private final Map<Long, List<? extends Expression>> inputsById = new HashMap<>();

  /** Takes the streaming nodes of a query, each after its inputs. */
  void add(LogicalPlan node, List<LogicalPlan> streams) {
    if (node.nodeName().endsWith("Union")) {
      inputsById.clear(); // it has the columns of its first input, with the values of all
    } else if (node instanceof Join) {
      Trees.children(node).stream()
          .filter(input -> !streams.contains(input))
          .forEach(table -> addLookup(node, table));
    }
    for (Expression expression : Trees.expressions(node)) {
      if (node instanceof Filter) {
        addEqualities(expression);
      } else if (expression instanceof Alias alias
          && !alias.references().contains(alias.toAttribute())) { // or it keeps its input's ID
        inputsById.put(alias.exprId().id(), List.of(alias.child()));
      }
    }
  }

  private void addLookup(LogicalPlan join, LogicalPlan table) {
    List<Attribute> keys =
        Scala.list(join.references(), Attribute.class).stream()
            .filter(column -> !table.outputSet().contains(column))
            .toList();
    if (!keys.isEmpty()) {
      Trees.output(table).forEach(column -> inputsById.put(column.exprId().id(), keys));
    }
  }

  private void addEqualities(Expression condition) {
    List<Expression> parts = Trees.children(condition);
    if (condition.nodeName().equals("And")) {
      parts.forEach(this::addEqualities);
    } else if (condition.nodeName().equals("EqualTo")
        && parts.get(0) instanceof Attribute column
        && parts.get(1).foldable()) {
      inputsById.put(column.exprId().id(), List.of());
    }
  }

  /** Whether rows that agree in the known values also agree in this one. */
  boolean follows(Expression value, Collection<Expression> known) {
    if (known.stream().anyMatch(value::semanticEquals)) {
      return true;
    }
    List<? extends Expression> inputs =
        value instanceof Attribute column
            ? inputsById.get(column.exprId().id())
            : Trees.children(value);
    return inputs != null
        && value.deterministic()
        && inputs.stream().allMatch(input -> follows(input, known));
  }
}
