package org.questdbsf.spark.merge.catalyst;

import java.util.List;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.optimizer.ComputeCurrentTime$;
import org.apache.spark.sql.catalyst.plans.Inner$;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.JoinHint;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Trees;
import scala.Option;

/**
 * Gives {@code current_timestamp()} and its relatives one value in a statement that runs as several
 * queries. Spark would read the clock for each.
 *
 * @param source see {@link MergeInput}; null if the statement has none
 */
record StatementClock(LogicalPlan statement, LogicalPlan source) {
  /** Both plans, with literals of the current time. */
  StatementClock stopped(SparkSession session) {
    if (source == null || fixed(source).fastEquals(source)) {
      return new StatementClock(fixed(statement), source);
    }
    // A cached DataFrame keeps the time at which it was cached. With a literal, Spark's cache would
    // no longer recognize it.
    LogicalPlan cached = Plans.rows(session, source).queryExecution().withCachedData();
    // The join never runs. It only lets one call of Spark's rule reach both plans.
    LogicalPlan both = new Join(statement, cached, Inner$.MODULE$, Option.empty(), JoinHint.NONE());
    List<LogicalPlan> parts = Trees.children(fixed(both));
    return new StatementClock(parts.get(0), parts.get(1));
  }

  private static LogicalPlan fixed(LogicalPlan plan) {
    return ComputeCurrentTime$.MODULE$.apply(plan);
  }
}
