package org.questdbsf.spark.overwrite.catalyst;

import java.util.function.Function;
import org.apache.spark.SparkThrowable;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Cast$;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Not;
import org.apache.spark.sql.catalyst.expressions.Or;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.util.V2ExpressionBuilder;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.read.catalyst.TimeOperands;
import scala.Option;

/**
 * Turns the text of {@code replaceWhere} into the predicate that Spark would pass for the same
 * condition in {@code overwrite(condition)}. The active session gives the time zone and the casts.
 *
 * <p>The condition is planned as a selected value and not as a filter, to which the optimizer would
 * add conditions of its own.
 *
 * @param columns the table as Spark reads it
 * @param designated the name of the designated timestamp among them, or null
 * @param untranslatable gives the error for a part that Spark cannot pass to a connector
 */
public record ParsedCondition(
    StructType columns, String designated, Function<String, SfException> untranslatable) {

  /**
   * Parses, resolves and simplifies a condition.
   *
   * @throws SfException CONFIG_INVALID_VALUE or SPARK_UNSUPPORTED
   */
  public Predicate of(String text) {
    return Hook.require(
        "parse replaceWhere",
        "Use writeTo(table).overwrite(condition) with a table of the catalog.",
        () -> translated(simplified(text)));
  }

  private Expression simplified(String text) {
    try {
      return optimized(text);
    } catch (Exception e) { // Spark throws checked exceptions without declaring them
      if (!(e instanceof SparkThrowable)) {
        throw e;
      }
      String reason = e.getMessage().strip().lines().findFirst().orElse("");
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "replaceWhere=%s is not a valid condition on the table's columns. %s"
              .formatted(Escaping.excerpt(text), reason));
    }
  }

  private Expression optimized(String text) {
    SparkSession session = SparkSession.active();
    JavaSparkContext context = JavaSparkContext.fromSparkContext(session.sparkContext());
    LogicalPlan analyzed =
        session
            .createDataFrame(context.<Row>emptyRDD(), columns)
            .select(functions.expr(text).as("replace-where"))
            .queryExecution()
            .analyzed();
    Expression stated = valueOf(analyzed, text);
    if (!stated.dataType().equals(DataTypes.BooleanType)) {
      throw OptionRules.invalid(
          "replaceWhere=%s is not a condition; compare a column with a value, as in id = 1."
              .formatted(Escaping.excerpt(text)));
    }
    if (SubqueryExpression.hasSubquery(stated)) {
      throw OptionRules.unsupported(
          "replaceWhere cannot contain a subquery. Run the subquery first, and list its values with"
              + " IN.");
    }
    LogicalPlan plain = Trees.mapExpressions(analyzed, Trees::inlined);
    Expression value = valueOf(session.sessionState().optimizer().execute(plain), text);
    return new TimeOperands(column -> column.name().equals(designated)).passable(value);
  }

  /** Rejects an aggregate, a window function and the like, whose plans have more nodes. */
  private Expression valueOf(LogicalPlan plan, String text) {
    if (plan instanceof Project project
        && Trees.children(project.child()).isEmpty()
        && Trees.expressions(plan).get(0) instanceof Alias alias) {
      return alias.child();
    }
    throw untranslatable.apply(Escaping.excerpt(text));
  }

  private Predicate translated(Expression condition) {
    if (condition instanceof And || condition instanceof Or || condition instanceof Not) {
      String name = condition instanceof And ? "AND" : condition instanceof Or ? "OR" : "NOT";
      return new Predicate(
          name, Trees.children(condition).stream().map(this::translated).toArray(Predicate[]::new));
    }
    Option<org.apache.spark.sql.connector.expressions.Expression> built =
        new V2ExpressionBuilder(Trees.mapUp(condition, ParsedCondition::withAnsiCast), true)
            .build();
    if (built.isEmpty()) {
      throw untranslatable.apply(Escaping.excerpt(condition.sql()));
    }
    return built.get() instanceof Predicate predicate
        ? predicate
        : new Predicate(
            "BOOLEAN_EXPRESSION",
            new org.apache.spark.sql.connector.expressions.Expression[] {built.get()});
  }

  /** Spark passes on only ANSI casts. Those between types for times are the same in each mode. */
  private static Expression withAnsiCast(Expression part) {
    return part instanceof Cast cast
        ? Cast$.MODULE$.apply(cast.child(), cast.dataType(), true)
        : part;
  }
}
