package org.questdbsf.staged;

import static org.questdbsf.staged.Plan.addIf;

import java.time.ZoneId;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;
import org.slf4j.Logger;

/**
 * Commits an overwrite whose new rows are all in its temporary staging table: finds the time ranges
 * to replace in the user's table, the target, locks them, chooses a {@link Plan}, and runs it. The
 * first plan that applies is chosen:
 *
 * <ul>
 *   <li>{@code UPSERT}, if the definition stays and every old row has a new row with the same key
 *       values.
 *   <li>{@code SWAP}, if the definition changes, or if all rows are replaced and nothing, such as
 *       grants, would be lost with the old table. The staging table is renamed to replace it.
 *   <li>{@code BACK_UP_AND_REPLACE}, if all rows are replaced. They are copied to a backup table,
 *       and then replaced in place.
 *   <li>{@code REMOVE_AND_INSERT}, if the ranges have old rows. Their partitions are dropped.
 *   <li>{@code FILL}, if there are only new rows to insert.
 * </ul>
 *
 * <p>An instance serves one call of {@link #run}.
 */
final class OverwriteCommit {
  // The commit is a step of StagedWrite, and logs under that name.
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);

  private final CommitContext context;
  private final StagingSql db;
  private final TargetTable target;
  private final Views views; // the target's materialized views
  private final Plan.Aim aim; // REDEFINE if the overwrite also changes the table's definition
  private final Staging staging;
  private final NewRows rows;
  private final Heartbeat heartbeat; // writes to the staging table, so a swap must stop it

  private Plan plan = Plan.NOTHING;

  /**
   * A plan, with what it needs to run.
   *
   * @param locked null if no time range is replaced
   * @param upsert null if no upsert can replace the old rows
   */
  private record Decision(Plan plan, LockedTimes locked, RangeUpsert upsert) {}

  OverwriteCommit(
      CommitContext context, Plan.Aim aim, Staging staging, NewRows rows, Heartbeat heartbeat) {
    this.context = context;
    this.db = context.db();
    this.target = context.target();
    this.views = context.views();
    this.aim = aim;
    this.staging = staging;
    this.rows = rows;
    this.heartbeat = heartbeat;
  }

  /** Whether {@link #run} may have made a backup table of the old rows, even if it then failed. */
  boolean mayHaveBackup() {
    return plan == Plan.BACK_UP_AND_REPLACE;
  }

  /**
   * Replaces the rows, and returns the replaced times.
   *
   * @param freshIds recognizes the UUIDs that tasks generated for null keys; null if they made none
   * @param isLikeTarget whether the staging table has the target's definition
   */
  TimeRanges run(Replaced replaced, FreshIds freshIds, boolean isLikeTarget)
      throws SqlFailure, InterruptedException {
    if (rows.count() > 0 && replaced instanceof Replaced.Touched touched) {
      return replaceDaysWithNewRows(touched, freshIds, isLikeTarget);
    }
    TimeRanges times = checkedTimesToReplace(replaced);
    carryOut(lockAndPlan(times, freshIds, isLikeTarget), /* dayZone= */ null);
    return times;
  }

  private TimeRanges checkedTimesToReplace(Replaced replaced)
      throws SqlFailure, InterruptedException {
    if (replaced instanceof Replaced.All) {
      return TimeRanges.all();
    }
    if (replaced instanceof Replaced.Times given) {
      staging.checks(rows).requireWithin(given.ranges());
      return given.ranges();
    }
    return TimeRanges.none(); // as in a dynamic overwrite without new rows
  }

  /** Spark's dynamic partition overwrite. */
  private TimeRanges replaceDaysWithNewRows(
      Replaced.Touched touched, FreshIds freshIds, boolean isLikeTarget)
      throws SqlFailure, InterruptedException {
    DynamicMode dynamic = new DynamicMode(db, target.table(), touched);
    String newRowsSql = rows.stagingFromClause(target.table(), staging.span());
    TimeRanges times = dynamic.times(newRowsSql);
    Decision decision = lockAndPlan(times, freshIds, isLikeTarget);
    carryOut(decision, touched.zone());
    long removedRows = decision.locked() == null ? 0 : decision.locked().oldRowCount();
    warnOfUnchosenTimestamp(dynamic, times, removedRows);
    return times;
  }

  /** Runs the plan. Only a dynamic overwrite has a {@code dayZone}, which its errors name. */
  private void carryOut(Decision decision, ZoneId dayZone) throws SqlFailure, InterruptedException {
    plan = decision.plan();
    LockedTimes locked = decision.locked();
    switch (plan) {
      case UPSERT -> decision.upsert().run();
      case FILL, REMOVE_AND_INSERT ->
          new RangeReplacement(context, locked).replaceTimes(staging, dayZone);
      case BACK_UP_AND_REPLACE -> {
        new TableOverwrite(context).backUp();
        new RangeReplacement(context, locked).replaceAllAfterBackup(staging);
      }
      case SWAP -> swap(locked.claim());
      default -> {} // NOTHING; the plans of a creation or an append do not get here
    }
  }

  /** Locks the ranges first, so that no other staged write changes what the plan is chosen from. */
  private Decision lockAndPlan(TimeRanges times, FreshIds freshIds, boolean isLikeTarget)
      throws SqlFailure, InterruptedException {
    Set<Plan.Fact> facts = EnumSet.noneOf(Plan.Fact.class);
    addIf(facts, Plan.Fact.HAS_NEW_ROWS, rows.count() > 0);
    if (times.isEmpty()) {
      return new Decision(Plan.of(aim, facts), /* locked= */ null, /* upsert= */ null);
    }
    LockedTimes locked = LockedTimes.take(context, times, rows);
    addIf(facts, Plan.Fact.HAS_OLD_ROWS, locked.oldRowCount() > 0);
    boolean mayUpsert = aim != Plan.Aim.REDEFINE && rows.count() > 0;
    RangeUpsert upsert =
        mayUpsert ? RangeUpsert.ifPossible(context, locked, staging, freshIds).orElse(null) : null;
    addIf(facts, Plan.Fact.CAN_UPSERT, upsert != null);
    addIf(facts, Plan.Fact.SWAP_LOSES_NOTHING, isLikeTarget && target.lostOnSwap().isEmpty());
    return new Decision(Plan.of(aim, facts), locked, upsert);
  }

  private void swap(Claim claim) throws SqlFailure, InterruptedException {
    List<String> lostWithOldTable = aim == Plan.Aim.REDEFINE ? target.lostOnSwap() : List.of();
    TableDescription newTable = staging.finish(rows);
    List<String> rebuildable = views.findRebuildable(claim.change(), TimeRanges.all());
    // The claim is the lock's record. If this write dies, the next write finds the views there.
    context.lock().saveClaim(claim.withViewsToRebuild(rebuildable));
    heartbeat.stop();
    new TableOverwrite(context).commit(newTable, () -> views.refreshAfterChange(rebuildable));
    if (!lostWithOldTable.isEmpty()) {
      context
          .notes()
          .accept(
              "Table '%s' has a new definition, so a new table has taken its name. That ends %s; set these up again."
                  .formatted(target.name(), String.join(" and ", lostWithOldTable)));
    }
  }

  /** Warns if a dynamic overwrite took its days from a column that the user never chose. */
  private void warnOfUnchosenTimestamp(DynamicMode dynamic, TimeRanges times, long removedRows)
      throws InterruptedException {
    try {
      dynamic.warning(times, removedRows).ifPresent(context.notes());
    } catch (SqlFailure | SfException e) { // the write has succeeded
      LOG.warn("Cannot tell who chose the time of table '{}': {}", target.name(), e.getMessage());
    }
  }
}
