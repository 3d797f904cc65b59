package org.questdbsf.staged.ending;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * An interrupt stops the work at once before a change, and only after a grace period during one.
 */
public class InterruptHoldTest {
  private static final long HOUR_MILLIS = 3_600_000;

  /** Only then does the caller wait for a future. */
  public static boolean isInGracePeriod(Thread caller) {
    return LockSupport.getBlocker(caller) != null;
  }

  /** Interrupts the caller, and returns whether that has reached the work. */
  private static boolean reachesWork(long graceMillis, boolean begins, boolean waits) {
    InterruptHold hold = new InterruptHold(graceMillis);
    Thread caller = Thread.currentThread();
    boolean reached =
        hold.run(() -> {
          try {
            if (begins) {
              hold.begin();
            }
            caller.interrupt();
            if (waits) {
              new CountDownLatch(1).await();
            }
            while (!isInGracePeriod(caller)) {
              Thread.onSpinWait();
            }
            return Thread.interrupted();
          } catch (InterruptedException e) {
            return true;
          }
        });
    assertTrue(Thread.interrupted());
    return reached;
  }

  @Test
  void beforeAChangeItIsPassedOn() {
    assertTrue(reachesWork(HOUR_MILLIS, /* begins= */ false, /* waits= */ true));
  }

  @Test
  void duringAChangeItIsHeldBack() {
    assertFalse(reachesWork(HOUR_MILLIS, /* begins= */ true, /* waits= */ false));
  }

  @Test
  void aStopLetsTheChangeEndAndNoOtherBegin() {
    InterruptHold hold = new InterruptHold(HOUR_MILLIS);
    hold.run(() -> {
      assertDoesNotThrow(hold::begin);
      assertEquals(HOUR_MILLIS, hold.stop());
      assertFalse(Thread.currentThread().isInterrupted());
      return assertThrows(InterruptedException.class, hold::begin);
    });
    assertFalse(Thread.interrupted());
  }

  @Test
  void afterTheGracePeriodItIsPassedOn() {
    assertTrue(reachesWork(1, /* begins= */ true, /* waits= */ true));
  }
}
