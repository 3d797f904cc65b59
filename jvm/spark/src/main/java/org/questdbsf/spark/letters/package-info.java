/**
 * The files in {@code dead_letter_dir}, for driver and executors.
 *
 * <p>Reading order: {@link org.questdbsf.spark.letters.DeadLetterCheck} (finds and probes the
 * directory at the start), {@link org.questdbsf.spark.letters.DeadLetterDir} (what executors get)
 * with {@link org.questdbsf.spark.letters.Origin} (names the files), {@link
 * org.questdbsf.spark.letters.DeadLetterFile} (writes one); {@link
 * org.questdbsf.spark.letters.RepeatedLetters} (removes the copies that a repetition leaves) with
 * {@code SavedFile} and {@link org.questdbsf.spark.letters.RowHash}.
 *
 * <p>Must not depend on: lanes, plans and the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.letters;
