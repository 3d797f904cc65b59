package org.questdbsf.staged.ending;

import java.time.Instant;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;

/**
 * How a step of a staged write has ended. A step that may have changed the target returns this
 * instead of throwing, and {@link Ending} derives all consequences from it.
 *
 * @param change what the step tried to do
 * @param failure why the write fails; null if it does not
 */
public record Outcome(TargetState state, Change change, Exception failure) {
  /** There was nothing to do. */
  public static final Outcome NOTHING = new Outcome(TargetState.UNCHANGED, new Change.None(), null);

  public static Outcome done(Change change) {
    return new Outcome(TargetState.REPLACED, change, null);
  }

  /** The write has failed before it tried to change the target. */
  public static Outcome stopped(Exception failure) {
    return new Outcome(TargetState.UNCHANGED, new Change.None(), failure);
  }

  /** An error has left a step that should have returned its outcome. */
  public static Outcome abandoned(Exception failure) {
    return new Outcome(TargetState.UNKNOWN, new Change.None(), failure);
  }

  public boolean hasFailed() {
    return failure != null;
  }

  /** The ways to change the target, with the facts that an error about each needs. */
  public sealed interface Change {
    /** No change was tried. */
    record None() implements Change {}

    /**
     * Partitions are dropped, and then the staged rows are inserted.
     *
     * @param rows the rows that the target lacks in between
     * @param staged what the staging table holds
     * @param hasBackup whether the old rows were copied to a backup table
     * @param wasRead whether the job has read rows that it replaces
     */
    record InPlace(RowSet rows, Staged staged, boolean hasBackup, boolean wasRead)
        implements Change {}

    /** A DELETE between two batches of partitions, when the target lacks no row that must stay. */
    record Batches(RowSet rows) implements Change {}

    /**
     * An overwrite between two batches of partitions.
     *
     * @param from the target has the new rows from this time on, and the old ones before it
     * @param wasRead whether the job has read rows that it replaces
     */
    record PartlyReplaced(Instant from, boolean wasRead) implements Change {}

    /** One transaction replaces the rows by their keys. */
    record Upsert(RowSet rows) implements Change {}

    /** Rows are upserted unless their stored rows have higher versions, which is idempotent. */
    record Versions() implements Change {}

    /** One transaction stores so many rows of a MERGE or an UPDATE. */
    record Merge(String statement, long rows) implements Change {}

    /**
     * Rows are added.
     *
     * @param failedPart the times whose insert has failed, if there are several inserts; else null
     * @param wasAnswered whether the server has answered every insert
     */
    record Append(long rows, TimeRanges failedPart, boolean wasAnswered) implements Change {}

    /** The table with the new rows takes the name of the target; see {@code TableSwap}. */
    record Swap(String newTable, boolean hasLateTables) implements Change {}

    /** The table with the new rows takes a free name. */
    record Creation(String newTable) implements Change {}
  }

  /** What the staging table holds for the partitions that are dropped. */
  public enum Staged {
    NOTHING,
    NEW_ROWS,
    /** Rows of the target that must stay, beside any new rows. */
    SURVIVORS
  }
}
