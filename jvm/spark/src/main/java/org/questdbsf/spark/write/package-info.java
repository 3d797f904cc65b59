/**
 * Spark's interfaces for writing. With the packages below it, this is the default write.
 *
 * <p>On the driver, {@link org.questdbsf.spark.write.SfTable} checks the options and the schema,
 * and {@code SfWriteBuilder} builds an {@code SfWrite} for a {@code WriteRequest}. That becomes an
 * {@code SfBatchWrite} with its {@code BatchJob}, or an {@code SfStreamingWrite}, which commits one
 * micro-batch. Their runs come from a {@code BatchStarter} or a {@code StreamStarter}. Both get
 * their {@code Checked} settings from {@code WriteChecks}, which uses {@code RowIdFallback}, {@code
 * CopiedIds} and {@code WriteStaging}. {@code SfWriterFactory} builds the writer of each task, and
 * {@code ExecutorLanes} reaches the lanes between batches. No {@code abort} throws.
 *
 * <p>In the order of a write, the packages below are {@code start}, {@code plan}, {@code task},
 * {@code encode}, {@code pool}, {@code lane} and {@code commit}. A {@code ShuffledWrite} asks Spark
 * for the order of {@code rowid} or for a {@code VersionOrder}, and the {@code SinkWrite} passes
 * that {@code Arrangement} to its tasks. {@code gather} reduces the number of tasks.
 *
 * <p>Must not depend on: {@code store}, {@code advice} or {@code checks}, and neither must the
 * packages below. A write takes them as interfaces: a {@code LaneLog}, a {@code WriteObserver} and
 * the advice for a row through its {@code WriteFeatures}, and a {@code StatedWrite} from its
 * format.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write;
