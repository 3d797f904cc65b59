package org.questdbsf.spark.write.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.fixture.Logs;
import org.questdbsf.spark.Await;

/** Tests the connector's background work on an executor. */
@Timeout(Await.TEST_SECONDS)
class HousekeeperTest {
  private static final int SLOW = 8;

  private final Housekeeper housekeeper = new Housekeeper();

  @AfterEach
  void close() {
    housekeeper.close();
  }

  @Test
  void lanesThatTakeLongToOpenOrToCloseDelayNothingElse() throws Exception {
    CountDownLatch waiting = new CountDownLatch(2 * SLOW);
    CountDownLatch goOn = new CountDownLatch(1);
    CountDownLatch closed = new CountDownLatch(SLOW);
    List<CompletableFuture<Integer>> opening = new ArrayList<>();
    for (int i = 0; i < SLOW; i++) {
      int lane = i;
      opening.add(
          housekeeper.call(() -> {
            waiting.countDown();
            goOn.await();
            return lane;
          }));
      housekeeper.runAsync(() -> {
        waiting.countDown();
        awaitQuietly(goOn);
        closed.countDown();
      });
    }
    waiting.await();
    assertEquals("opened", housekeeper.call(() -> "opened").get());
    CountDownLatch others = new CountDownLatch(2);
    housekeeper.runAsync(others::countDown);
    housekeeper.soon(others::countDown);
    others.await();
    goOn.countDown();
    for (int i = 0; i < SLOW; i++) {
      assertEquals(i, opening.get(i).get());
    }
    closed.await();
  }

  /** The caller has taken the lane out of its pool: nobody would close it later. */
  @Test
  void workIsRetriedIfNoThreadCanBeStarted() throws Exception {
    AtomicInteger asked = new AtomicInteger();
    CountDownLatch closed = new CountDownLatch(2);
    Executor few =
        task -> {
          switch (asked.getAndIncrement()) {
            case 0 -> throw new OutOfMemoryError("unable to create native thread");
            case 1 -> throw new RejectedExecutionException("no more");
            default -> housekeeper.runAsync(task);
          }
        };
    housekeeper.runAsync(few, closed::countDown);
    housekeeper.runAsync(few, closed::countDown);
    closed.await();
    assertEquals(4, asked.get());
  }

  @Test
  void failedWorkThatRunsOnceIsLoggedWithoutPromisingARetry() throws Exception {
    CountDownLatch logged = new CountDownLatch(1);
    String log =
        Logs.of(() -> {
          housekeeper.soon(() -> {
            throw new IllegalStateException("broken");
          });
          housekeeper.soon(logged::countDown); // the same thread runs both
          logged.await();
        });
    String line = log.lines().filter(one -> one.contains("ERROR Housekeeper")).findFirst().get();
    assertFalse(line.contains("retr"), line);
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
