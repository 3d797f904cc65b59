/**
 * The files in {@code dead_letter_dir}, for driver and executors. {@code deadletter.executor} saves
 * the records, and {@code deadletter.write} decides which rows of a task become one.
 *
 * <p>Reading order: {@link org.questdbsf.spark.deadletter.DeadLetterCheck} (finds and probes the
 * directory at the start), {@link org.questdbsf.spark.deadletter.DeadLetterDir} (what executors
 * get) with {@link org.questdbsf.spark.deadletter.Origin} (names the files), {@link
 * org.questdbsf.spark.deadletter.DeadLetterFile} (writes one); {@link
 * org.questdbsf.spark.deadletter.RepeatedLetters} (removes the copies that a repetition leaves)
 * with {@code SavedFile} and {@link org.questdbsf.spark.deadletter.RowHash}. {@link
 * org.questdbsf.spark.deadletter.ManagedPlatform} says where disks may vanish.
 *
 * <p>{@code WindowsFileSystem} writes local files without {@code winutils.exe}.
 *
 * <p>Must not depend on: lanes, plans and the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.deadletter;
