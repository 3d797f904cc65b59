/**
 * The writer of one task, on an executor.
 *
 * <p>To follow a row, read {@link org.questdbsf.spark.write.task.SfDataWriter}, {@code PlainInput}
 * and {@code LaneWriter}. {@code TaskResults} takes each {@code SfCommitMessage} back to the
 * driver, with the {@code LaneTotals} and the hashes of its keys. A bad row goes to the {@code
 * RowErrorPolicy}. {@code InputPosition} names that row, and {@code TaskErrors} words the errors of
 * a lane.
 *
 * <p>A {@code ForwardingWriter} adds a step: {@code KillableWriter} stops a cancelled task, {@code
 * PlacementWriter} checks Spark's shuffle, and {@code GatheredWriter} tracks which task each row
 * came from. {@code LingeringWriter} publishes rows by age.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.task;
