package org.questdbsf.spark.lane;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for space in the budget that all lanes of a JVM share. Idle, empty lanes of other queries
 * close at once. Otherwise it waits without a deadline for acknowledgements to free space, as with
 * a full ring.
 */
final class LaneBudgetWait {
  private static final Logger LOG = LoggerFactory.getLogger(LaneBudgetWait.class);

  /** The polling interval: a borrowed lane frees no budget when it becomes idle. */
  private static final long LOOK_MILLIS = 100;

  static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(5);

  private LaneBudgetWait() {}

  /** Opens a lane, or throws BACKPRESSURE_TIMEOUT if the budget is full. */
  @FunctionalInterface
  interface Opening {
    Lane open() throws InterruptedException;
  }

  /**
   * Opens a lane as soon as the budget has space. Blocks the task thread interruptibly.
   *
   * @throws SfException if opening fails for any reason other than a full budget
   */
  static Lane await(LaneOpener opener, Opening opening) throws InterruptedException {
    while (true) {
      try {
        return opening.open();
      } catch (SfException e) {
        if (e.code() != ErrorCode.BACKPRESSURE_TIMEOUT) {
          throw e;
        }
        if (!LanePools.endIdleLane(opener)) {
          warn(e);
          opener.awaitRoom(LOOK_MILLIS);
        }
      }
    }
  }

  private static void warn(SfException e) {
    AtomicLong lastWarning = ExecutorJvm.here().lastBudgetWarning;
    long last = lastWarning.get();
    long now = ExecutorJvm.ENGINE.clock().nanoTime();
    if (now - last >= WARN_NANOS && lastWarning.compareAndSet(last, now)) {
      LOG.warn("A task waits for a lane: {}", e.detail());
    }
  }
}
