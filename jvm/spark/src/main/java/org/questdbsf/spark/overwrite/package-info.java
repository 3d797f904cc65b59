/**
 * Chooses the rows that an overwrite or a DELETE removes. {@code staged} runs the statement.
 *
 * <p>{@link org.questdbsf.spark.overwrite.OverwriteMode} tells a dynamic overwrite from a static
 * one. {@code RowCondition} translates a condition, with {@code TimeCondition}, {@code DateField},
 * {@code FieldReach} and {@code ConditionText}. A {@code Replacement} is a staged write that the
 * catalog begins itself.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.overwrite;
