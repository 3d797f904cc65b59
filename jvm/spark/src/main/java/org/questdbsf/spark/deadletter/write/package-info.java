/**
 * What {@code on_row_error=dead_letter} adds to a write. {@code DeadLetterPolicy} saves a task's
 * bad rows, and {@code BadMessages} fails a batch in which most are bad.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.deadletter.write;
