package org.questdbsf.staged.commit;

import static org.questdbsf.staged.commit.Plan.addIf;

import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.refresh.BaseChange;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.request.DayRules;
import org.questdbsf.staged.request.DynamicMode;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.request.WrittenPartitions;
import org.questdbsf.staged.rows.FreshIds;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Staging;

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
 *   <li>{@code REWRITE}, if the old rows share partitions with rows that must stay.
 *   <li>{@code REMOVE_AND_INSERT}, if the ranges have old rows. Their partitions are dropped.
 *   <li>{@code FILL}, if there are only new rows to insert.
 * </ul>
 *
 * <p>An instance serves one call of {@link #run}.
 */
final class OverwriteCommit {
  private final CommitContext context;
  private final StagingSql db;
  private final TargetTable target;
  private final Views views; // the target's materialized views
  private final Plan.Aim aim; // REDEFINE if the overwrite also changes the table's definition
  private final Staging staging;
  private final NewRows rows;

  private TimeRanges wholeTimes = TimeRanges.none();

  /**
   * A plan, with what it needs to run.
   *
   * @param locked null if no time range is replaced
   * @param upsert null if no upsert can replace the old rows
   * @param rewrite null unless partitions have to be rewritten
   */
  private record Decision(Plan plan, LockedTimes locked, RangeUpsert upsert, Rewrite rewrite) {}

  OverwriteCommit(CommitContext context, Plan.Aim aim, Staging staging, NewRows rows) {
    this.context = context;
    this.db = context.db();
    this.target = context.target();
    this.views = context.views();
    this.aim = aim;
    this.staging = staging;
    this.rows = rows;
  }

  /** The times of which a successful {@link #run} has replaced every row. */
  TimeRanges wholeTimes() {
    return wholeTimes;
  }

  /**
   * Replaces the rows.
   *
   * @param freshIds recognizes the UUIDs that tasks generated for null keys; null if they made none
   * @param isLikeTarget whether the staging table has the target's definition
   * @param timedByServer whether the rows get their timestamps from the server
   */
  Outcome run(Replaced replaced, FreshIds freshIds, boolean isLikeTarget, boolean timedByServer)
      throws SqlFailure, InterruptedException {
    if (rows.count() > 0 && replaced instanceof Replaced.Touched touched) {
      return touched.isByTimeAlone()
          ? replaceDaysWithNewRows(touched, freshIds, isLikeTarget)
          : replacePartitions(touched, freshIds, timedByServer);
    }
    Decision decision = lockAndPlan(checkedRowsToReplace(replaced), freshIds, isLikeTarget);
    if (replaced instanceof Replaced.All all && all.meantDays().isPresent()) {
      DynamicMode days = new DynamicMode(db, target.table(), all.meantDays().get());
      new DayRules(days, outline(days)).checkStatic();
    }
    return carryOut(decision);
  }

  private RowSet checkedRowsToReplace(Replaced replaced) throws SqlFailure, InterruptedException {
    RowSet named = replaced.condition().orElse(null);
    if (named == null) { // a dynamic overwrite without new rows replaces nothing
      return RowSet.of(replaced instanceof Replaced.All ? TimeRanges.all() : TimeRanges.none());
    }
    staging.checks(rows).requireWithin(named);
    return named;
  }

  /** Spark's dynamic partition overwrite. */
  private Outcome replaceDaysWithNewRows(
      Replaced.Touched touched, FreshIds freshIds, boolean isLikeTarget)
      throws SqlFailure, InterruptedException {
    DynamicMode days = new DynamicMode(db, target.table(), touched.zone());
    List<Instant> outline = outline(days);
    TimeRanges times = days.times(outline);
    Decision decision = lockAndPlan(RowSet.of(times), freshIds, isLikeTarget);
    long removedRows = decision.locked() == null ? 0 : decision.locked().oldRowCount();
    new DayRules(days, outline).checkDynamic(touched, times, removedRows);
    return carryOut(decision);
  }

  /** The same, in a table that has other partition columns. */
  private Outcome replacePartitions(
      Replaced.Touched touched, FreshIds freshIds, boolean timedByServer)
      throws SqlFailure, InterruptedException {
    DynamicMode days = new DynamicMode(db, target.table(), touched.zone());
    String from = rows.stagingFromClause(target.table(), staging.span());
    WrittenPartitions written = new WrittenPartitions(days, touched, from, timedByServer);
    RowSet removed = written.rows().orElse(null);
    if (removed == null) { // a first load needs no condition
      Decision fill =
          lockAndPlan(RowSet.of(written.times(outline(days))), freshIds, /* isLikeTarget= */ false);
      if (fill.plan() != Plan.FILL) {
        throw written.tooMany();
      }
      return carryOut(fill);
    }
    staging.checks(rows).requireWithin(removed); // proves that the server compares the values
    LockedTimes locked = LockedTimes.take(context, removed, rows);
    RowSet changed = removed.within(written.changedTimes(removed, staging.span()));
    Decision decision =
        plan(
            new LockedTimes(locked.claim(), changed, locked.oldRowCount()),
            freshIds,
            /* isLikeTarget= */ false);
    written.check(locked.oldRowCount());
    return carryOut(decision);
  }

  private List<Instant> outline(DynamicMode days) throws SqlFailure, InterruptedException {
    return rows.count() == 0
        ? List.of()
        : days.outline(rows.stagingFromClause(target.table(), staging.span()));
  }

  private Outcome carryOut(Decision decision) throws SqlFailure, InterruptedException {
    LockedTimes locked = decision.locked();
    return switch (decision.plan()) {
      case UPSERT -> decision.upsert().run();
      case FILL, REMOVE_AND_INSERT ->
          new RangeReplacement(context, locked).replace(staging, /* hasBackup= */ false);
      case REWRITE -> {
        Rewrite.requirePossible(target, locked.rows(), staging.isNumbered());
        yield new PartitionRewrite(context, locked, decision.rewrite(), staging).replace();
      }
      case BACK_UP_AND_REPLACE -> {
        context.steps().accept("backing up the old rows");
        new TableOverwrite(context).backUp();
        yield new RangeReplacement(context, locked).replace(staging, /* hasBackup= */ true);
      }
      case SWAP -> swap(locked.claim());
      default -> Outcome.NOTHING; // the plans of a creation or an append do not get here
    };
  }

  /** Locks the ranges first, so that no other staged write changes what the plan is chosen from. */
  private Decision lockAndPlan(RowSet removed, FreshIds freshIds, boolean isLikeTarget)
      throws SqlFailure, InterruptedException {
    if (removed.times().isEmpty()) {
      return new Decision(
          Plan.of(aim, newRowFacts()), /* locked= */ null, /* upsert= */ null, /* rewrite= */ null);
    }
    return plan(LockedTimes.take(context, removed, rows), freshIds, isLikeTarget);
  }

  private Set<Plan.Fact> newRowFacts() {
    Set<Plan.Fact> facts = EnumSet.noneOf(Plan.Fact.class);
    addIf(facts, Plan.Fact.HAS_NEW_ROWS, rows.count() > 0);
    return facts;
  }

  private Decision plan(LockedTimes locked, FreshIds freshIds, boolean isLikeTarget)
      throws SqlFailure, InterruptedException {
    RowSet removed = locked.rows();
    wholeTimes = removed.wholeTimes();
    staging.requireInputToRemove(locked.oldRowCount());
    Set<Plan.Fact> facts = newRowFacts();
    context.steps().accept("comparing the new rows with the table");
    staging.checks(rows).requireOtherRowsKeepKeys(removed);
    boolean hasOldRows = locked.oldRowCount() > 0;
    addIf(facts, Plan.Fact.HAS_OLD_ROWS, hasOldRows);
    boolean mayUpsert = aim != Plan.Aim.REDEFINE && rows.count() > 0;
    RangeUpsert upsert =
        mayUpsert ? RangeUpsert.ifPossible(context, locked, staging, freshIds).orElse(null) : null;
    addIf(facts, Plan.Fact.CAN_UPSERT, upsert != null);
    Rewrite rewrite =
        hasOldRows && upsert == null ? Rewrite.ifNeeded(target, removed).orElse(null) : null;
    addIf(facts, Plan.Fact.SHARES_PARTITIONS, rewrite != null);
    addIf(facts, Plan.Fact.SWAP_LOSES_NOTHING, isLikeTarget && target.lostOnSwap().isEmpty());
    return new Decision(Plan.of(aim, facts), locked, upsert, rewrite);
  }

  private Outcome swap(Claim claim) throws SqlFailure, InterruptedException {
    context.steps().accept("swapping the tables");
    List<String> lostWithOldTable = aim == Plan.Aim.REDEFINE ? target.lostOnSwap() : List.of();
    TableDescription newTable = staging.finish(rows);
    List<String> rebuildable =
        views.check(
            BaseChange.of(claim.change(), RowSet.of(TimeRanges.all()))
                .redefining(StagingSql.statement("SELECT * FROM %s", newTable.name())));
    // The claim is the lock's record. If this write dies, the next write finds the views there.
    context.lock().saveClaim(claim.withViewsToRebuild(rebuildable));
    context.heartbeat().stop();
    Outcome outcome =
        new TableOverwrite(context)
            .commit(staging, newTable, () -> context.refreshViews(rebuildable));
    if (!outcome.hasFailed() && !lostWithOldTable.isEmpty()) {
      context
          .notes()
          .accept(
              new Warning(
                  WarningCode.TABLE_SETTINGS_LOST,
                  "Table '%s' has a new definition, so a new table has taken its name. That ends %s; set these up again."
                      .formatted(target.name(), String.join(" and ", lostWithOldTable))));
    }
    return outcome;
  }
}
