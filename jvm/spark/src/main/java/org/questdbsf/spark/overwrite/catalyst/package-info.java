/**
 * The rules for the plans of an overwrite and a DELETE.
 *
 * <p>{@code ParsedCondition} turns the text of {@code replaceWhere} into a predicate, and {@code
 * Removals} and {@code CachedDeletes} prepare a statement with a condition. {@code KeptIdsRule}
 * keeps the row IDs of an overwrite that reads its own table, and {@code CheckpointedReads} finds
 * such a read behind a checkpoint.
 *
 * <p>The rules of {@code internals} apply.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.overwrite.catalyst;
