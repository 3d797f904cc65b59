package org.questdbsf.spark.internals;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.expressions.ApplyFunctionExpression;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.IsNull;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.TreeNode;
import org.apache.spark.sql.connector.catalog.functions.ScalarFunction;

/** Reads and rewrites Spark's plans and expressions, without the methods that return sequences. */
public final class Trees {
  private Trees() {}

  /** Returns the same node if no child changes. */
  public static <T extends TreeNode<T>> T mapChildren(T node, UnaryOperator<T> change) {
    return node.mapChildren(change::apply);
  }

  /** Changes each expression of one node of a plan, and each of their parts, innermost first. */
  public static LogicalPlan mapExpressions(LogicalPlan node, UnaryOperator<Expression> change) {
    return node.mapExpressions(e -> mapUp(e, change));
  }

  public static Expression mapUp(Expression expression, UnaryOperator<Expression> change) {
    return change.apply(mapChildren(expression, child -> mapUp(child, change)));
  }

  public static <T extends TreeNode<T>> List<T> children(T node) {
    List<T> found = new ArrayList<>();
    node.mapChildren(child -> noted(found, child));
    return found;
  }

  public static List<Expression> expressions(LogicalPlan node) {
    List<Expression> found = new ArrayList<>();
    node.mapExpressions(expression -> noted(found, expression));
    return found;
  }

  /** The columns of a node's result, in their order. */
  public static List<Attribute> output(LogicalPlan node) {
    try {
      return Scala.list(Scala.call(node, "output"), Attribute.class);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.toString(), e);
    }
  }

  private static <T> T noted(List<T> found, T item) {
    found.add(item);
    return item;
  }

  /** Whether a node or one below it meets a condition. */
  public static <T extends TreeNode<T>> boolean exists(T node, Predicate<T> condition) {
    return node.exists(condition::test);
  }

  /** All nodes of a plan and of its subqueries, each after its inputs. */
  public static List<LogicalPlan> nodes(LogicalPlan plan) {
    List<LogicalPlan> found = new ArrayList<>();
    addNodes(plan, found);
    return found;
  }

  private static void addNodes(LogicalPlan plan, List<LogicalPlan> found) {
    children(plan).forEach(child -> addNodes(child, found));
    mapExpressions(
        plan,
        part -> {
          if (part instanceof SubqueryExpression subquery) {
            addNodes(subquery.plan(), found);
          }
          return part;
        });
    found.add(plan);
  }

  /** Copies a node with one argument replaced. The constructors differ among Spark's versions. */
  public static LogicalPlan replacing(LogicalPlan node, Object argument, Object replacement) {
    Object[] all = Scala.arguments(node).toArray();
    // Only the first: a write's target and its query can be the same relation.
    all[IntStream.range(0, all.length).filter(i -> all[i] == argument).findFirst().orElseThrow()] =
        replacement;
    return node.makeCopy(all);
  }

  /** A call of a connector's function, which is the only kind that Spark 3.5 shows to a scan. */
  public static Expression apply(ScalarFunction<?> function, Expression argument) {
    try {
      Object arguments = Scala.call(new IsNull(argument), "children");
      return Scala.construct(ApplyFunctionExpression.class, function, arguments);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.toString(), e);
    }
  }

  /**
   * Spark 4 computes the value of a BETWEEN once, in a projection that it cannot plan below a
   * DELETE. This puts that value back where it is used.
   */
  public static Expression inlined(Expression part) {
    List<Expression> children = children(part);
    if (isA(part, "Between")) {
      return children.get(0);
    }
    if (!isA(part, "With") || children.size() != 2) {
      return part;
    }
    Expression value = children(children.get(1)).get(0);
    return mapUp(children.get(0), use -> isA(use, "CommonExpressionRef") ? value : use);
  }

  private static boolean isA(Expression part, String name) {
    return part.nodeName().equals(name); // Spark 3.5 lacks the classes
  }
}
