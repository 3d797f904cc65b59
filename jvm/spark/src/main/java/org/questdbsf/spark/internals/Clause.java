package org.questdbsf.spark.internals;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Cast$;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.Assignment;
import org.apache.spark.sql.catalyst.plans.logical.MergeAction;
import org.apache.spark.sql.catalyst.plans.logical.UpdateAction;
import org.apache.spark.sql.types.DataType;

/**
 * A WHEN clause of a MERGE, or the SET of an UPDATE.
 *
 * @param updates false for an insert
 * @param values the assigned values before any implicit cast, by the positions of their columns
 */
record Clause(boolean updates, Expression condition, Map<Integer, Expression> values) {
  static Clause of(MergeAction action, List<Attribute> columns, MergeRejections rejections) {
    Expression condition =
        action.condition().isDefined() ? action.condition().get() : Plans.truth(true);
    return new Clause(
        action instanceof UpdateAction, condition, valuesOf(action, columns, rejections));
  }

  /** Takes a clause or an UPDATE. */
  static Map<Integer, Expression> valuesOf(
      Object node, List<Attribute> columns, MergeRejections rejections) {
    Map<Integer, Expression> values = new HashMap<>();
    for (Assignment assignment : Plans.list(node, "assignments", Assignment.class)) {
      int position = positionOf(assignment.key(), columns);
      Expression value = uncast(assignment.value());
      if (position < 0 || values.put(position, value) != null) {
        throw rejections.unclearAssignment(assignment.key().sql());
      }
      DataType own = columns.get(position).dataType();
      if (NanosAsTimes.isNanos(columns.get(position)) && NanosAsTimes.isNotNanos(value)) {
        throw rejections.notNanos(columns.get(position).name());
      }
      if (!Cast$.MODULE$.canANSIStoreAssign(value.dataType(), own)) {
        throw rejections.otherType(columns.get(position).name(), value.dataType(), own);
      }
    }
    return values;
  }

  private static int positionOf(Expression key, List<Attribute> columns) {
    return key instanceof Attribute column
        ? columns.stream().map(Attribute::exprId).toList().indexOf(column.exprId())
        : -1;
  }

  /** Spark's own cast would cut 1.5 to 1. */
  private static Expression uncast(Expression value) {
    return value instanceof Cast cast
            && cast.getTagValue(Cast$.MODULE$.BY_TABLE_INSERTION()).isDefined()
        ? cast.child()
        : value;
  }
}
