package org.questdbsf.spark.internals;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.CountDownLatch;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.TestSpark;

/** What a cancellation does to the thread that waits. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class IdleJobTest {
  private final SparkContext context = TestSpark.SESSION.sparkContext();

  private IdleJob start() throws InterruptedException {
    IdleJob job = IdleJob.start(context, "waiting").orElseThrow();
    Await.until(
        "a stage without tasks",
        () ->
            context.statusTracker().getActiveStageIds().length > 0
                && context.taskScheduler().rootPool().schedulableQueue().isEmpty());
    return job;
  }

  @Test
  void aCancellationInterruptsTheWait() throws Exception {
    IdleJob job = start();
    context.cancelAllJobs();
    assertThrows(InterruptedException.class, new CountDownLatch(1)::await);
    assertThrows(SparkException.class, job::end);
  }

  @Test
  void aCancellationJustBeforeTheEndCountsAndLeavesNoInterrupt() throws Exception {
    IdleJob job = start();
    context.cancelAllJobs();
    assertThrows(SparkException.class, job::end);
    assertFalse(Thread.interrupted());
  }

  @Test
  void theEndOfTheWaitIsNoError() throws Exception {
    start().end();
    Await.until("no job is left", () -> context.statusTracker().getActiveJobIds().length == 0);
  }
}
