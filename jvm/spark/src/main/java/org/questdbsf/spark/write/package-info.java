/**
 * Spark's interfaces for writing. The logic behind them is in {@code plan}, {@code encode}, {@code
 * lane} and {@code driver}.
 *
 * <p>On the driver, {@link org.questdbsf.spark.write.SfTable} checks the options and the schema,
 * and {@code SfWriteBuilder} builds an {@code SfWrite}, which becomes an {@code SfBatchWrite} or an
 * {@code SfStreamingWrite}. On an executor, {@code SfWriterFactory} gives each task an {@code
 * SfDataWriter}, inside a {@code LingeringWriter} if rows are published by age. {@code TaskResults}
 * takes each {@code SfCommitMessage} back to the driver. {@code ExecutorLanes} lets the driver
 * reach the lanes between batches. No {@code abort} throws.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write;
