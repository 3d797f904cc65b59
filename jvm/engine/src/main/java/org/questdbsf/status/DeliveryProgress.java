package org.questdbsf.status;

import java.lang.invoke.VarHandle;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.Clock;
import org.questdbsf.status.SenderState.Kind;

/**
 * Publishes the send loop's state, terminal error and acknowledgement progress. The loop writes and
 * never waits; any thread may read or wait.
 */
public final class DeliveryProgress {
  /** The cause until the first attempt has ended. */
  public static final String NOT_CONNECTED_YET = "not connected yet";

  /** After so long without an answer, a connected server counts as silent. */
  public static final long UNANSWERED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String name;
  private final Clock clock;
  private final Object lock = new Object();
  private volatile int waiters; // written while holding the lock
  private volatile boolean connectedOnce;
  private volatile boolean ended;
  private volatile boolean waitsForPermit;
  private volatile TerminalFailure failure;
  private volatile boolean failureSeen;
  private SenderState degraded; // applies until frames are acknowledged; loop's thread only
  private volatile SenderState state;
  private volatile long unverifiedFsn = -1;
  private volatile Instant lookupBegan; // null outside a lookup

  public DeliveryProgress(String name, Clock clock) {
    this.name = name;
    this.clock = clock;
    this.state =
        new SenderState(
            Kind.RECONNECTING, clock.now(), NOT_CONNECTED_YET, CauseKind.OTHER, null, 0);
  }

  /**
   * Creates counters for a ring with recovered frames. It is here to stay out of the public API.
   */
  public static SenderCounters newCounters(long bytesRecovered) {
    return new SenderCounters(bytesRecovered);
  }

  /** Records a connection attempt during an outage that began at {@code since}. */
  public void reconnecting(
      Instant since, String cause, CauseKind causeKind, String host, int attempts) {
    // The very first attempt has no host or cause to tell. The first attempt after a refusal is
    // part of the retry.
    boolean tried = attempts > 0;
    if (tried || connectedOnce && degraded == null) {
      state = new SenderState(Kind.RECONNECTING, since, cause, causeKind, host, attempts);
      wakeWaiters();
    }
  }

  /** Records that the loop is without a connection by choice, which is no outage, or no longer. */
  public void waitsForPermit(boolean waits) {
    waitsForPermit = waits;
    if (waits && state.kind() == Kind.RECONNECTING) {
      state = degraded == null ? ok(state.host()) : degraded;
    }
  }

  public boolean waitsForPermit() {
    return waitsForPermit;
  }

  /** Records that a server is refusing the head frame. */
  public void refusing(String cause, String host) {
    degraded(Kind.REJECTING, clock.now(), cause, CauseKind.OTHER, host);
  }

  /** Records that a connected server has left frames unacknowledged for {@code nanos}. */
  public void unanswered(long nanos, String host) {
    if (degraded == null) {
      Instant since = clock.now().minusNanos(nanos);
      degraded(Kind.UNANSWERED, since, "no acknowledgement since " + since, CauseKind.OTHER, host);
    }
  }

  /** Records that frames or their OKs have waited for {@code nanos} because of a lookup. */
  public void waitsForLookup(long nanos, String cause, CauseKind causeKind, String host) {
    degraded(Kind.UNANSWERED, clock.now().minusNanos(nanos), cause, causeKind, host);
  }

  /** Records that a lookup begins or has ended. One that drags on shows in the state. */
  public void looksUp(boolean begins) {
    lookupBegan = begins ? clock.now() : null;
  }

  /** Records the last frame whose OK waits for a lookup; −1 when none does any more. */
  public void unverifiedThrough(long fsn) {
    unverifiedFsn = fsn;
  }

  public long unverifiedFsn() {
    return unverifiedFsn;
  }

  private void degraded(Kind kind, Instant since, String cause, CauseKind causeKind, String host) {
    Instant first = degraded == null ? since : degraded.since();
    degraded = new SenderState(kind, first, cause, causeKind, host, 0);
    state = degraded;
  }

  /** Records a connection. REJECTING and UNANSWERED persist until frames are acknowledged. */
  public void connected(String host) {
    state = degraded == null ? ok(host) : degraded;
    connectedOnce = true;
    wakeWaiters();
  }

  /** Records that frames were acknowledged or dropped. */
  public void progressed() {
    if (degraded != null) {
      degraded = null;
      state = ok(state.host());
    }
    wakeWaiters();
  }

  private SenderState ok(String host) {
    String cause = state.host() == null ? null : state.cause();
    return new SenderState(Kind.OK, clock.now(), cause, CauseKind.OTHER, host, 0);
  }

  /** Records the loop's terminal failure. */
  public void failed(TerminalFailure why) {
    SenderState now = state;
    state =
        new SenderState(
            Kind.FAILED,
            why.error().at(),
            why.error().describe(),
            CauseKind.OTHER,
            now.host(),
            now.attempts());
    failure = why;
    wakeWaiters();
  }

  /** Records that the loop's thread has finished. */
  public void ended() {
    ended = true;
    lookupBegan = null;
    wakeWaiters();
  }

  /** Lets those who {@link #await} test their conditions again. */
  public void wakeWaiters() {
    // Orders earlier writes before the read of the waiters; pairs with await.
    VarHandle.fullFence();
    if (waiters > 0) {
      synchronized (lock) {
        lock.notifyAll();
      }
    }
  }

  /**
   * Waits for a condition, which is checked after each step of the loop.
   *
   * @param nanos the timeout; negative for no limit
   * @return whether the condition is true
   * @throws SfException the terminal error, or SENDER_CLOSED if the loop ends first
   */
  public boolean await(BooleanSupplier condition, long nanos) throws InterruptedException {
    long end = clock.nanoTime() + nanos;
    synchronized (lock) {
      waiters++;
      try {
        VarHandle.fullFence();
        while (!condition.getAsBoolean()) {
          checkError();
          if (ended) {
            throw closed();
          }
          long left = nanos < 0 ? Long.MAX_VALUE : end - clock.nanoTime();
          if (left <= 0) {
            return false;
          }
          // Round up, because wait(0) waits forever.
          lock.wait(nanos < 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(left) + 1);
        }
        return true;
      } finally {
        waiters--;
      }
    }
  }

  /** Waits until a condition is true, the loop ends, or {@code millis} elapse. */
  public boolean awaitQuietly(BooleanSupplier condition, long millis) throws InterruptedException {
    boolean held =
        await(
            () -> condition.getAsBoolean() || failure != null || ended,
            TimeUnit.MILLISECONDS.toNanos(millis));
    return held && condition.getAsBoolean();
  }

  public SfException closed() {
    return new SfException(
        ErrorCode.SENDER_CLOSED, "sender '" + name + "' is closed; open another one");
  }

  public boolean connectedOnce() {
    return connectedOnce;
  }

  /** The last recorded state, or UNANSWERED while a lookup drags on. */
  public SenderState state() {
    SenderState now = state;
    Instant began = lookupBegan;
    if (now.kind() == Kind.OK
        && began != null
        && began.plusNanos(UNANSWERED_NANOS).isBefore(clock.now())) {
      return new SenderState(
          Kind.UNANSWERED,
          began,
          "the lookup of a table has no answer yet",
          CauseKind.OTHER,
          now.host(),
          0);
    }
    return now;
  }

  public Optional<SenderError> terminalError() {
    return Optional.ofNullable(failure).map(TerminalFailure::error);
  }

  /** Throws the terminal error, if there is one, and marks it as reported. */
  public void checkError() {
    TerminalFailure now = failure;
    if (now != null) {
      failureSeen = true;
      throw now.toException(name);
    }
  }

  /** Records that the user's handler received an error. */
  @SuppressWarnings("ReferenceEquality") // compares identity on purpose
  public void delivered(SenderError error) {
    TerminalFailure now = failure;
    if (now != null && now.error() == error) {
      failureSeen = true;
    }
  }

  /** Throws the terminal error unless it was already reported. */
  public void checkUnseenError() {
    if (!failureSeen) {
      checkError();
    }
  }
}
