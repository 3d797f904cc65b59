package org.questdbsf.spark.internals;

import java.lang.reflect.InvocationTargetException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.EvalMode$;
import org.apache.spark.sql.catalyst.expressions.ExprId;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.NamedExpression$;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import scala.Option;

/** Builds the parts of plans whose constructors differ among the versions of Spark and Scala. */
public final class Plans {

  private Plans() {}

  /** Analyzes a plan, and runs it if it is a command. Spark 4 moved ofRows to another class. */
  @SuppressWarnings("unchecked")
  public static Dataset<Row> rows(SparkSession session, LogicalPlan plan) {
    return (Dataset<Row>) call(session.emptyDataFrame(), "ofRows", session, plan);
  }

  public static Expression truth(boolean value) {
    return new Literal(value, DataTypes.BooleanType);
  }

  public static Expression nullOf(DataType type) {
    return new Literal(null, type);
  }

  public static LogicalPlan project(List<? extends Expression> named, LogicalPlan input) {
    return construct(Project.class, Scala.sequence(named), input);
  }

  /** Puts more columns after those of a plan. */
  public static LogicalPlan adding(List<Alias> more, LogicalPlan input) {
    List<Expression> all = new ArrayList<>(Trees.output(input));
    all.addAll(more);
    return project(all, input);
  }

  public static Alias alias(Expression value, String name) {
    return alias(value, name, NamedExpression$.MODULE$.newExprId());
  }

  /** Gives a value the name and the identity of a column. */
  public static Alias aliasAs(Expression value, Attribute column) {
    return alias(value, column.name(), column.exprId());
  }

  private static Alias alias(Expression value, String name, ExprId id) {
    Object none = Scala.sequence(List.of());
    return construct(Alias.class, value, name, id, none, Option.empty(), none);
  }

  /** A cast that gives null where it would fail or overflow, with and without ANSI mode. */
  public static Expression tryCast(Expression value, DataType type) {
    return tryCast(value, type, Sessions.zoneOfPlan());
  }

  public static Expression tryCast(Expression value, DataType type, ZoneId zone) {
    Option<String> id = Option.apply(zone.getId());
    return construct(Cast.class, value, type, id, call(EvalMode$.MODULE$, "TRY"));
  }

  /** Reads a member that is a sequence. */
  public static <T> List<T> list(Object node, String name, Class<T> element) {
    return Scala.list(call(node, name), element);
  }

  public static <T> T construct(Class<T> type, Object... arguments) {
    return linked(() -> Scala.construct(type, arguments));
  }

  /** As {@link Scala#call}, but lets the method's own exception pass. */
  public static Object call(Object target, String name, Object... arguments) {
    return linked(() -> Scala.call(target, name, arguments));
  }

  private static <T> T linked(Hook.Use<T> use) {
    try {
      return use.get();
    } catch (InvocationTargetException e) {
      throw Plans.<RuntimeException>undeclared(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.toString(), e);
    }
  }

  /** Scala throws checked exceptions without declaring them. */
  @SuppressWarnings("unchecked")
  private static <E extends Throwable> RuntimeException undeclared(Throwable error) throws E {
    throw (E) error;
  }
}
