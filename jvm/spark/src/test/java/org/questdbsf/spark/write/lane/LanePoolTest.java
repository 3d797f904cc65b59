package org.questdbsf.spark.write.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.spark.write.pool.TestExecutor.Loan;

/** How a pool lends lanes, mostly against a server that is down. */
@Timeout(Await.TEST_SECONDS)
class LanePoolTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;

  private record Waiting(Thread thread, FutureTask<Loan> loan) {}

  /** Starts a task that borrows, and returns when it waits. */
  private Waiting waiting(LaneSettings settings, Thread.State state) throws InterruptedException {
    FutureTask<Loan> loan = new FutureTask<>(() -> executor.borrow(settings));
    Thread thread = new Thread(loan);
    thread.start();
    Await.until("the task waits", () -> thread.getState() == state);
    return new Waiting(thread, loan);
  }

  /** A lane takes two segments of 128 KiB. */
  private static LaneSettings inBudget(String query, String total) {
    return Planned.stream(query, "sf_max_total_bytes", total, "sf_max_segment_bytes", "128k");
  }

  @Test
  void aFailureIsThrownToOneWaitingTaskAndTheOtherGetsALane() throws Exception {
    LaneSettings settings =
        Planned.batch("q", Planned.store(dir, "reconnect_max_duration_millis", "1000"));
    Loan failing = executor.borrow(settings).publishRow();
    List<Waiting> tasks =
        List.of(waiting(settings, Thread.State.WAITING), waiting(settings, Thread.State.WAITING));
    executor.awaitInTime("the lane fails", failing.lane()::failed);
    failing.giveBack();
    List<ErrorCode> thrown = new ArrayList<>();
    for (Waiting task : tasks) {
      try {
        assertNotSame(failing.lane(), task.loan().get().lane());
      } catch (ExecutionException e) {
        thrown.add(((SfException) e.getCause()).code());
        assertTrue(e.getMessage().contains(failing.lane().slot()), e::toString);
      }
    }
    assertEquals(List.of(ErrorCode.OUTAGE_BUDGET_EXHAUSTED), thrown);
    assertEquals(0, executor.value(settings, SfMetric.FAILED_SLOTS), "an adopter can retry it");
  }

  @Test
  void anIdleLaneOfAnotherPoolGivesUpItsPartOfTheBudget() throws Exception {
    LaneSettings first = inBudget("first", "384k");
    executor.borrow(first).giveBack();
    executor.borrow(inBudget("second", "384k"));
    assertEquals(List.of(), executor.pools.getOrCreatePool(first).openLanes());
  }

  @Test
  void aTaskWaitsForABudgetThatOthersHoldAndCanBeInterrupted() throws Exception {
    Loan held = executor.borrow(inBudget("first", "384k"));
    Waiting second = waiting(inBudget("second", "384k"), Thread.State.TIMED_WAITING);
    held.giveBack();
    executor.awaitInTime("a lane", second.loan()::isDone);
    assertNotSame(held.lane(), second.loan().get().lane());

    Waiting third = waiting(inBudget("third", "384k"), Thread.State.TIMED_WAITING);
    third.thread().interrupt();
    Throwable thrown = assertThrows(ExecutionException.class, third.loan()::get).getCause();
    assertEquals(InterruptedException.class, thrown.getClass());
  }

  /** A lane caches table state for its lifetime, so that lifetime is bounded. */
  @Test
  void aLaneOfManyTablesIsReplaced() throws Exception {
    LaneSettings settings = Planned.stream("q", "sql_path", "off");
    Loan loan = executor.borrow(settings);

    for (int n = 0; n < 1000; n++) {
      loan.lane().tables().binding("table" + n, settings);
    }
    loan.giveBack();
    Loan same = executor.borrow(settings);
    assertSame(loan.lane(), same.lane());
    same.lane().tables().binding("one more", settings);
    same.giveBack();
    assertNotSame(loan.lane(), executor.borrow(settings).lane());
  }

  @Test
  void anIdleLaneClosesAfterTenSecondsUnlessItHasFrames() throws Exception {
    LaneSettings settings = Planned.stream("q", "max_lanes", "2");
    Loan sending = executor.borrow(settings).publishRow();
    executor.borrow(settings).giveBack();
    sending.giveBack();
    MeteredPool pool = executor.pools.getOrCreatePool(settings);
    executor.pass(Duration.ofSeconds(9));
    assertEquals(2, pool.openLanes().size());
    executor.pass(Duration.ofSeconds(1));
    assertEquals(List.of(sending.lane()), pool.openLanes());
  }

  @Test
  void theQueriesOfAnExecutorTakeTurnsWithinItsShare() throws Exception {
    try (ScriptServer server = new ScriptServer((session, number, message) -> session.ok(number))) {
      for (String query : List.of("one", "two", "three")) {
        LaneSettings settings =
            Planned.stream(query, "addr", server.address(), "table", query, "sql_path", "off");
        executor.pools.limitConnections(settings, new ConnectionBudget(5, 2));
        Loan loan = executor.borrow(settings).publishRow(query);
        executor.awaitInTime("an acknowledgement", loan.lane()::drained);
        loan.giveBack();
        assertEquals(1, server.open.stream().filter(ScriptServer.Session::isOpen).count());
      }
    }
  }
}
