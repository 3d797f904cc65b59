/**
 * Spark's interfaces for writing, and what a write asks of its query's plan.
 *
 * <p>On the driver, {@link org.questdbsf.spark.write.SfTable} checks the options and the schema,
 * and {@code SfWriteBuilder} builds an {@code SfWrite}, which becomes an {@code SfBatchWrite} or an
 * {@code SfStreamingWrite}. On an executor, {@code SfWriterFactory} gives each task an {@code
 * SfDataWriter}, inside a {@code LingeringWriter} if rows are published by age. {@code TaskResults}
 * takes each {@code SfCommitMessage} back to the driver. {@code ExecutorLanes} lets the driver
 * reach the lanes between batches. No {@code abort} throws.
 *
 * <p>{@code RowIdOrder} and {@code VersionOrder} ask Spark for an {@code Arrangement} through a
 * {@code ShuffledWrite}. {@code OrderedWriter} and {@code PlacementWriter} check that the rows
 * arrive so. {@code IdentifyingWriter} then numbers the rows by their {@code IdColumns}, and {@code
 * NullIds} serves the writes that have no such order.
 *
 * <p>{@code TinyTasks} decides when a few writers take the rows of many tasks. {@code MistakeWatch}
 * warns of likely mistakes, such as the {@code Collisions} in a {@code KeySample}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write;
