package org.questdbsf.spark.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.staged.StagedWrite;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Replaced;

/** What the caller of a stopped commit sees. */
class StoppableCommitTest {
  private record Statement(
      boolean isApplicationStopped, boolean isStreamStopping, long stopTimeoutMillis)
      implements StoppableCommit.Statement {}

  private final StagedWrite write =
      new StagedWrite(Planned.batch("q").config().connectSettings(), "t", new Replaced.All(), 0);
  private final StoppableCommit commit = new StoppableCommit(write, Clock.SYSTEM);
  private final CountDownLatch cleanup = new CountDownLatch(1);

  @Test
  void aChangeOutlastsTheStopTimeoutWithItsTables() throws Exception {
    CountDownLatch server = new CountDownLatch(1);
    assertThrows(
        UncheckedIOException.class,
        () -> commit.run(new Statement(false, true, 2), server::await, cleanup::countDown));
    assertTrue(commit.isLate());
    assertEquals(1, cleanup.getCount());
    CompletableFuture<Throwable> error = new CompletableFuture<>();
    commit.whenEnded(error::complete);
    server.countDown();
    assertNull(error.get());
    cleanup.await();
  }

  @Test
  void aCancellationLeavesTheThreadUninterrupted() {
    StoppableCommit.Change stopped =
        () -> {
          throw new InterruptedException();
        };
    StagedFailure error =
        assertThrows(
            StagedFailure.class,
            () -> commit.run(new Statement(true, false, 0), stopped, cleanup::countDown));
    assertEquals(TargetState.UNCHANGED, error.state());
    assertEquals(0, cleanup.getCount());
    assertFalse(Thread.interrupted());
  }
}
