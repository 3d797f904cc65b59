/**
 * Saves dead-letter records on an executor, within the {@code LetterLimit}. {@code RowDeadLetters}
 * takes the rows that a task cannot encode, and {@code FrameDeadLetters} those that a sender has
 * dropped.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.deadletter.executor;
