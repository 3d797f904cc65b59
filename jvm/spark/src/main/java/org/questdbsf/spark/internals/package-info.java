/**
 * Every use of Spark's internals, and the only package that may name Scala's types or reflect. It
 * names only types that Scala 2.12 and 2.13 share.
 *
 * <p>Each use that another Spark may lack is a {@link org.questdbsf.spark.internals.Hook}. If it
 * fails, its answer is unknown, and the caller takes the safe path. {@code HookWarnings} tells the
 * user. {@code PlanRule} hands each write its {@code WritePlan}, and {@code PlanLookup} finds that
 * record in a session without the extension. {@code BatchResults} follows a stream's results
 * through {@code foreachBatch}. {@code PushdownRule} lets scans take more work; no result depends
 * on it. {@code GatherRule} adds a shuffle to a stream of small tasks. {@code OwnShuffle} lets the
 * sink's shuffles survive a lost executor, with the help of {@code StableKeys}. {@code
 * ParsedCondition} turns the text of {@code replaceWhere} into a predicate, and {@code Removals}
 * prepares the plans of statements with such a condition, with {@code TimeOperands} and {@code
 * CachedDeletes}.
 *
 * <p>{@code RowChangeRule} turns a MERGE, an UPDATE, or a DELETE with a subquery into the {@code
 * ChangeCommand} of a {@code RowChange}. That reads its {@code MergeInput} within the {@code
 * MatchBounds}, and computes the {@code ChangedRows} as a {@code ChangeResult}. It shows the {@code
 * HiddenIds} of the target, as {@code KeptIdsRule} does for an overwrite that reads its own table.
 * The {@code StatementClock} gives all its queries one current time. {@code CheckpointedReads}
 * finds such a read behind a checkpoint.
 *
 * <p>An {@code IdleJob} lets Spark cancel work on the driver, and a {@code CancellableWait} starts
 * one for a step that turns out to be slow.
 *
 * <p>Must not depend on: the packages that read and write, which implement its interfaces.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.internals;
