package org.questdbsf.staged;

import java.util.UUID;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.commit.MergeCommit;
import org.questdbsf.staged.commit.Plan;
import org.questdbsf.staged.commit.StagingCommit;
import org.questdbsf.staged.request.KeptValues;
import org.questdbsf.staged.request.VersionColumn;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.EqualKeys;
import org.questdbsf.staged.rows.FreshIds;
import org.questdbsf.staged.rows.Staging;

/** A {@link StagedWrite} whose staging table takes the rows of its tasks. */
public final class OpenWrite {
  private final WriteScope scope;
  private final Staging staging;
  private final Plan.Aim aim;
  private final boolean timedByServer;
  private final boolean isLikeTarget; // all rows go, and both tables have the same definition

  private FreshIds freshIds; // null unless the tasks generate UUIDs for null keys

  OpenWrite(
      WriteScope scope,
      Staging staging,
      Plan.Aim aim,
      boolean timedByServer,
      boolean isLikeTarget) {
    this.scope = scope;
    this.staging = staging;
    this.aim = aim;
    this.timedByServer = timedByServer;
    this.isLikeTarget = isLikeTarget;
  }

  /**
   * Notes that tasks generate UUIDs for the nulls of this key column. Returns the upper 64 bits
   * that they must use, by which the commit recognizes those UUIDs.
   */
  public long expectFreshIds(String column) {
    freshIds = new FreshIds(column, UUID.randomUUID().getMostSignificantBits());
    return freshIds.highHalf();
  }

  /** Makes an append fail if it would erase one of these values. */
  public void keep(KeptValues values) {
    staging.keep(values);
  }

  /** Makes an append leave out its outdated rows. */
  public void compare(VersionColumn version) {
    staging.compare(version);
  }

  /** Makes the commit reject different rows with equal deduplication keys. */
  public void reject(EqualKeys rule) {
    staging.reject(rule);
  }

  /** Moves the rows of these tasks to the table. Call this once the rows are acknowledged. */
  public void commit(Committed sent) throws InterruptedException {
    commit(sent, /* maySwap= */ isLikeTarget);
  }

  /** Lets the {@code verify} command test an overwrite in place. */
  public void commitWithoutSwap(Committed sent) throws InterruptedException {
    commit(sent, /* maySwap= */ false);
  }

  private void commit(Committed sent, boolean maySwap) throws InterruptedException {
    scope.expectLateRows(sent.hadRetries());
    if (scope.merge() != null) {
      MergeCommit merge =
          new MergeCommit(scope.context(), staging, scope.merge(), scope.mergeReads());
      scope.finish(() -> merge.run(sent), TimeRanges::none);
      return;
    }
    StagingCommit commit =
        new StagingCommit(scope.request(), staging, timedByServer, freshIds, maySwap);
    scope.finish(() -> commit.run(scope.context(), aim, sent, scope::retarget), commit::wholeTimes);
    staging.warnings().forEach(scope.context().notes());
  }
}
