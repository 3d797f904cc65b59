package org.questdbsf.spark.query;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.BitwiseOr;
import org.apache.spark.sql.catalyst.expressions.ExprId;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.ExpressionWithRandomSeed;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Trees;

/**
 * A query as another run would compute it. Running a DataFrame twice does not show that, because it
 * keeps the seeds of {@code uuid()} and {@code rand()}, and the date stays the same.
 */
public final class OtherRun {
  private OtherRun() {}

  /** The query with its clock at a time, and with other seeds and other numbers of its tasks. */
  public static Dataset<Row> at(Instant time, Dataset<Row> query) {
    return Hook.WALK
        .attempt(() -> {
          LogicalPlan plan = changedPlan(query.queryExecution().analyzed(), time);
          return ((Dataset<?>) Scala.call(query, "ofRows", query.sparkSession(), plan)).toDF();
        })
        .orElse(query);
  }

  private static LogicalPlan changedPlan(LogicalPlan node, Instant time) {
    return Trees.mapExpressions(
        Trees.mapChildren(node, child -> changedPlan(child, time)), part -> changed(part, time));
  }

  private static Expression changed(Expression part, Instant time) {
    if (part instanceof ExpressionWithRandomSeed random) {
      return random.withNewSeed(time.toEpochMilli() + part.hashCode());
    }
    return switch (part.nodeName()) {
      case "CurrentTimestamp", "Now" -> literal(part, time.toEpochMilli() * 1000);
      case "LocalTimestamp" ->
          literal(part, local(time).toInstant(ZoneOffset.UTC).toEpochMilli() * 1000);
      case "CurrentDate" -> literal(part, (int) local(time).toLocalDate().toEpochDay());
      // A high bit changes these numbers and keeps their order.
      case "MonotonicallyIncreasingID" -> new BitwiseOr(part, literal(part, 1L << 53));
      case "SparkPartitionID" -> new BitwiseOr(part, literal(part, 1 << 20));
      default -> part;
    };
  }

  private static LocalDateTime local(Instant time) {
    return LocalDateTime.ofInstant(time, Sessions.zone());
  }

  private static Literal literal(Expression like, Object value) {
    return new Literal(value, like.dataType());
  }

  /** The names of the columns that hold nothing of the query's input, as a bare {@code uuid()}. */
  public static List<String> columnsWithoutInput(Dataset<Row> query) {
    return Hook.WALK
        .attempt(() -> withoutInput(query.queryExecution().analyzed()))
        .orElse(List.of());
  }

  private static List<String> withoutInput(LogicalPlan plan) {
    Set<ExprId> free = new HashSet<>();
    for (LogicalPlan node : Trees.nodes(plan)) {
      for (Expression column : Trees.expressions(node)) {
        if (column instanceof Alias alias && !Trees.exists(column, part -> isInput(part, free))) {
          free.add(alias.exprId());
        }
      }
      if (node instanceof Union) { // its columns have the ids of its first branch
        List<Attribute> united = Trees.output(node);
        for (LogicalPlan branch : Trees.children(node)) {
          List<Attribute> columns = Trees.output(branch);
          for (int i = 0; i < columns.size(); i++) {
            if (isInput(columns.get(i), free)) {
              free.remove(united.get(i).exprId());
            }
          }
        }
      }
    }
    return Trees.output(plan).stream()
        .filter(column -> !isInput(column, free))
        .map(Attribute::name)
        .toList();
  }

  private static boolean isInput(Expression part, Set<ExprId> free) {
    return part.nodeName().startsWith("InputFile")
        || (part instanceof Attribute column && !free.contains(column.exprId()));
  }
}
