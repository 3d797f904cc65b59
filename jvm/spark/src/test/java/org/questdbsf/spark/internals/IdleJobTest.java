package org.questdbsf.spark.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobEnd;
import org.apache.spark.scheduler.SparkListenerStageCompleted;
import org.apache.spark.scheduler.SparkListenerStageSubmitted;
import org.apache.spark.scheduler.StageInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.TestSpark;

/** What a cancellation does to the thread that waits, and what Spark reports without one. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class IdleJobTest {
  /** No stage is announced: one without tasks would crash the console's progress bar. */
  private static final List<String> SUCCESS = List.of("JobSucceeded");

  private static final Semaphore BUSY_CORES = new Semaphore(0);
  private static final Semaphore TASKS_MAY_END = new Semaphore(0);

  private final SparkContext context = TestSpark.SESSION.sparkContext();
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final SparkListener listener =
      new SparkListener() {
        @Override
        public void onStageSubmitted(SparkListenerStageSubmitted event) {
          StageInfo stage = event.stageInfo();
          events.add("attempt %s with %s tasks".formatted(stage.attemptNumber(), stage.numTasks()));
        }

        @Override
        public void onStageCompleted(SparkListenerStageCompleted event) {
          events.add("stage " + event.stageInfo().getStatusString());
        }

        @Override
        public void onJobEnd(SparkListenerJobEnd event) {
          events.add(event.jobResult().toString());
        }
      };

  /** Spark tells a cancelled job before it announces the end, so the last one may still show. */
  @BeforeEach
  void listen() throws TimeoutException, InterruptedException {
    context.listenerBus().waitUntilEmpty();
    Await.until("no job is left", () -> context.statusTracker().getActiveJobIds().length == 0);
    context.listenerBus().waitUntilEmpty();
    context.addSparkListener(listener);
  }

  @AfterEach
  void stopListening() {
    context.removeSparkListener(listener);
    context.clearJobGroup();
    context.clearJobTags();
  }

  /** Returns the events that Spark has posted since the last call. */
  private List<String> takeEvents() throws TimeoutException {
    context.listenerBus().waitUntilEmpty();
    List<String> taken = List.copyOf(events);
    events.clear();
    return taken;
  }

  private IdleJob start() throws InterruptedException {
    IdleJob job = IdleJob.start(context, "waiting").orElseThrow();
    Await.until(
        "a job without tasks",
        () ->
            context.statusTracker().getActiveJobIds().length > 0
                && context.taskScheduler().rootPool().schedulableQueue().isEmpty());
    return job;
  }

  private int stageOfActiveJob() {
    var tracker = context.statusTracker();
    return tracker.getJobInfo(tracker.getActiveJobIds()[0]).get().stageIds()[0];
  }

  @ParameterizedTest
  @ValueSource(strings = {"all", "group", "tag", "stage"})
  void aCancellationInterruptsTheWait(String way) throws Exception {
    context.setJobGroup("nightly", "", false);
    context.addJobTag("load");
    IdleJob job = start();
    switch (way) {
      case "all" -> context.cancelAllJobs();
      case "group" -> context.cancelJobGroup("nightly");
      case "tag" -> context.cancelJobsWithTag("load");
      default -> context.cancelStage(stageOfActiveJob());
    }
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
    assertEquals(SUCCESS, takeEvents());
    Await.until("no job is left", () -> context.statusTracker().getActiveJobIds().length == 0);
  }

  @Test
  void aCancellationRightAfterTheStartCounts() {
    IdleJob job = IdleJob.start(context, "waiting").orElseThrow();
    context.cancelAllJobs();
    assertThrows(SparkException.class, job::end);
  }

  /** A spark.stop() may follow at once, and fails every job that the scheduler still has. */
  @Test
  void aShortJobHasSucceededWhenItsReleaseReturns() throws Exception {
    for (int i = 0; i < 50; i++) {
      IdleJob.watch(context, "short", () -> events.add("cancelled")).orElseThrow().release();
      assertTrue(context.dagScheduler().activeJobs().isEmpty());
      assertTrue(context.dagScheduler().runningStages().isEmpty());
      assertTrue(context.dagScheduler().stageIdToStage().isEmpty());
      assertEquals(SUCCESS, takeEvents());
    }
  }

  @Test
  void itSucceedsWhileAllCoresAreBusy() throws Exception {
    var occupant =
        context
            .range(0, 2, 1, 2)
            .toJavaRDD()
            .foreachAsync(row -> {
              BUSY_CORES.release();
              TASKS_MAY_END.acquire();
            });
    try {
      BUSY_CORES.acquire(2);
      takeEvents();
      IdleJob.start(context, "waiting").orElseThrow().end();
      assertEquals(SUCCESS, takeEvents());
    } finally {
      TASKS_MAY_END.release(2);
      occupant.get();
    }
  }
}
