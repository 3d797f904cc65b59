package org.questdbsf.spark.extension;

import java.util.function.UnaryOperator;
import org.apache.spark.sql.SparkSessionExtensions;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.questdbsf.spark.catalog.catalyst.CurrentSchema;
import org.questdbsf.spark.catalog.catalyst.UnsupportedCreations;
import org.questdbsf.spark.internals.ExtendedSessions;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.merge.catalyst.RowChangeRule;
import org.questdbsf.spark.overwrite.catalyst.CachedDeletes;
import org.questdbsf.spark.overwrite.catalyst.CheckpointedReads;
import org.questdbsf.spark.overwrite.catalyst.KeptIdsRule;
import org.questdbsf.spark.overwrite.catalyst.Removals;
import org.questdbsf.spark.query.MultiInsert;
import org.questdbsf.spark.read.catalyst.NanosAsTimes;
import org.questdbsf.spark.read.catalyst.PushdownRule;

/** The rules that the extension adds to a session. */
final class SessionRules {

  private SessionRules() {}

  static void addTo(SparkSessionExtensions extensions) {
    if (ExtendedSessions.add(extensions)) {
      // Spark builds the rules later, outside any hook, so one is built here as a trial.
      Guarded pushdown =
          new Guarded(Hook.PUSHDOWN, plan -> Removals.passable(PushdownRule.rewrite(plan)));
      extensions.injectResolutionRule(
          session -> new Guarded(Hook.PLAN, plan -> RowChangeRule.apply(session, plan)));
      extensions.injectResolutionRule(
          session -> new Guarded(Hook.STATEMENT, plan -> UnsupportedCreations.checked(plan)));
      extensions.injectPostHocResolutionRule(
          session -> new Guarded(Hook.PLAN, plan -> MultiInsert.ordered(plan)));
      extensions.injectPostHocResolutionRule(
          session -> new Guarded(Hook.PLAN, plan -> NanosAsTimes.checked(plan)));
      extensions.injectPostHocResolutionRule(
          session -> new Guarded(Hook.PLAN, plan -> KeptIdsRule.apply(session, plan)));
      extensions.injectPlanNormalizationRule(
          session -> new Guarded(Hook.PLAN, plan -> CheckpointedReads.noted(session, plan)));
      extensions.injectPlanNormalizationRule(
          session -> new Guarded(Hook.PLAN, plan -> PlanRule.apply(session, plan)));
      extensions.injectPreCBORule(
          session -> new Guarded(Hook.PLAN, plan -> CachedDeletes.reveal(plan)));
      extensions.injectPreCBORule(session -> pushdown);
      keepCurrentSchema(extensions);
    }
  }

  /** Only the parser is built at the moment when Spark copies a session. It stays as it is. */
  private static void keepCurrentSchema(SparkSessionExtensions extensions) {
    extensions.injectParser((session, parser) -> {
      CurrentSchema.note(session);
      return parser;
    });
    extensions.injectPostHocResolutionRule(session ->
        new Guarded(
            Hook.EXTENSION,
            plan -> {
              CurrentSchema.restore(session);
              return plan;
            }));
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
