package org.questdbsf.spark;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for what has no event of its own. */
public final class Await {
  /** The longest wait of a test. */
  public static final int SECONDS = 30;

  public static final long MILLIS = TimeUnit.SECONDS.toMillis(SECONDS);

  /** The limit of a whole test, which only a hang should reach. */
  public static final int TEST_SECONDS = 300;

  private Await() {}

  public static void until(String what, BooleanSupplier condition) throws InterruptedException {
    until(() -> what, condition);
  }

  public static void until(Supplier<String> what, BooleanSupplier condition)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("not within " + SECONDS + " s: " + what.get());
      }
      Thread.sleep(20);
    }
  }
}
