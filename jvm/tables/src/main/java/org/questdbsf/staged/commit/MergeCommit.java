package org.questdbsf.staged.commit;

import java.util.Map;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.refresh.BaseChange;
import org.questdbsf.staged.request.MergeReads;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.KeyCover;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.ReplacedRows;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.rows.Staging;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.RowSet;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * Commits a MERGE or an UPDATE as one upsert of its staged rows. The server matches rows by their
 * deduplication keys, and the statement by its own condition. So the upsert runs only if the staged
 * keys are distinct, and the stored rows with those keys are exactly as many as the updates.
 *
 * <p>The claim is that of a replacement which never begins. It keeps other staged writes out
 * between the checks and the upsert, and leaves nothing to recover. An upsert that may have run is
 * never repeated. An instance serves one call of {@link #run}.
 */
public final class MergeCommit {
  private final CommitContext context;
  private final StagingSql db;
  private final TableDescription table;
  private final Staging staging;
  private final RowMerge merge;
  private final MergeReads reads;

  /** Touches no server yet. */
  public MergeCommit(CommitContext context, Staging staging, RowMerge merge, MergeReads reads) {
    this.context = context;
    this.db = context.db();
    this.table = context.target().table();
    this.staging = staging;
    this.merge = merge;
    this.reads = reads;
  }

  /** Checks the staged rows, and upserts them. */
  public Outcome run(Committed sent) throws SqlFailure, InterruptedException {
    context.steps().accept("checking the staged rows");
    NewRows rows = staging.awaitRows(sent);
    TimeRanges times = staging.span();
    KeyCover keys = new KeyCover(db, table, staging.asFilled(), rows);
    requireAllAndDistinct(sent, keys, times);

    context.steps().accept("waiting for the lock");
    context.lock().take(() -> Claim.toReplace(table, times, rows, /* alone= */ true));
    context.otherWrites().requireNoGapIn(times, /* whole= */ TimeRanges.none());
    staging.checks(rows).requireWithinTtl(/* replaced= */ TimeRanges.none());
    staging.checks(rows).requireNoReadOnlyPartition(/* removed= */ TimeRanges.none());
    context.views().check(BaseChange.ofUpsert(times));

    context.steps().accept("comparing the new rows with the table");
    LogWindow window = new LogWindow(db, table, reads.atStart());
    long oldRows = db.count(table, times);
    requireReplacesUpdatedRows(ReplacedRows.find(keys, times, merge.keptValues().keySet()), times);
    staging.checks(rows).requireAllStillStaged();

    context.steps().accept("upserting rows");
    context.hold().begin();
    return upsert(new RowCopy(db, rows, table, context.names().claimTable()), window, oldRows);
  }

  private void requireAllAndDistinct(Committed sent, KeyCover keys, TimeRanges times)
      throws SqlFailure, InterruptedException {
    NewRows rows = keys.rows();
    if (sent.rows() - sent.dropped() != merge.rows()) {
      throw Obstacle.of(
          "its tasks sent %s of %s rows".formatted(sent.rows() - sent.dropped(), merge.rows()));
    }
    if (!rows.expired().isEmpty()) {
      throw Obstacle.of(
              ErrorCode.VALUE_INVALID,
              "some rows are older than the table's TTL allows, %s".formatted(rows.expired()))
          .advising("Filter such rows from the source.");
    }
    long distinct = rows.keysMayRepeat() ? keys.countAllKeysExactly(times) : rows.count();
    if (distinct < merge.rows()) {
      throw rejection(
          "its %s rows have only %s different deduplication keys %s"
              .formatted(merge.rows(), distinct, table.dedupKeys()),
          "Deduplicate the source, so that it has one row for each key and for each matched row,"
              + " for example with dropDuplicates. If the table itself has duplicates, overwrite"
              + " their time range first.");
    }
  }

  private void requireReplacesUpdatedRows(ReplacedRows replaced, TimeRanges times)
      throws SqlFailure, InterruptedException {
    boolean isAsComputed = replaced.count() == merge.updates();
    // A change of inserted times alone undoes nothing, so a feed may go on there.
    reads.requireUnchanged(isAsComputed ? replaced.times() : times);
    if (replaced.count() < merge.updates()) {
      throw wouldAlter("one of the keys " + table.dedupKeys());
    }
    if (!isAsComputed) {
      throw rejection(
          "it would replace %s stored rows that it has not matched, because they have the deduplication keys %s of its own rows"
              .formatted(replaced.count() - merge.updates(), table.dedupKeys()),
          "Match on exactly those keys in ON, with <=> for a key that may be null, and put other"
              + " conditions after WHEN MATCHED AND. If another writer has just added the rows, run"
              + " the statement again.");
    }
    for (Map.Entry<String, Long> kept : merge.keptValues().entrySet()) {
      if (replaced.equalValues().getOrDefault(kept.getKey(), 0L) < kept.getValue()) {
        throw wouldAlter("column '%s'".formatted(kept.getKey()));
      }
    }
  }

  private Obstacle wouldAlter(String column) {
    return rejection(
        "it would alter %s, whose stored values Spark's type cannot hold exactly".formatted(column),
        RowMerge.READ_EXACTLY);
  }

  private Obstacle rejection(String why, String advice) {
    return Obstacle.of(
            ErrorCode.SPARK_UNSUPPORTED,
            "Cannot run %s on table '%s': %s".formatted(merge.statement(), table.name(), why))
        .advising(advice);
  }

  private Outcome upsert(RowCopy copy, LogWindow window, long oldRows) {
    TimeRanges times = staging.span();
    Change change = new Change.Merge(merge.statement(), RowSet.of(times), merge.rows());
    try {
      try {
        copy.send(TimeRanges.all());
      } catch (SfException unsent) {
        return Outcome.stopped(unsent);
      } catch (SqlFailure e) {
        return e.mayHaveRun() ? new Outcome(TargetState.UNKNOWN, change, e) : Outcome.stopped(e);
      }
      LogWindow.Interference others =
          window.afterUpsert(times, oldRows, merge.rows(), merge.updates());
      copy.requireNoneMissing(RowSet.of(times), db.count(table, times));
      // Old rows stand in the place of lost ones, so the table's count cannot show these losses.
      copy.rows().requireAllStillStaged(db, table);
      copy.requireLogged(window.lastTransactionAtCheck());
      return WriterWatch.outcome(context.otherWriters(), db, change, others, times);
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      return new Outcome(TargetState.UNKNOWN, change, e);
    }
  }
}
