/**
 * Finds the different rows of one batch that have equal deduplication keys and no defined order.
 * The rows stay on the executors, and only their hashes go to the driver.
 *
 * <p>{@link org.questdbsf.spark.write.keys.TaskKeys} hashes a task's rows into {@code KeyChunk}s.
 * {@link org.questdbsf.spark.write.keys.KeyCheck} receives them on the driver, keeps the large ones
 * in a {@code ChunkStore}, and lets {@code KeyConflicts} compare them. {@code MergedRows} words the
 * error.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.keys;
