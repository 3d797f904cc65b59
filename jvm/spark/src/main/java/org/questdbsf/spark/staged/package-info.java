/**
 * Spark's side of a write that goes through a staging table: an overwrite, a DELETE, a MERGE, or an
 * append with {@code atomic=on}. The statements on the server are in {@code org.questdbsf.staged}.
 *
 * <p>A {@link org.questdbsf.spark.staged.StagedRun} takes the write through its phases, and its
 * {@code StepLog} shows them. A {@code StoppableCommit} ends it when Spark stops the {@code
 * RunningStatement}. {@code StagedRuns} lists those that are running.
 *
 * <p>Must not depend on: {@code monitor}, or the tasks of a write.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.staged;
