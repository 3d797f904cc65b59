/**
 * The checks before a write's first row.
 *
 * <p>Read {@link org.questdbsf.spark.write.start.StartCheck} first. It applies {@code SparkRules}
 * and {@code ForeachBatchRules}, words a {@code ConnectRefusal}, and gives a {@code WritePreview}
 * without a write. {@code MicroBatches} finds the stream of a write in {@code foreachBatch}, and
 * {@code RowIdClaims} keeps the row ids of its writes apart. {@code GroupingRules} compares the
 * keys with a stream's aggregation, and {@code WrittenColumns} notices a lost column.
 *
 * <p>{@code TargetLookup} makes the requests that look the table up and create it. {@code
 * FrameKeys} names its keys, and {@code StartWarnings} words warnings. {@code ValueRules} rejects
 * columns that would invent or erase values.
 *
 * <p>Must not depend on: {@code spark.driver}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.driver.check;
