/**
 * Runs a MERGE, an UPDATE, or a DELETE with a subquery.
 *
 * <p>{@link org.questdbsf.spark.merge.MergeRun} has {@code merge.catalyst} compute the changed
 * rows, and stores them through a {@code MergeSink} and a staging table, with the {@code
 * MergeSettings}. {@code KeyAdvice} says how a table gets the keys that this needs.
 *
 * <p>The commit runs on the server, in {@code org.questdbsf.staged}. There, {@code
 * commit.MergeCommit} checks for conflicts with other writers, by the {@code request.BeforeImage}
 * of the rows that were read, or else by a {@code request.LostUpdateCheck}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.merge;
