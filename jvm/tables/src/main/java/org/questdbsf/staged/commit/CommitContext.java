package org.questdbsf.staged.commit;

import java.util.List;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.claim.Heartbeat;
import org.questdbsf.staged.ending.InterruptHold;
import org.questdbsf.staged.recovery.Leftovers;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.request.LostUpdateCheck;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;

/**
 * What all ways of committing a staged write share. Such a write collects its rows in a temporary
 * staging table, and its commit moves them to the user's table, the target. All parts refer to the
 * same target.
 *
 * @param names the names of the write's temporary tables
 * @param lock keeps other staged writes from the time ranges that this one changes
 * @param otherWrites finds the claims of other writes, and finishes dead ones
 * @param heartbeat writes to the staging table, so a rename must stop it
 * @param lostUpdateCheck guards what the job has read from the target itself
 * @param otherWriters collects what the statement learns about writers that take no lock
 * @param views the target's materialized views
 * @param hold must begin just before the target is changed
 * @param notes takes warnings for the user
 * @param steps takes the name of each step as it begins
 */
public record CommitContext(
    StagingSql db,
    TargetTable target,
    StagingTables names,
    RangeLock lock,
    Leftovers otherWrites,
    Heartbeat heartbeat,
    LostUpdateCheck lostUpdateCheck,
    OtherWriters otherWriters,
    Views views,
    InterruptHold hold,
    Consumer<Warning> notes,
    Consumer<String> steps) {

  /** The context of a write that has no lock and no heartbeat yet. */
  public static CommitContext of(
      StagingSql db,
      TargetTable target,
      StagingTables names,
      Leftovers otherWrites,
      InterruptHold hold,
      Consumer<Warning> notes,
      Consumer<String> steps) {
    return new CommitContext(
        db,
        target,
        names,
        new RangeLock(db, target, names, otherWrites),
        otherWrites,
        new Heartbeat(),
        new LostUpdateCheck(db, target),
        new OtherWriters(),
        new Views(db, target.name(), notes),
        hold,
        notes,
        steps);
  }

  /** The context for another target of the same name. Stop this context's heartbeat first. */
  CommitContext forTarget(TargetTable other) {
    StagingTables renamed = new StagingTables(other.name(), names.staging());
    return of(db, other, renamed, otherWrites, hold, notes, steps);
  }

  /** Call this once the staging table exists. */
  public void startHeartbeat() {
    heartbeat.start(db, names.staging());
  }

  /** Whether the job has read the times of any of these rows. */
  boolean hasRead(RowSet rows) {
    return !lostUpdateCheck.within(rows.times()).isEmpty();
  }

  /** Lets the views follow a change. Never throws. */
  void refreshViews(List<String> rebuildable) {
    steps.accept("refreshing views");
    views.refreshAfterChange(rebuildable);
  }
}
