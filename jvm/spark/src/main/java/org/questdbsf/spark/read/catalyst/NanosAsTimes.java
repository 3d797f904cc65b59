package org.questdbsf.spark.read.catalyst;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.spark.sql.catalyst.expressions.AttributeReference;
import org.apache.spark.sql.catalyst.expressions.BinaryComparison;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.In;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StringType;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.QuestDbRead;

/**
 * Rejects a query that uses the Long of a TIMESTAMP_NS column as a time. Spark would take the
 * nanoseconds for seconds, or compare them with the null that a date's text gives as a number.
 * Arithmetic on the column shows that the user knows its unit, and passes.
 */
public final class NanosAsTimes {
  private static final String UNIT_METADATA = "questdb.unit";
  private static final Pattern DATE = Pattern.compile("\\s*\\d{4}-\\d");

  /** The functions that take a number in a coarser unit, or a time's text. */
  private static final Set<String> TO_TIME =
      Set.of(
          "ParseToTimestamp",
          "ParseToDate",
          "SecondsToTimestamp",
          "MillisToTimestamp",
          "MicrosToTimestamp",
          "FromUnixTime");

  /** The functions that give a time as a number in a coarser unit, or as text. */
  private static final Set<String> FROM_TIME =
      Set.of(
          "UnixTimestamp",
          "ToUnixTimestamp",
          "UnixSeconds",
          "UnixMillis",
          "UnixMicros",
          "FromUnixTime");

  private NanosAsTimes() {}

  /** Spark analyzes each subquery by itself, and each step of a DataFrame only once. */
  public static LogicalPlan checked(LogicalPlan plan) {
    check(plan, new NanosColumns(plan), plan);
    return plan;
  }

  private static void check(LogicalPlan node, NanosColumns nanos, LogicalPlan plan) {
    if (node.analyzed()) {
      return;
    }
    Trees.children(node).forEach(child -> check(child, nanos, plan));
    for (Expression expression : Trees.expressions(node)) {
      if (expression.resolved()
          && Trees.exists(expression, part -> isNanos(part) || needsTime(part))) {
        check(Trees.mapUp(expression, Trees::inlined), nanos, plan);
      }
    }
  }

  private static void check(Expression part, NanosColumns nanos, LogicalPlan plan) {
    List<Expression> arguments = Trees.children(part);
    if (needsTime(part)) {
      for (Expression argument : arguments) {
        Expression value = uncast(argument);
        String column = value.dataType() instanceof NumericType ? nanos.behind(value) : null;
        if (column != null) {
          throw rejection(column, plan);
        }
      }
    }
    arguments.forEach(argument -> check(argument, nanos, plan));
  }

  private static boolean needsTime(Expression part) {
    if (part instanceof BinaryComparison || part instanceof In) {
      return Trees.children(part).stream().anyMatch(NanosAsTimes::isNotNanos);
    }
    return TO_TIME.contains(part.getClass().getSimpleName())
        || (part instanceof Cast && isTime(part.dataType()));
  }

  /** Whether it is a column that a read has given as nanoseconds. */
  public static boolean isNanos(Expression value) {
    return value instanceof AttributeReference column
        && column.dataType().equals(DataTypes.LongType)
        && column.metadata().contains(UNIT_METADATA)
        && column.metadata().getString(UNIT_METADATA).equals("ns");
  }

  /** Whether it is certainly a time in another form than nanoseconds. */
  public static boolean isNotNanos(Expression given) {
    Expression value = uncast(given);
    return isTime(value.dataType())
        || FROM_TIME.contains(value.getClass().getSimpleName())
        || (value instanceof Literal text
            && text.dataType() instanceof StringType
            && DATE.matcher(String.valueOf(text.value())).lookingAt());
  }

  /** Removes the casts to numbers and text. */
  private static Expression uncast(Expression value) {
    return value instanceof Cast cast && !isTime(cast.dataType()) ? uncast(cast.child()) : value;
  }

  private static boolean isTime(DataType type) {
    return type.equals(DataTypes.DateType) || type.typeName().startsWith("timestamp");
  }

  private static RuntimeException rejection(String column, LogicalPlan plan) {
    SfException error =
        new SfException(
            ErrorCode.TYPE_UNSUPPORTED,
            ("column '%s' is a TIMESTAMP_NS, which is read as a Long of nanoseconds, but the query"
                    + " uses it as a time. Set nanos=timestamp on the read or the catalog, or"
                    + " replace the column with timestamp_micros(`%1$s` div 1000).")
                .formatted(column));
    error.with(AdvisedSettings.of("nanos", "timestamp"));
    for (LogicalPlan node : Trees.nodes(plan)) {
      if (node instanceof DataSourceV2Relation relation
          && relation.table() instanceof QuestDbRead.OfTable table) {
        return table.forSpark(error);
      }
    }
    return error;
  }
}
