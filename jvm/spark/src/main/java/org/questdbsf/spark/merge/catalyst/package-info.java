/**
 * Plans the rows that a MERGE, an UPDATE, or a DELETE with a subquery changes.
 *
 * <p>{@code RowChangeRule} turns the statement into the {@code ChangeCommand} of a {@link
 * org.questdbsf.spark.merge.catalyst.RowChange}. That reads its {@code MergeInput} within the
 * {@code MatchBounds}, applies each {@code Clause}, and computes the {@code ChangedRows} as a
 * {@code ChangeResult}. The {@code StatementClock} gives all its queries one current time. {@code
 * MergeRejections} words why a statement cannot run.
 *
 * <p>The rules of {@code internals} apply.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.merge.catalyst;
