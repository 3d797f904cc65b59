/**
 * Store-and-forward on the driver. A {@code WaitingSlot} has rows, and {@code SlotProgress} knows
 * how far they are delivered. A {@code WriterOrder}, with its {@code UnreportedSlots}, keeps one
 * writer's batches in order across executors.
 *
 * <p>These are parts of the state in {@code monitor.state}, and follow its rules for threads.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.store.driver;
