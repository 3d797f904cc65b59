/**
 * The checks that only observe a write. They warn of a likely mistake, and change nothing.
 *
 * <p>{@link org.questdbsf.spark.checks.MistakeObserver} is the way in. {@code MistakeWatch} warns
 * once of each mistake, such as {@code IdleOptions}. {@code DuplicateCheck} counts what retries may
 * have duplicated, and {@code DuplicateWarning} words that.
 *
 * <p>The checks that reject a write are in {@code write.start}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.checks;
