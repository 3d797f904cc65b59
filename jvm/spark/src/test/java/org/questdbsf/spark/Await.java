package org.questdbsf.spark;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for what has no event of its own. */
public final class Await {
  /** The longest wait for one event. */
  public static final int SECONDS = 30;

  /** For a whole stream, which may be the first query of its Spark. */
  public static final long MILLIS = TimeUnit.MINUTES.toMillis(2);

  /** The limit of a whole test, which only a hang should reach. */
  public static final int TEST_SECONDS = 300;

  private Await() {}

  public static void until(String what, BooleanSupplier condition) throws InterruptedException {
    until(() -> what, condition);
  }

  public static void until(Supplier<String> what, BooleanSupplier condition)
      throws InterruptedException {
    until(what, SECONDS, condition);
  }

  public static void until(Supplier<String> what, int seconds, BooleanSupplier condition)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("not within " + seconds + " s: " + what.get());
      }
      Thread.sleep(20);
    }
  }
}
