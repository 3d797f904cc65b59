package org.questdbsf.staged;

import static org.questdbsf.staged.Plan.addIf;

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
 * Commits an overwrite whose new rows are all in its temporary staging table: finds the times to
 * replace in the user's table, the target, locks them, chooses a {@link Plan}, and runs it. "Times"
 * are ranges of the designated timestamp. The plans are:
 *
 * <ul>
 *   <li>an upsert, if the new rows have all deduplication keys of the old ones;
 *   <li>a replacement in place, which drops any old rows' partitions and inserts the new rows;
 *   <li>a swap, which renames the staging table to replace the target.
 * </ul>
 *
 * <p>An instance serves one call of {@link #run}.
 */
final class OverwriteCommit {
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);

  private final CommitContext context;
  private final StagingSql db;
  private final TargetTable target;
  private final Views views; // the target's materialized views
  private final Plan.Aim aim;
  private final Staging staging;
  private final NewRows rows;
  private final Heartbeat heartbeat; // writes to the staging table, so a swap must stop it

  // Only lockAndPlan() sets these three.
  private Plan plan = Plan.NOTHING;
  private LockedTimes locked; // stays null if no time is replaced
  private RangeUpsert upsert; // stays null if no upsert can replace the old rows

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
    TimeRanges times = replaced instanceof Replaced.All ? TimeRanges.all() : TimeRanges.none();
    DynamicMode mode = null; // set for a dynamic overwrite, which replaces the days with new rows
    if (replaced instanceof Replaced.Times given) {
      times = given.ranges();
      staging.checks(rows).requireWithin(times);
    } else if (rows.count() > 0 && replaced instanceof Replaced.Touched touched) {
      mode = new DynamicMode(db, target.table(), touched);
      times = mode.times(rows.from(target.table(), staging.span()));
    }
    lockAndPlan(times, freshIds, isLikeTarget);
    switch (plan) {
      case UPSERT -> upsert.run();
      case FILL, REMOVE_AND_INSERT ->
          new RangeReplacement(context, locked)
              .replaceTimes(staging, mode == null ? null : mode.mode().days());
      case BACK_UP_AND_REPLACE -> {
        new TableOverwrite(context).backUp();
        new RangeReplacement(context, locked).replaceAllAfterBackup(staging);
      }
      case SWAP -> swap();
      default -> {} // NOTHING; the plans of a creation or an append do not get here
    }
    if (mode != null) {
      warnOfColumn(mode, times);
    }
    return times;
  }

  /** Takes the lock on the replaced times, so that the facts hold until the plan has run. */
  private void lockAndPlan(TimeRanges times, FreshIds freshIds, boolean isLikeTarget)
      throws SqlFailure, InterruptedException {
    Set<Plan.Fact> facts = EnumSet.noneOf(Plan.Fact.class);
    addIf(facts, Plan.Fact.HAS_NEW_ROWS, rows.count() > 0);
    if (!times.isEmpty()) {
      locked = LockedTimes.take(context, times, rows);
      addIf(facts, Plan.Fact.HAS_OLD_ROWS, locked.oldRowCount() > 0);
      boolean mayUpsert = aim != Plan.Aim.REDEFINE && rows.count() > 0;
      if (mayUpsert) {
        upsert = RangeUpsert.ifPossible(context, locked, staging, freshIds).orElse(null);
      }
      addIf(facts, Plan.Fact.KEYS_COVER, upsert != null);
      // Belongings, such as grants, would end with the old table.
      addIf(facts, Plan.Fact.SWAP_LOSES_NOTHING, isLikeTarget && target.belongings().isEmpty());
    }
    plan = Plan.of(aim, facts);
  }

  private void swap() throws SqlFailure, InterruptedException {
    List<String> lostWithOldTable = aim == Plan.Aim.REDEFINE ? target.belongings() : List.of();
    TableDescription finished = staging.finish(rows);
    List<String> rebuildable = views.before(locked.claim().change(), TimeRanges.all());
    // Store in the lock's record which views to refresh, in case this write dies during the swap.
    context.lock().announce(locked.claim().invalidating(rebuildable));
    heartbeat.stop();
    new TableOverwrite(context).commit(finished, () -> views.after(rebuildable));
    if (!lostWithOldTable.isEmpty()) {
      context
          .notes()
          .accept(
              "Table '%s' has a new definition, so a new table has taken its name. That ends %s; set these up again."
                  .formatted(target.name(), String.join(" and ", lostWithOldTable)));
    }
  }

  /** Warns if a dynamic overwrite took its days from a column that the user never chose. */
  private void warnOfColumn(DynamicMode mode, TimeRanges times) throws InterruptedException {
    try {
      long removed = locked == null ? 0 : locked.oldRowCount();
      mode.warning(times, removed).ifPresent(context.notes());
    } catch (SqlFailure | SfException e) { // the write has succeeded
      LOG.warn("Cannot tell who chose the time of table '{}': {}", target.name(), e.getMessage());
    }
  }
}
