package org.questdbsf.net;

import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * Computes the sleeps between connection rounds. The base doubles from initial to maximum. Each
 * sleep is drawn from [base, 2·base), so clients do not all reconnect at once. Not thread-safe.
 */
public final class Backoff {
  private final long initialMillis;
  private final long maxMillis;
  private final RandomGenerator random;
  private long baseMillis;

  /**
   * Creates a back-off at its initial base.
   *
   * @param initialMillis first base, ≥ 0; 0 means no sleep at all
   * @param maxMillis largest base, ≥ initial
   * @throws IllegalArgumentException when the bounds are not 0 ≤ initial ≤ max ≤ 2^61
   */
  public Backoff(long initialMillis, long maxMillis, RandomGenerator random) {
    if (initialMillis < 0 || maxMillis < initialMillis || maxMillis > 1L << 61) {
      throw new IllegalArgumentException(
          "back-off needs 0 <= initial <= max, not " + initialMillis + " and " + maxMillis);
    }
    this.initialMillis = initialMillis;
    this.maxMillis = maxMillis;
    this.random = Objects.requireNonNull(random, "random");
    this.baseMillis = initialMillis;
  }

  /** A pause without jitter, for a caller that counts its own failures. */
  public static long doubled(long first, long longest, long doublings) {
    boolean overflows = doublings >= Long.numberOfLeadingZeros(first);
    return overflows ? longest : Math.min(longest, first << doublings);
  }

  /** The next sleep, in [base, 2·base); doubles the base for the one after it. */
  public long nextSleepMillis() {
    long base = baseMillis;
    baseMillis = Math.min(maxMillis, base * 2);
    return jittered(base);
  }

  /**
   * The sleep after a round in which every endpoint sent a role refusal. Resets the base, so a long
   * failover is probed at a steady pace.
   */
  public long roleRefusalSleepMillis() {
    reset();
    return jittered(initialMillis);
  }

  /** Restores the initial base. Call it after a success. */
  public void reset() {
    baseMillis = initialMillis;
  }

  private long jittered(long base) {
    // a bound of 0 is refused by random generators
    return base == 0 ? 0 : base + random.nextLong(base);
  }
}
