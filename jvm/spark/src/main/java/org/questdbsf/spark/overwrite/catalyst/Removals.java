package org.questdbsf.spark.overwrite.catalyst;

import java.util.List;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.AttributeReference;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.Not;
import org.apache.spark.sql.catalyst.expressions.Or;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.DeleteFromTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.OverwriteByExpression;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.util.V2ExpressionBuilder;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.error.Escaping;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.query.QuestDbRead;
import org.questdbsf.spark.query.Targets;
import org.questdbsf.spark.query.WriteTarget.PlannedTable;
import org.questdbsf.spark.read.catalyst.StreamedReads;
import org.questdbsf.spark.read.catalyst.TimeOperands;

/** The extension's help for a DELETE and an overwrite by a condition. */
public final class Removals {
  private Removals() {}

  /** Lets the condition of a statement that removes rows use functions of the timestamp. */
  public static LogicalPlan passable(LogicalPlan plan) {
    if (plan instanceof DeleteFromTable delete) {
      return passable(plan, delete.child());
    }
    return plan instanceof OverwriteByExpression overwrite
        ? passable(plan, overwrite.table())
        : plan;
  }

  private static LogicalPlan passable(LogicalPlan statement, Object target) {
    if (!(target instanceof DataSourceV2Relation relation
        && PlannedTable.unwrap(relation.table()) instanceof QuestDbRead.OfTable table)) {
      return statement;
    }
    TimeOperands times = new TimeOperands(column -> table.isDesignated(column.name()));
    LogicalPlan ranged =
        statement.mapExpressions(whole -> withoutNulls(times.passable(whole), true));
    Trees.expressions(ranged)
        .forEach(condition -> requireTranslatable(condition, relation.table().name()));
    return ranged;
  }

  /**
   * Spark pads CHAR(n) columns in a projection of the table, which it cannot plan below a DELETE.
   * This removes the projection. The catalog rejects comparisons of such columns.
   */
  public static LogicalPlan unpadded(LogicalPlan delete) {
    LogicalPlan bare = withoutPadding(delete);
    if (bare.equals(delete)) {
      return delete;
    }
    List<Attribute> stored = Trees.output(Trees.children(bare).get(0));
    return Trees.mapExpressions(
        bare,
        part ->
            part instanceof AttributeReference column
                ? stored.stream()
                    .filter(one -> one.name().equalsIgnoreCase(column.name()))
                    .<Expression>map(one -> one)
                    .findFirst()
                    .orElse(part)
                : part);
  }

  private static LogicalPlan withoutPadding(LogicalPlan node) {
    boolean pads =
        node instanceof Project project
            && Targets.tableOf(project.child()).isPresent()
            && names(node).equals(names(project.child()))
            && Trees.expressions(node).stream().allMatch(Removals::isStoredOrPadded);
    return pads ? Trees.children(node).get(0) : Trees.mapChildren(node, Removals::withoutPadding);
  }

  private static List<String> names(LogicalPlan node) {
    return Trees.output(node).stream().map(Attribute::name).toList();
  }

  private static boolean isStoredOrPadded(Expression column) {
    return column instanceof AttributeReference
        || Scala.arguments(Trees.children(column).get(0)).anyMatch("readSidePadding"::equals);
  }

  /**
   * Replaces each null among the ANDs, ORs and NOTs by the constant that removes the same rows.
   * Spark makes such a null of {@code f = 0.1} for a FLOAT, and then cannot pass it on.
   *
   * @param truth the value of this part that can make the whole condition true
   */
  private static Expression withoutNulls(Expression part, boolean truth) {
    if (part instanceof And || part instanceof Or || part instanceof Not) {
      return Trees.mapChildren(part, child -> withoutNulls(child, truth != (part instanceof Not)));
    }
    return part instanceof Literal constant && constant.value() == null
        ? new Literal(!truth, DataTypes.BooleanType)
        : part;
  }

  /** Fails where Spark is about to, with Spark's exception and our advice. */
  private static void requireTranslatable(Expression condition, String table) {
    if (SubqueryExpression.hasSubquery(condition)) {
      return; // Spark's own message is clear
    }
    if (condition instanceof And || condition instanceof Or || condition instanceof Not) {
      Trees.children(condition).forEach(part -> requireTranslatable(part, table));
    } else if (new V2ExpressionBuilder(condition, true).build().isEmpty()) {
      StreamedReads.refuseOperation(
          "Spark cannot translate expression to source filter: %s. Table %s is unchanged. %s"
              .formatted(Escaping.excerpt(condition.sql()), table, Cures.EXACT_CONDITIONS),
          table,
          "this condition");
    }
  }
}
