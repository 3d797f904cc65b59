package org.questdbsf.spark.monitor.state;

import javax.annotation.Nullable;
import org.questdbsf.spark.report.OutageCause;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;

/**
 * Why a write has failed, and what that has done to its table.
 *
 * @param table null unless the write is staged; any other write may have stored some of its rows
 * @param advice the error's own; null if that of its code applies
 * @param isOfDelete whether the write is a DELETE
 * @param isOutage whether an outage has ended the write
 */
public record WriteFailure(
    String cause,
    @Nullable TargetState table,
    @Nullable String advice,
    boolean isOfDelete,
    boolean isOutage) {
  /** The failure of a write of rows. */
  public WriteFailure(String cause, @Nullable TargetState table, @Nullable String advice) {
    this(cause, table, advice, /* isOfDelete= */ false, OutageCause.isOutage(cause));
  }

  /** The failure of a DELETE. */
  public static WriteFailure ofDelete(StagedFailure error) {
    return new WriteFailure(
        error.getMessage(),
        error.state(),
        error.advice(),
        /* isOfDelete= */ true,
        OutageCause.isOutage(error));
  }

  /** The failure of a write that is not staged, or of a whole stream. */
  public static WriteFailure of(String cause) {
    return new WriteFailure(cause, /* table= */ null, /* advice= */ null);
  }

  /**
   * The failure of a staged write.
   *
   * @param error null if a task has failed
   * @param table applies unless the error tells
   */
  public static WriteFailure ofStaged(String cause, @Nullable Throwable error, TargetState table) {
    boolean isOutage = error == null ? OutageCause.isOutage(cause) : OutageCause.isOutage(error);
    return error instanceof StagedFailure own
        ? new WriteFailure(cause, own.state(), own.advice(), /* isOfDelete= */ false, isOutage)
        : new WriteFailure(cause, table, /* advice= */ null, /* isOfDelete= */ false, isOutage);
  }

  /**
   * Whether a later successful DELETE ends this failure. It first restores the rows that a
   * half-finished change has left out, but it adds no rows of a write that has failed otherwise.
   */
  boolean endsWithDelete() {
    return isOfDelete || table == TargetState.INCOMPLETE;
  }

  /** Whether the table may lack rows, or nobody knows which rows it has. */
  boolean leavesDoubt() {
    return table == TargetState.INCOMPLETE || table == TargetState.UNKNOWN;
  }
}
