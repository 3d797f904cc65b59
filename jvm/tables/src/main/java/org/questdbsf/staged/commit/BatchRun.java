package org.questdbsf.staged.commit;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.rows.NewRows;

/**
 * Runs a change in place as a series of batches, each of which drops some partitions and fills them
 * again. Between two batches the table lacks no row, so the change may stop there.
 *
 * <p>Each batch has a <i>window</i>, a range of whole partitions. The newest comes first, because a
 * live feed is most likely there, and should stop the statement before any change.
 *
 * @param changed the times for which the views are refreshed
 * @param views those that may get a full refresh
 */
record BatchRun(CommitContext context, LockedTimes locked, TimeRanges changed, List<String> views) {
  /** Changes one window. May throw only while the window is unchanged. */
  interface Batch {
    Outcome run(int index) throws SqlFailure, InterruptedException;
  }

  /** Cuts all times into windows, in each of which these sets have few ranges. Usually one. */
  static List<TimeRanges> windows(Partitions partitions, TimeRanges one, TimeRanges other) {
    List<Instant> edges =
        Stream.concat(one.edges().stream(), other.edges().stream()).distinct().sorted().toList();
    List<Instant> cuts = new ArrayList<>();
    for (int i = 2 * TimeRanges.MAX_RANGES; i < edges.size() - 1; i += 2 * TimeRanges.MAX_RANGES) {
      cuts.add(partitions.partitionAt(edges.get(i)).start());
    }
    List<TimeRanges> windows = new ArrayList<>(TimeRanges.all().cutAt(cuts));
    Collections.reverse(windows);
    return windows;
  }

  /** The claim of a batch that drops these partitions, and then inserts these rows. */
  Claim claim(TimeRanges dropped, long oldRows, NewRows rows) {
    TimeRanges toRestore = rows.count() == 0 ? TimeRanges.none() : dropped;
    return locked.claim().asRewrite(changed.shortened(), oldRows, rows, views, toRestore);
  }

  /** Runs the batches, and lets the views follow unless the table is left without some rows. */
  Outcome run(List<TimeRanges> windows, Batch batch) throws SqlFailure, InterruptedException {
    if (windows.size() > 1) {
      context.lostUpdateCheck().requireUnchangedBeforeBatches(locked.rows());
    }
    Outcome outcome = batch.run(0);
    if (outcome.state() != TargetState.REPLACED) {
      return outcome;
    }
    for (int i = 1; i < windows.size(); i++) {
      TimeRanges left = TimeRanges.of(null, windows.get(i).end());
      if (outcome.hasFailed()) {
        return finishEarly(left, outcome.failure());
      }
      try {
        context.hold().begin();
        releaseStagedRows(hasNewRows() ? windows.get(i - 1) : TimeRanges.all());
        outcome = batch.run(i);
      } catch (SqlFailure | InterruptedException | RuntimeException e) {
        return finishEarly(left, e);
      }
      if (outcome.state() == TargetState.UNCHANGED) {
        return finishEarly(left, outcome.failure());
      } else if (outcome.state() != TargetState.REPLACED) {
        return outcome;
      }
    }
    return finish(outcome);
  }

  private boolean hasNewRows() {
    return locked.claim().rows().count() > 0;
  }

  /**
   * Tells readers and the next write that the target lacks no row, but its views are behind.
   *
   * @param window the last one that an unfinished overwrite has replaced; otherwise all times
   */
  private void releaseStagedRows(TimeRanges window) throws SqlFailure, InterruptedException {
    NewRows none = NewRows.none(context.names().staging()).within(window, /* rows= */ 0);
    context.lock().saveClaim(claim(TimeRanges.none(), /* oldRows= */ 0, none));
  }

  private Outcome finishEarly(TimeRanges left, Exception failure) {
    RowSet rows = locked.rows();
    Change change =
        hasNewRows()
            ? new Change.PartlyReplaced(left.end(), context.hasRead(rows))
            : new Change.Batches(rows);
    return finish(new Outcome(TargetState.INCOMPLETE, change, failure));
  }

  private Outcome finish(Outcome outcome) {
    try {
      releaseStagedRows(TimeRanges.all());
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e); // the cleanup drops the claim
    }
    context.refreshViews(views);
    return outcome;
  }
}
