/**
 * The driver's side of a staged write.
 *
 * <p>A {@link org.questdbsf.spark.staged.StagedRun} takes the write through its phases, and its
 * {@code StepLog} shows them. A {@code StoppableCommit} ends it when Spark stops the {@code
 * RunningStatement}. {@code StagedRuns} lists those that are running.
 *
 * <p>Must not depend on: {@code spark.driver}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.driver.commit;
