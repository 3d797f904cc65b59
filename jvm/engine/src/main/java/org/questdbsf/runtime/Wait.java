package org.questdbsf.runtime;

import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * A wait for something that sends no event, such as a change in a server's tables. The caller
 * looks, and then pauses. Not thread-safe.
 */
public final class Wait {
  private final Clock clock;
  private final long longestPause;
  private final LongUnaryOperator growth;
  private long nextPause;
  private long limitMillis;
  private long began;

  private Wait(Clock clock, long firstPause, long longestPause, LongUnaryOperator growth) {
    this.clock = clock;
    this.nextPause = firstPause;
    this.longestPause = longestPause;
    this.growth = growth;
    this.began = clock.nanoTime();
  }

  /** Begins a wait without a limit, whose pauses have this length. */
  public static Wait every(Clock clock, long millis) {
    return new Wait(clock, millis, millis, pause -> pause);
  }

  /** Begins a wait without a limit, whose pauses double. */
  public static Wait doubling(Clock clock, long firstMillis, long longestMillis) {
    return new Wait(clock, firstMillis, longestMillis, pause -> 2 * pause);
  }

  /** Begins a wait without a limit, whose pauses grow by the length of the first. */
  public static Wait rising(Clock clock, long firstMillis, long longestMillis) {
    return new Wait(clock, firstMillis, longestMillis, pause -> pause + firstMillis);
  }

  /** Limits the wait. As in the options, 0 means no limit. */
  public Wait atMost(long millis) {
    limitMillis = millis;
    return this;
  }

  /** Counts the limit from now, because what is awaited has shown progress. */
  public void extend() {
    began = clock.nanoTime();
  }

  /** Takes this much off the time that it has lasted. */
  public void extendBy(long millis) {
    began += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** How long it has lasted, since it began or was extended. */
  public long millis() {
    return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - began);
  }

  public boolean isOver() {
    return millisLeft() <= 0;
  }

  public long millisLeft() {
    return limitMillis == 0 ? Long.MAX_VALUE : limitMillis - millis();
  }

  /** Sleeps until the next look. */
  public void pause() throws InterruptedException {
    clock.sleep(nextPause);
    nextPause = Math.min(growth.applyAsLong(nextPause), longestPause);
  }
}
