package org.questdbsf.spark.query;

import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;

/**
 * A statement of the form {@code FROM t INSERT INTO a ... INSERT INTO b ...}. Spark runs its
 * inserts one after another, and each reads anew. So a table may be written only after the others
 * have read it.
 */
public final class MultiInsert {
  private MultiInsert() {}

  public static boolean is(LogicalPlan plan) {
    return plan instanceof Union
        && inserts(plan).stream().anyMatch(insert -> Targets.targetOf(insert).isPresent());
  }

  private static List<LogicalPlan> inserts(LogicalPlan union) {
    return Scala.list(Scala.arguments(union).toList().get(0), LogicalPlan.class);
  }

  /** Moves each insert behind those that read its table, or refuses the statement. */
  public static LogicalPlan ordered(LogicalPlan plan) {
    return is(plan)
        ? Hook.require(
            "order the inserts of a multi-insert",
            "Nothing was written. Run each insert as a statement of its own.",
            () -> reordered(plan))
        : plan;
  }

  private static LogicalPlan reordered(LogicalPlan plan) {
    List<LogicalPlan> left = inserts(plan);
    return Trees.mapChildren(
        plan,
        any -> {
          int next =
              IntStream.range(0, left.size())
                  .filter(i -> !isReadByAnother(i, left))
                  .findFirst()
                  .orElseThrow(() -> refusal(left.get(0)));
          return left.remove(next);
        });
  }

  /** Refuses the statement unless its order is right as it stands. */
  static void requireOrdered(LogicalPlan plan) {
    List<LogicalPlan> inserts = is(plan) ? inserts(plan) : List.of();
    for (int i = 0; i < inserts.size(); i++) {
      if (isReadByAnother(0, inserts.subList(i, inserts.size()))) {
        throw refusal(inserts.get(i));
      }
    }
  }

  private static boolean isReadByAnother(int at, List<LogicalPlan> inserts) {
    return Targets.targetOf(inserts.get(at))
        .filter(table ->
            IntStream.range(0, inserts.size())
                .anyMatch(i ->
                    i != at && table.isReadBy(WritePlan.of(inserts.get(i), StreamPlan.unknown()))))
        .isPresent();
  }

  private static RuntimeException refusal(LogicalPlan insert) {
    WriteTarget table = Targets.targetOf(insert).orElseThrow();
    return table.unsupported(
        ("Cannot run this multi-insert: one insert could read the rows that another has written to"
             + " %s. Nothing was written. Insert into that table last and only once, with UNION ALL"
             + " if needed.")
            .formatted(table.name()));
  }
}
