/**
 * The checks that may reject a write before its first row.
 *
 * <p>Read {@link org.questdbsf.spark.write.start.StartCheck} first, which runs them in order.
 * {@code StartOptions} applies the {@code SparkRules}. {@code TargetLookup} makes the requests, and
 * words a {@code ConnectRefusal}. {@code MissingTable} decides on a new table, whose timestamp
 * {@code NewTableTime} takes from a {@code TimeChoice}. {@code RecordFit} applies the recorded
 * types. {@code Omissions} decides how an upsert keeps the values of columns that it lacks. {@code
 * StartWarnings} and {@code StartLog} report the result, and a {@code DryRun} shows it as a {@code
 * WritePreview}, without a write.
 *
 * <p>The rules that need the query see the {@code WriteFacts}. For streams, {@code GroupingRules}
 * compares the {@code FrameKeys} with an aggregation, and {@code WrittenColumns} notices a lost
 * column. {@code MicroBatches} finds the stream of a write in {@code foreachBatch}, which has the
 * {@code ForeachBatchRules}, and {@code RowIdClaims} keeps the row IDs of its writes apart.
 *
 * <p>Must not depend on: the registry in {@code monitor}, or the tasks of a write.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.start;
