package org.questdbsf.staged.commit;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.refresh.BaseChange;
import org.questdbsf.staged.request.BeforeImage;
import org.questdbsf.staged.request.MergeReads;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.KeyCover;
import org.questdbsf.staged.rows.MatchedRows;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Numbering;
import org.questdbsf.staged.rows.ReplacedRows;
import org.questdbsf.staged.rows.Staging;

/**
 * Commits a MERGE or an UPDATE as one upsert of its staged rows. The server matches rows by their
 * deduplication keys, and the statement by its own condition. So the upsert runs only if the staged
 * keys are distinct, and the stored rows with those keys are exactly as many as it has matched.
 *
 * <p>The claim is that of a replacement which never begins. It keeps other staged writes out
 * between the checks and the upsert, and leaves nothing to recover. An upsert that may have run is
 * never repeated.
 *
 * <p>A statement that deletes a key without inserting it again passes the same checks, and ends in
 * a {@link MergeRewrite}. An instance serves one call of {@link #run}.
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
    requireAllAndDistinct(sent, keysOf(rows), times);
    return merge.deletes().rows() == 0 ? upsert(rows, times) : rewrite(rows, sent.tasks(), times);
  }

  private KeyCover keysOf(NewRows rows) {
    return new KeyCover(db, table, staging.asFilled(), rows);
  }

  private Outcome upsert(NewRows rows, TimeRanges times) throws SqlFailure, InterruptedException {
    context.steps().accept("waiting for the lock");
    context.lock().take(() -> Claim.toReplace(table, times, rows, /* alone= */ true));
    context.otherWrites().requireNoGapIn(times, /* whole= */ TimeRanges.none());
    staging.checks(rows).requireWithinTtl(/* replaced= */ TimeRanges.none());
    staging.checks(rows).requireNoReadOnlyPartition(/* removed= */ TimeRanges.none());
    context.views().check(BaseChange.ofUpsert(times));

    context.steps().accept("comparing the new rows with the table");
    MatchedRows matched = MatchedRows.of(keysOf(rows), times);
    MergeUpsert.Check check =
        () -> {
          requireKeptValues(findOldRows(matched, merge.keptValues().keySet()));
          staging.checks(rows).requireAllStillStaged();
        };
    return new MergeUpsert(context, merge, matched).run(reads.atStart(), check);
  }

  private Outcome rewrite(NewRows staged, List<Long> tasks, TimeRanges times)
      throws SqlFailure, InterruptedException {
    if (!staging.isNumbered()) {
      throw rejection(
          "deleting needs one more column, named %s, which this table cannot have"
              .formatted(Numbering.COLUMN),
          "Copy the rows to keep into another table instead.");
    }
    NewRows all = staged.ofTasks(tasks, merge.rows());
    NewRows newRows =
        staged.ofTasks(tasks.subList(0, tasks.size() - merge.deletes().tasks()), merge.newRows());
    long found = newRows.countIn(db, table, times);
    if (found != merge.newRows()) {
      throw Obstacle.of(
          ErrorCode.INTERNAL_FAULT,
          "its first tasks sent %s rows, and not the %s new ones"
              .formatted(found, merge.newRows()));
    }
    MatchedRows matched = MatchedRows.of(keysOf(all), times);
    MergeUpsert.Check check =
        () -> {
          findOldRows(matched, Set.of());
          if (!merge.keptValues().isEmpty()) {
            MatchedRows updated = MatchedRows.of(keysOf(newRows), times);
            requireKeptValues(ReplacedRows.find(updated, merge.keptValues().keySet()));
          }
        };
    context.steps().accept("waiting for the lock");
    return new MergeRewrite(context, staging, merge, matched, newRows).run(check);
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
              .formatted(merge.rows(), distinct, HiddenTime.visibleKeys(table)),
          "Deduplicate the source, so that it has one row for each key and for each matched row,"
              + " for example with dropDuplicates. If the table itself has duplicates, overwrite"
              + " their time range first."
              + (merge.inserts() > 0 && merge.updates() > 0
                  ? " If an insert has the keys of a row that is updated, as when it"
                      + " opens a version at the time of the one that it closes, give it a later"
                      + " timestamp."
                  : ""));
    }
  }

  /** Throws unless the staged keys select exactly the rows that Spark has matched, unchanged. */
  private ReplacedRows findOldRows(MatchedRows matched, Set<String> compared)
      throws SqlFailure, InterruptedException {
    ReplacedRows replaced = ReplacedRows.find(matched, compared);
    Optional<BeforeImage> image = reads.imageToCompare();
    if (image.isPresent() && matched.differFrom(image.get(), merge.oldRows(), replaced.count())) {
      throw merge.conflict();
    }
    boolean isAsComputed = replaced.count() == merge.oldRows();
    // A change of inserted times alone undoes nothing, so a feed may go on there.
    reads.requireUnchanged(isAsComputed ? replaced.times() : matched.span());
    if (replaced.count() < merge.oldRows()) {
      throw wouldAlter("one of the keys " + HiddenTime.visibleKeys(table));
    }
    if (!isAsComputed) {
      throw rejection(
          "it would replace %s stored rows that it has not matched, because they have the deduplication keys %s of its own rows"
              .formatted(replaced.count() - merge.oldRows(), HiddenTime.visibleKeys(table)),
          "Match on exactly those keys in ON, with <=> for a key that may be null, and put other"
              + " conditions after WHEN MATCHED AND. If another writer has just added the rows, run"
              + " the statement again.");
    }
    return replaced;
  }

  private void requireKeptValues(ReplacedRows replaced) {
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
}
