package org.questdbsf.reject;

import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.questdbsf.net.Backoff;

/**
 * Counts how often the head frame was refused (docs/internals/protocol.md, "Replies"). A refusal
 * that is not caused by a transient server condition is a strike. A frame is poison when it has
 * enough strikes and the first of them is old enough. Acknowledging the frame resets the count; a
 * reconnect does not. Send loop's thread only.
 */
public final class PoisonDetector {
  private static final long NONE = -1;
  private static final int MAX_DOUBLINGS = 6;

  private final int maxStrikes;
  private final long windowNanos;
  private final long initialPauseMillis;
  private final long maxPauseMillis;
  private final RandomGenerator random;

  private long suspect = NONE;
  private int refusals;
  private long firstRefusal;
  private int strikes;
  private long firstStrike;

  public PoisonDetector(
      int maxStrikes,
      long windowMillis,
      long initialPauseMillis,
      long maxPauseMillis,
      RandomGenerator random) {
    this.maxStrikes = maxStrikes;
    this.windowNanos = TimeUnit.MILLISECONDS.toNanos(windowMillis);
    this.initialPauseMillis = initialPauseMillis;
    this.maxPauseMillis = maxPauseMillis;
    this.random = random;
  }

  /**
   * Counts one refusal of the frame {@code headFsn} at {@code now} (nanoseconds).
   *
   * @param strike whether the frame may be at fault
   */
  public void refused(long headFsn, boolean strike, long now) {
    if (suspect != headFsn) {
      suspect = headFsn;
      refusals = 0;
      firstRefusal = now;
      strikes = 0;
    }
    refusals++;
    if (strike && ++strikes == 1) {
      firstStrike = now;
    }
  }

  /** Records that all frames through {@code fsn} were acknowledged or dropped. */
  public void released(long fsn) {
    if (suspect != NONE && fsn >= suspect) {
      suspect = NONE;
      refusals = 0;
      strikes = 0;
    }
  }

  /** Whether the suspect has enough strikes and the first one is old enough. */
  public boolean isPoison(long now) {
    return suspect != NONE && strikes >= maxStrikes && now - firstStrike >= windowNanos;
  }

  public int refusals() {
    return refusals;
  }

  /** When the suspect was first refused, in nanoseconds; meaningless without a refusal. */
  public long firstRefusal() {
    return firstRefusal;
  }

  /** When the suspect had its first strike, in nanoseconds; meaningless without one. */
  public long firstStrike() {
    return firstStrike;
  }

  /** How long to wait before the frame is sent again: doubles with each refusal, with jitter. */
  public long pauseMillis() {
    if (refusals == 0) {
      return 0;
    }
    long doublings = Math.min(refusals - 1, MAX_DOUBLINGS);
    long pause = Math.max(1, Backoff.doubled(initialPauseMillis, maxPauseMillis, doublings));
    return pause + random.nextLong(pause);
  }
}
