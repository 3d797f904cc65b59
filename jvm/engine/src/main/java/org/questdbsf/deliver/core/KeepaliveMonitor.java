package org.questdbsf.deliver.core;

import java.util.concurrent.TimeUnit;

/**
 * Detects acknowledgement timeouts and schedules PINGs, which make servers flush their
 * acknowledgements. While frames are unacknowledged, a PING is due after each second without
 * progress, or sooner if the timeout is short. While durable acks are pending, a PING is due every
 * keepalive interval. An idle connection gets one every five seconds, because servers and proxies
 * close a silent one.
 *
 * <p>Only acknowledgements count as progress: a server may answer PINGs and never acknowledge a
 * frame. Durable acks may take {@link #DURABLE_FACTOR} times the timeout. One per connection. Times
 * are nanoseconds.
 */
final class KeepaliveMonitor {
  /** The action that is due. */
  enum Due {
    NOTHING,
    PING,
    DEAD
  }

  static final int DURABLE_FACTOR = 10;

  private static final long IDLE_BEFORE_PING = TimeUnit.SECONDS.toNanos(1);
  private static final long LONGEST_SILENCE = TimeUnit.SECONDS.toNanos(5);

  private final long idleBeforePing;
  private final long ackTimeout;
  private final long keepalive;
  private boolean waiting;
  private long waitingSince;
  private boolean confirming;
  private long confirmingSince;
  private long lastOutbound;
  private long lastPing;
  private int pings;

  KeepaliveMonitor(long ackTimeoutMillis, long keepaliveMillis, long now) {
    this.ackTimeout = TimeUnit.MILLISECONDS.toNanos(ackTimeoutMillis);
    this.idleBeforePing = Math.min(IDLE_BEFORE_PING, ackTimeout / 2);
    this.keepalive = TimeUnit.MILLISECONDS.toNanos(keepaliveMillis);
    this.lastOutbound = now;
    this.lastPing = now;
  }

  /** Records that a message was sent. */
  void sent(long now) {
    lastOutbound = now;
  }

  /** Records that a PING was sent. */
  void pinged(long now) {
    pings++;
    lastOutbound = now;
    lastPing = now;
  }

  /** Records whether the server owes an answer: to a frame, or to a PING while lookups fail. */
  void unacknowledged(boolean any, long now) {
    if (any && !waiting) {
      waitingSince = now;
    }
    waiting = any;
  }

  /** Restarts the timeout after a new acknowledgement or after sending a deferred frame. */
  void progressed(long now) {
    waitingSince = now;
  }

  /** Records that acknowledged frames became durable. */
  void confirmed(long now) {
    confirmingSince = now;
  }

  /**
   * Returns how long frames have waited for an OK without progress. If none is waiting, returns the
   * wait for durable acks once it reaches the timeout, and otherwise 0.
   */
  long waited(long now) {
    if (waiting) {
      return now - waitingSince;
    }
    return confirming && now - confirmingSince >= ackTimeout ? now - confirmingSince : 0;
  }

  /** Whether the stall is due to missing durable confirmations. */
  boolean lacksConfirmations(long now) {
    return confirming && now - confirmingSince >= DURABLE_FACTOR * ackTimeout;
  }

  /**
   * @param confirmationsPending whether durable confirmations are outstanding
   */
  Due check(long now, boolean confirmationsPending) {
    if (confirmationsPending && !confirming) {
      confirmingSince = now;
    }
    confirming = confirmationsPending;
    if (lacksConfirmations(now)) {
      return Due.DEAD;
    }
    if (waiting) {
      if (now - waitingSince >= ackTimeout) {
        return Due.DEAD;
      }
      if (now - later(lastPing, waitingSince) >= idleBeforePing) {
        return Due.PING;
      }
    }
    return now - lastOutbound >= silence(confirmationsPending) ? Due.PING : Due.NOTHING;
  }

  /** How long the connection may go without a message or a PING. */
  private long silence(boolean confirmationsPending) {
    return confirmationsPending && keepalive > 0
        ? Math.min(keepalive, LONGEST_SILENCE)
        : LONGEST_SILENCE;
  }

  /** Nanoseconds until {@link #check} may return a different verdict. */
  long nanosToNextCheck(long now, boolean confirmationsPending) {
    long next = lastOutbound + silence(confirmationsPending) - now;
    if (waiting) {
      long ping = later(lastPing, waitingSince) + idleBeforePing;
      next = Math.min(next, Math.min(ping - now, waitingSince + ackTimeout - now));
    }
    if (confirmationsPending) {
      next = Math.min(next, confirmingSince + DURABLE_FACTOR * ackTimeout - now);
    }
    return Math.max(1, next);
  }

  private static long later(long a, long b) {
    return a - b > 0 ? a : b;
  }

  /** How many PINGs the connection has sent. */
  int pings() {
    return pings;
  }
}
