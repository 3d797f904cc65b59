/**
 * The driver's commit of an append or a micro-batch.
 *
 * <p>{@link org.questdbsf.spark.write.commit.ExactCommit} tells the tasks to hold their rows within
 * the {@code HeldMemory}, and then stores them once, as {@code DriverRows}. Larger output waits in
 * the {@code SpillFile} of a {@code LargeAppend}, which sends it as the {@code DriverGroups} of a
 * {@code GroupCutter}. {@code CommitLanes} publishes the frames of both. The markers and the
 * transaction are in {@code org.questdbsf.exact}. {@code TaskCommits} evaluates the tasks'
 * messages, also if the tasks have written to the table themselves. {@code SplitAppend} fails such
 * a write if its table was replaced.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.commit;
