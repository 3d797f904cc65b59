package org.questdbsf.spark.optimizer;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.expressions.ApplyFunctionExpression;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.IsNull;
import org.apache.spark.sql.catalyst.plans.QueryPlan;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.TreeNode;
import org.apache.spark.sql.connector.catalog.functions.ScalarFunction;

/**
 * Reads and rewrites Spark's plans and expressions. Their methods take Scala's functions and
 * sequences, which differ between Scala 2.12 and 2.13, so they are called by reflection.
 */
final class Trees {
  private static final Method MAP_CHILDREN = method(TreeNode.class, "mapChildren");
  private static final Method CHILDREN = method(TreeNode.class, "children");
  private static final Method MAP_EXPRESSIONS = method(QueryPlan.class, "mapExpressions");
  private static final Method EXPRESSIONS = method(QueryPlan.class, "expressions");

  private Trees() {}

  /** Returns the same node if no child changes. */
  @SuppressWarnings("unchecked") // the children of a plan or an expression are of its own kind
  static <T extends TreeNode<T>> T mapChildren(T node, UnaryOperator<T> change) {
    return (T) callWith(MAP_CHILDREN, node, child -> change.apply((T) child));
  }

  /** Changes each expression of one node of a plan, and each of their parts, innermost first. */
  static LogicalPlan mapExpressions(LogicalPlan node, UnaryOperator<Expression> change) {
    return (LogicalPlan) callWith(MAP_EXPRESSIONS, node, e -> mapUp((Expression) e, change));
  }

  private static Expression mapUp(Expression expression, UnaryOperator<Expression> change) {
    return change.apply(mapChildren(expression, child -> mapUp(child, change)));
  }

  static <T extends TreeNode<T>> List<T> children(T node) {
    return list(call(CHILDREN, node));
  }

  static List<Expression> expressions(LogicalPlan node) {
    return list(call(EXPRESSIONS, node));
  }

  /** Whether a node or one below it meets a condition. */
  static <T extends TreeNode<T>> boolean exists(T node, Predicate<T> condition) {
    return condition.test(node) || children(node).stream().anyMatch(c -> exists(c, condition));
  }

  /** A call of a connector's function, which is the only kind that Spark 3.5 shows to a scan. */
  static Expression apply(ScalarFunction<?> function, Expression argument) {
    Object arguments = call(CHILDREN, new IsNull(argument));
    try {
      return (Expression)
          ApplyFunctionExpression.class.getConstructors()[0].newInstance(function, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  static Method method(Class<?> owner, String name) {
    return Stream.of(owner.getMethods())
        .filter(method -> method.getName().equals(name))
        .findAny()
        .orElseThrow(() -> new IllegalStateException(owner.getName() + " has no method " + name));
  }

  /** Calls a method whose parameter is a function. */
  static Object callWith(Method method, Object target, UnaryOperator<Object> function) {
    Class<?>[] type = method.getParameterTypes();
    Object proxy =
        Proxy.newProxyInstance(
            type[0].getClassLoader(),
            type,
            (self, called, arguments) ->
                called.getName().equals("apply")
                    ? function.apply(arguments[0])
                    : called.invoke(function, arguments));
    return call(method, target, proxy);
  }

  static Object call(Method method, Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException own ? own : new IllegalStateException(e);
    } catch (IllegalAccessException | IllegalArgumentException e) {
      throw new IllegalStateException(e);
    }
  }

  @SuppressWarnings("unchecked") // the caller knows what the sequence holds
  private static <T> List<T> list(Object sequence) {
    List<T> items = new ArrayList<>();
    Method each = method(CHILDREN.getReturnType(), "foreach");
    callWith(each, sequence, item -> items.add((T) item));
    return items;
  }
}
