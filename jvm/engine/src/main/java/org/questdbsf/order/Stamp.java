package org.questdbsf.order;

import java.io.Serializable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The place of a batch in its writer's order. Times are microseconds since the epoch.
 *
 * @param driver when the application that made the batch began
 * @param began when the batch began; later for each batch of one application
 * @param batch its number in a stream, or -1
 */
public record Stamp(long driver, long began, long batch) implements Serializable {
  /** Of frames that earlier releases and other clients have written. They come first. */
  public static final Stamp UNKNOWN = new Stamp(0, 0, -1);

  /** Batches begin at multiples of this time, which leaves room for {@link #next}. */
  public static final long STEP_MICROS = 1000;

  private static final long PLACES_OF_AN_ATTEMPT = 100;
  private static final int DISTINCT_RETRIES = 5;

  /** The first place of a task's attempt. A retry follows the rows that its failure has left. */
  public Stamp ofAttempt(int attempt) {
    return new Stamp(
        driver, began + PLACES_OF_AN_ATTEMPT * Math.min(attempt, DISTINCT_RETRIES), batch);
  }

  /** Whether both are places in one batch. */
  public boolean isOfSameBatch(Stamp other) {
    return driver == other.driver && began / STEP_MICROS == other.began / STEP_MICROS;
  }

  /**
   * The place of rows that follow these in another slot. It stays before the next batch, so the
   * places after the thousandth are equal.
   */
  public Stamp next() {
    return (began + 1) % STEP_MICROS == 0 ? this : new Stamp(driver, began + 1, batch);
  }

  /**
   * A number by which an application orders batches. Those of other applications come before its
   * own, whatever their drivers' clocks said.
   */
  long rank(long ownDriver) {
    return began == 0 ? Long.MIN_VALUE : driver == ownDriver ? began : began + Long.MIN_VALUE / 2;
  }

  /** Names the batches from this one to another, for a message. */
  String describeThrough(Stamp last) {
    if (began == 0) {
      return "an earlier run";
    } else if (batch < 0 || last.batch < batch) {
      return isOfSameBatch(last)
          ? "the write that began at " + time()
          : "the writes that began from %s to %s".formatted(time(), last.time());
    }
    return batch == last.batch
        ? "micro-batch " + batch
        : "micro-batches %s to %s".formatted(batch, last.batch);
  }

  private Instant time() {
    return Instant.EPOCH.plus(began, ChronoUnit.MICROS).truncatedTo(ChronoUnit.MILLIS);
  }
}
