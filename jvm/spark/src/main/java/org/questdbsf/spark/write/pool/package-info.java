/**
 * The pools of an executor, which outlive its tasks.
 *
 * <p>{@link org.questdbsf.spark.write.pool.LanePools} has a pool for each set of settings, with a
 * log from the {@code LaneLogs} and a share of the {@code SegmentBudgets}. A task borrows its lane
 * through {@code TaskLanes}. {@code PoolUpkeep} closes what is unused.
 *
 * <p>Must not depend on: the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.pool;
