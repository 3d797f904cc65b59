package org.questdbsf.spark.merge.catalyst;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Cast$;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.Assignment;
import org.apache.spark.sql.catalyst.plans.logical.DeleteAction;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.MergeAction;
import org.apache.spark.sql.catalyst.plans.logical.MergeIntoTable;
import org.apache.spark.sql.catalyst.plans.logical.UpdateAction;
import org.apache.spark.sql.catalyst.plans.logical.UpdateTable;
import org.apache.spark.sql.types.DataType;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.read.catalyst.NanosAsTimes;

/**
 * A WHEN clause of a MERGE, the SET of an UPDATE, or a DELETE.
 *
 * @param values the assigned values before any implicit cast, by the positions of their columns
 */
record Clause(When when, Action action, Expression condition, Map<Integer, Expression> values) {
  /** The rows to which a clause applies. Each has the name of its list in Spark's plan. */
  enum When {
    MATCHED("matchedActions"),
    NOT_MATCHED("notMatchedActions"),
    NOT_MATCHED_BY_SOURCE("notMatchedBySourceActions");

    private final String member;

    When(String member) {
      this.member = member;
    }

    List<MergeAction> actionsOf(LogicalPlan merge) {
      return Plans.list(merge, member, MergeAction.class);
    }
  }

  /** What a clause does with a row. */
  enum Action {
    UPDATE,
    INSERT,
    DELETE
  }

  /** The clauses of a statement, in their order. */
  static List<Clause> allOf(
      LogicalPlan statement, List<Attribute> columns, MergeRejections rejections) {
    if (!(statement instanceof MergeIntoTable)) {
      Action action = statement instanceof UpdateTable ? Action.UPDATE : Action.DELETE;
      Map<Integer, Expression> values =
          action == Action.UPDATE ? valuesOf(statement, columns, rejections) : Map.of();
      return List.of(new Clause(When.MATCHED, action, Plans.truth(true), values));
    }
    List<Clause> clauses = new ArrayList<>();
    for (When when : When.values()) {
      when.actionsOf(statement).forEach(one -> clauses.add(of(when, one, columns, rejections)));
    }
    return clauses;
  }

  private static Clause of(
      When when, MergeAction given, List<Attribute> columns, MergeRejections rejections) {
    Expression condition =
        given.condition().isDefined() ? given.condition().get() : Plans.truth(true);
    if (given instanceof DeleteAction) {
      return new Clause(when, Action.DELETE, condition, Map.of());
    }
    Action action = given instanceof UpdateAction ? Action.UPDATE : Action.INSERT;
    return new Clause(when, action, condition, valuesOf(given, columns, rejections));
  }

  Clause with(Expression newCondition, Map<Integer, Expression> newValues) {
    return new Clause(when, action, newCondition, newValues);
  }

  /** Takes a clause or an UPDATE. */
  private static Map<Integer, Expression> valuesOf(
      Object node, List<Attribute> columns, MergeRejections rejections) {
    Map<Integer, Expression> values = new HashMap<>();
    for (Assignment assignment : Plans.list(node, "assignments", Assignment.class)) {
      int position = positionOf(assignment.key(), columns);
      if (position < 0 || values.containsKey(position)) {
        throw rejections.unclearAssignment(assignment.key().sql());
      }
      values.put(
          position, assignable(uncast(assignment.value()), columns.get(position), rejections));
    }
    return values;
  }

  private static Expression assignable(
      Expression value, Attribute column, MergeRejections rejections) {
    DataType own = column.dataType();
    if (NanosAsTimes.isNanos(column) && NanosAsTimes.isNotNanos(value)) {
      throw rejections.notNanos(column.name());
    }
    if (Cast$.MODULE$.canANSIStoreAssign(value.dataType(), own)) {
      return value;
    }
    return TextLiterals.exactly(value, own)
        .orElseThrow(() -> rejections.otherType(column.name(), value.dataType(), own));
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
