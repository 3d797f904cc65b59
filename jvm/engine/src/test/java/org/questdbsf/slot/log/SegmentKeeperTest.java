package org.questdbsf.slot.log;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.questdbsf.runtime.EngineContext;

/** A task that waits for a lock, as a logger does, consumes the unpark that was meant for later. */
class SegmentKeeperTest {
  private static final long WAIT_SECONDS = 20;

  @Test
  void aWakeUpDuringATaskThatParksIsNotLost() throws Exception {
    CountDownLatch runs = new CountDownLatch(2);
    AtomicReference<SegmentKeeper.Registration> task = new AtomicReference<>();
    try (SegmentKeeper keeper = new SegmentKeeper(EngineContext.shared())) {
      task.set(
          keeper.add(now -> {
            runs.countDown();
            if (runs.getCount() > 0) {
              task.get().wake();
              LockSupport.parkNanos(1);
            }
            return Long.MAX_VALUE;
          }));
      task.get().wake();
      assertTrue(runs.await(WAIT_SECONDS, TimeUnit.SECONDS));
    }
  }

  @Test
  void aCloseDuringATaskThatParksEndsTheThread() throws Exception {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    SegmentKeeper keeper = new SegmentKeeper(EngineContext.shared());
    keeper
        .add(now -> {
          keeper.close();
          LockSupport.parkNanos(1);
          thread.complete(Thread.currentThread());
          return Long.MAX_VALUE;
        })
        .wake();
    thread.get().join(TimeUnit.SECONDS.toMillis(WAIT_SECONDS));
    assertFalse(thread.get().isAlive());
  }
}
