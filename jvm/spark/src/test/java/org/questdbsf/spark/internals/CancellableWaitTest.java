package org.questdbsf.spark.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import org.apache.spark.SparkContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.TestSpark;

/** A slow step on the driver gets a job in its thread's group, by which Spark can cancel it. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class CancellableWaitTest {
  private final SparkContext context = TestSpark.SESSION.sparkContext();

  @BeforeEach
  void joinGroup() {
    context.setJobGroup("nightly", "", false);
  }

  @AfterEach
  void leaveGroup() throws InterruptedException {
    context.clearJobGroup();
    assertFalse(Thread.interrupted());
    Await.until("no job is left", () -> context.statusTracker().getActiveJobIds().length == 0);
  }

  /** As a lookup does, this restores the interrupt. */
  private String waitUntilCancelled() {
    assertThrows(
        InterruptedException.class,
        () -> {
          Await.until("a job", () -> context.statusTracker().getActiveJobIds().length > 0);
          context.cancelJobGroup("nightly");
          new CountDownLatch(1).await();
        });
    Thread.currentThread().interrupt();
    return "its own outcome";
  }

  @Test
  void aCancelledLookupFailsItsStatement() {
    SfException error =
        assertThrows(
            SfException.class, () -> CancellableWait.beforeChange(this::waitUntilCancelled));
    assertTrue(error.getMessage().contains("was cancelled"), error::getMessage);
  }

  @Test
  void aCancelledChangeKeepsItsOutcome() {
    assertEquals("its own outcome", CancellableWait.ofChange(this::waitUntilCancelled));
  }

  @Test
  void aQuickStepHasNoJob() {
    int next = context.dagScheduler().nextJobId().get();
    assertEquals("found", CancellableWait.beforeChange(() -> "found"));
    assertEquals(next, context.dagScheduler().nextJobId().get());
  }
}
