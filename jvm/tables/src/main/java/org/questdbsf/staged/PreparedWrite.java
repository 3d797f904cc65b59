package org.questdbsf.staged;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.commit.CommitContext;
import org.questdbsf.staged.commit.RangeDelete;
import org.questdbsf.staged.commit.VersionUpsert;
import org.questdbsf.staged.request.ReadMark;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.request.VersionColumn;

/** A {@link StagedWrite} that knows its host and its target, and has no staging table yet. */
public final class PreparedWrite {
  private final WriteScope scope;

  PreparedWrite(WriteScope scope) {
    this.scope = scope;
  }

  WriteScope scope() {
    return scope;
  }

  /** The target's name. */
  public String table() {
    return scope.request().table();
  }

  /**
   * Makes the commit fail if rows that the write reads and replaces change from now on. The write
   * must be closed from here on, even if its tasks never start.
   *
   * @param times the times that the write may read
   * @param earlierReadTxnByTable for each table's identity, its number of transactions at the
   *     earliest read that has run already
   */
  public void guardReadRows(TimeRanges times, Map<String, Long> earlierReadTxnByTable)
      throws InterruptedException {
    guardReadRows(times, earlierReadTxnByTable, ReadMark.PREFIX);
  }

  /**
   * For the {@code verify} command, whose tables all have one prefix. No rewrite sees this mark.
   */
  public void guardWithMarkNamedAfterTable(TimeRanges times) throws InterruptedException {
    guardReadRows(times, Map.of(), table() + "_" + ReadMark.PREFIX);
  }

  private void guardReadRows(TimeRanges times, Map<String, Long> earlierReads, String markPrefix)
      throws InterruptedException {
    CommitContext context = scope.context();
    Replaced replaced = scope.request().replaced();
    try {
      context.otherWrites().kept().requireNoHalfFinishedWrite(context.target(), times);
      TimeRanges guarded = replaced instanceof Replaced.All ? TimeRanges.all() : times;
      context
          .lostUpdateCheck()
          .remember(replaced, guarded, earlierReads, markPrefix, context.names());
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      scope.close();
      scope.stop(e);
    }
  }

  /** Whether a new row is known to replace the stored row with its keys. */
  public boolean upserts() {
    return scope.context().target().supportsUpsert();
  }

  /** Makes this atomic append a MERGE or an UPDATE. Call this before the statement reads. */
  public void beginMerge() throws InterruptedException {
    try {
      scope.beginMerge();
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      scope.stop(e);
    }
  }

  /**
   * As {@link #guardReadRows}, for one read of a MERGE or an UPDATE.
   *
   * @param read has a condition, for the rows that are about to be read
   * @param isOfMatches whether the query reads these rows only to match them
   */
  public void guardMergedRows(
      Replaced read, Map<String, Long> earlierReadTxnByTable, boolean isOfMatches)
      throws InterruptedException {
    CommitContext context = scope.context();
    RowSet rows = read.condition().orElseThrow();
    try {
      context.otherWrites().kept().requireNoHalfFinishedWrite(context.target(), rows.times());
      scope.mergeReads().add(rows, earlierReadTxnByTable, isOfMatches);
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      scope.stop(e);
    }
  }

  /** Takes what the MERGE or the UPDATE is about to stage. Call this before {@link #plan}. */
  public void expect(RowMerge merge) {
    scope.expect(merge);
  }

  /**
   * Creates the staging table of a write that brings its own definition of the table.
   *
   * @param statement the CREATE TABLE for the staging table; null to copy the target's definition,
   *     if only the columns' Spark types change
   */
  public DefinedWrite defineTable(String statement) throws InterruptedException {
    return new DefinedWrite(scope, scope.createStaging(statement));
  }

  /**
   * Plans the tasks of a write that keeps the target's definition.
   *
   * @param columns the columns of the rows, without the designated timestamp
   * @param timedByServer whether the rows lack that timestamp
   */
  public PlannedWrite plan(Collection<String> columns, boolean timedByServer) {
    return new PlannedWrite(scope, /* defined= */ null, columns, timedByServer);
  }

  /** Appends the rows of a filled table, and closes the write; see {@link VersionUpsert#adopt}. */
  public void upsertNewest(
      String filled, Set<Long> attempts, long fewestRows, VersionColumn version)
      throws InterruptedException {
    VersionUpsert upsert = new VersionUpsert(scope.context(), version);
    scope.expectTables(true);
    try {
      scope.finish(() -> upsert.adopt(filled, attempts, fewestRows), TimeRanges::none);
    } finally {
      scope.close();
    }
  }

  /** Deletes the rows that the condition names, and closes the write. */
  public void delete() throws InterruptedException {
    RowSet rows = scope.request().replaced().condition().orElseThrow();
    RangeDelete delete = new RangeDelete(scope.context());
    try {
      scope.finish(() -> delete.run(rows), rows::wholeTimes);
    } finally {
      scope.expectTables(delete.mayHaveTables());
      scope.close();
    }
  }
}
