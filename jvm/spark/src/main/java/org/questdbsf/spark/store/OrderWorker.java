package org.questdbsf.spark.store;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import javax.annotation.concurrent.GuardedBy;
import org.questdbsf.net.Backoff;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.write.lane.Housekeeper;

/**
 * Times the background work by which an executor learns of undelivered earlier batches, for which
 * its own {@linkplain org.questdbsf.spark frames} must wait. A <em>scan</em> looks for such batches
 * on the local disk. An <em>exchange</em> trades reports with the driver, which knows the other
 * executors.
 *
 * <p>Any number of requests result in one round of work, on a thread that exists only while there
 * are requests. Thread-safe. Never run a step while holding this object's monitor: the steps take
 * locks that the requesting threads may hold.
 */
final class OrderWorker {
  private static final long MIN_SCAN_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_MILLIS = 100;
  private static final long MIN_PAUSE_MILLIS = 1;

  /**
   * What the worker thread calls.
   *
   * @param exchange does an exchange, and returns whether the driver's answer has changed
   * @param onFailure gets the exception that ends the thread; the next request starts a new thread
   */
  record Steps(
      Runnable scan,
      BooleanSupplier exchange,
      BooleanSupplier anyFrameWaits,
      Consumer<Throwable> onFailure) {}

  private final Clock clock;
  private final Housekeeper housekeeper;
  private final Steps steps;

  /** When the last scan ended, in clock nanoseconds. */
  private volatile long scannedAt;

  @GuardedBy("this")
  private boolean working; // at most one thread runs work()

  @GuardedBy("this")
  private boolean wantsScan;

  @GuardedBy("this")
  private boolean wantsExchange;

  @GuardedBy("this")
  private boolean hurried; // the next scan must not wait

  OrderWorker(Clock clock, Housekeeper housekeeper, Steps steps) {
    this.clock = clock;
    this.housekeeper = housekeeper;
    this.steps = steps;
    this.scannedAt = clock.nanoTime() - MIN_SCAN_GAP_NANOS; // the first scan need not wait
  }

  boolean isLastScanStale() {
    return clock.nanoTime() - scannedAt >= STALE_NANOS;
  }

  /** Asks for a scan and an exchange, without the usual pause before them. */
  synchronized void requestScanAtOnce() {
    hurried = true;
    requestScanAndExchange();
    notifyAll();
  }

  synchronized void requestScanAndExchange() {
    wantsScan = true;
    requestExchange();
  }

  synchronized void requestExchange() {
    wantsExchange = true;
    if (!working) {
      working = true;
      housekeeper.runAsync(this::work);
    }
  }

  /** The worker thread's loop. Each round scans if that is due, exchanges, and pauses. */
  private void work() {
    long idleRounds = 0;
    try {
      while (consumeRoundRequest()) {
        if (consumeDueScanRequest()) {
          steps.scan().run();
          scannedAt = clock.nanoTime();
        }
        // While frames wait across executors, each batch needs an exchange before the next can go.
        // So poll quickly while there is progress, and back off otherwise.
        boolean progressed = steps.exchange().getAsBoolean();
        idleRounds = progressed ? 0 : idleRounds + 1;
        long pause = Backoff.doubled(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS, idleRounds);
        pauseUnlessHurried(steps.anyFrameWaits().getAsBoolean() ? pause : MAX_PAUSE_MILLIS);
      }
    } catch (InterruptedException | RuntimeException | Error e) {
      synchronized (this) {
        working = false;
      }
      steps.onFailure().accept(e);
    }
  }

  /** Takes the request for another round. Without a request, the worker must end. */
  private synchronized boolean consumeRoundRequest() {
    working = wantsScan || wantsExchange;
    wantsExchange = false;
    return working;
  }

  /** Returns whether a requested scan may run now, and if so clears the request. */
  private synchronized boolean consumeDueScanRequest() {
    boolean due = wantsScan && (hurried || clock.nanoTime() - scannedAt >= MIN_SCAN_GAP_NANOS);
    if (due) {
      wantsScan = false;
    }
    hurried = false;
    return due;
  }

  @SuppressWarnings("WaitNotInLoop") // an early end does no harm
  private synchronized void pauseUnlessHurried(long millis) throws InterruptedException {
    if (!hurried) {
      wait(millis);
    }
  }
}
