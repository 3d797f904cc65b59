/**
 * Spark's interfaces for writing, and what a write asks of its query's plan.
 *
 * <p>On the driver, {@link org.questdbsf.spark.write.SfTable} checks the options and the schema,
 * and {@code SfWriteBuilder} builds an {@code SfWrite} for a {@code WriteRequest}. That becomes an
 * {@code SfBatchWrite} or an {@code SfStreamingWrite}, whose run comes from a {@code BatchStarter}
 * or a {@code StreamStarter}. Both get their {@code Checked} settings from {@code WriteChecks},
 * which uses {@code RowIdFallback} and {@code WriteStaging}.
 *
 * <p>On an executor, {@code SfWriterFactory} gives each {@code WriteTask} an {@code SfDataWriter},
 * inside a {@code LingeringWriter} if rows are published by age, and a {@code KillableWriter},
 * which stops a cancelled task. {@code TaskResults} takes each {@code SfCommitMessage} back to the
 * driver. {@code ExecutorLanes} lets the driver reach the lanes between batches. No {@code abort}
 * throws.
 *
 * <p>To follow a plain row, read {@code SfDataWriter}, {@code PlainInput} and {@code LaneWriter}.
 * The writer's other parts have one subject each:
 *
 * <ul>
 *   <li>JSON: {@code MessageInput} is the other {@code RowInput}.
 *   <li>Bad rows: the {@code RowErrorPolicy} is a {@code FailPolicy} or a {@code DeadLetterPolicy}.
 *       {@code InputPosition} names the row, and {@code TaskErrors} words the errors of a lane.
 *   <li>The order of batches: {@code LaneOrder}.
 *   <li>Row ids: {@code TaskIds}.
 *   <li>Counts: {@code LaneTotals} for the driver, and {@code TaskMetrics} for Spark.
 * </ul>
 *
 * <p>{@code OverwriteMode} tells a dynamic overwrite from a static one, and {@code BadMessages}
 * judges a batch by its share of bad messages. A {@code ForwardingWriter} adds a step to a task's
 * writer.
 *
 * <p>A {@code ShuffledWrite} asks Spark for the order of row ids, which {@code spark.rowid}
 * defines, or for a {@code VersionOrder}. The {@code SinkWrite} passes that {@code Arrangement} to
 * its tasks, where a {@code PlacementWriter} reports the {@code Placement} of the keys.
 *
 * <p>{@code TinyTasks} decides when a few writers take the rows of many tasks, by {@code
 * TaskShape}, {@code TaskOrder} and {@code WriterCount}. {@code GatheredWriter} and {@code
 * RowSources} then track which task each row came from.
 *
 * <p>{@code MistakeWatch} warns of likely mistakes, such as the {@code Collisions} in a {@code
 * KeySample}, which gets its rows from {@code TaskKeys} and compares them by {@code ValueHash}.
 *
 * <p>Must not depend on: the catalog, or repairs.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write;
