package org.questdbsf.spark.internals;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.SparkSessionExtensions;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.MergeIntoTable;
import org.apache.spark.sql.catalyst.plans.logical.UpdateTable;
import org.apache.spark.sql.catalyst.plans.logical.WithCTE;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/** The rules that the extension adds to a session. */
final class SessionRules {
  /** Spark may meet the extension twice: in its settings, and in the jar's service file. */
  private static final PerContext<Set<Object>> EXTENDED =
      PerContext.of(
          () -> Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>())));

  private SessionRules() {}

  static void addTo(SparkSessionExtensions extensions) {
    if (EXTENDED.in(EngineContext.shared()).add(extensions)) {
      // Spark builds the rules later, outside any hook, so the first is built here as a trial.
      Guarded first = new Guarded(Hook.PLAN, SessionRules::refuseRowChanges);
      extensions.injectResolutionRule(session -> first);
      extensions.injectResolutionRule(
          session -> new Guarded(Hook.PLAN, plan -> NamespaceRules.qualify(plan)));
      extensions.injectPlanNormalizationRule(
          session -> new Guarded(Hook.PLAN, plan -> NamespaceRules.uncache(plan)));
      extensions.injectPostHocResolutionRule(
          session -> new Guarded(Hook.PLAN, plan -> MultiInsert.ordered(plan)));
      extensions.injectPlanNormalizationRule(
          session -> new Guarded(Hook.PLAN, plan -> PlanRule.apply(session, plan)));
      extensions.injectPreCBORule(
          session -> new Guarded(Hook.PLAN, plan -> CachedDeletes.reveal(plan)));
      extensions.injectPreCBORule(
          session -> new Guarded(Hook.PUSHDOWN, plan -> PushdownRule.rewrite(plan)));
    }
  }

  /** Spark would blame a column, because it resolves none for a table that takes any schema. */
  private static LogicalPlan refuseRowChanges(LogicalPlan plan) {
    if (plan instanceof MergeIntoTable merge) {
      refuse("MERGE", merge.targetTable());
    } else if (plan instanceof UpdateTable update) {
      refuse("UPDATE", update.table());
    } else if (plan instanceof WithCTE with) {
      refuseRowChanges(with.plan());
    }
    return plan;
  }

  private static void refuse(String statement, LogicalPlan target) {
    for (LogicalPlan node : Trees.nodes(target)) {
      PlanRule.tableOf(node)
          .ifPresent(
              table -> {
                throw table.unsupported(
                    "Cannot run %s on %s. %s"
                        .formatted(statement, table.name(), advice(statement, table)));
              });
    }
  }

  private static String advice(String statement, WriteTarget table) {
    String inQuestDb =
        statement.equals("UPDATE")
            ? "Run it in QuestDB's web console or with questdb-sf sql, without the catalog's name,"
                + " or replace whole rows as follows. "
            : "";
    String byCondition =
        "To replace or remove rows by a condition, use INSERT INTO ... REPLACE WHERE or DELETE. ";
    if (table.keys().isEmpty()) {
      return inQuestDb
          + byCondition
          + "Give the table dedup_keys and use INSERT INTO: a row then replaces the row with the"
          + " same timestamp and keys. "
          + table.howToGiveKeys();
    }
    return inQuestDb
        + "Use INSERT INTO, or dbt's strategy append: a row replaces the one with its dedup_keys "
        + table.keys()
        + ". "
        + byCondition.strip();
  }

  /** Leaves a plan as it is if this Spark lacks what the change needs. */
  private static final class Guarded extends Rule<LogicalPlan> {
    private final Hook hook;
    private final UnaryOperator<LogicalPlan> change;

    Guarded(Hook hook, UnaryOperator<LogicalPlan> change) {
      this.hook = hook;
      this.change = change;
    }

    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      return hook.attempt(() -> change.apply(plan)).orElse(plan);
    }
  }
}
