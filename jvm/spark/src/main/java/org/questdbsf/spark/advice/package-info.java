/**
 * The fix for a value that fails a write, as Spark code to paste or as an option. Only the error of
 * a failing task has it. A dead-letter record keeps its short reason.
 *
 * <p>{@code advice.statement} corrects a whole statement that is rejected at its start.
 *
 * <p>Reading order: {@link org.questdbsf.spark.advice.RowAdvice}, which chooses the advice; {@code
 * FrameColumn}, which writes the code; {@code TimeAdvice} with {@code TimeForm}; {@code
 * RoundingAdvice}.
 *
 * <p>Must not depend on: anything that holds a connection, a file or a thread.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.advice;
