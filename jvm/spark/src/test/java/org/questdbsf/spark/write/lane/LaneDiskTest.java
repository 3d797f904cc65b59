package org.questdbsf.spark.write.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.FaultyDiskIo;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.spark.write.pool.TestExecutor.Loan;
import org.questdbsf.status.SenderState.Kind;

/** What tasks see of a disk that is full or has failed. The server is down. */
@Timeout(Await.TEST_SECONDS)
class LaneDiskTest {
  private final FaultyDiskIo io = new FaultyDiskIo();
  @RegisterExtension final TestExecutor executor = new TestExecutor(io);
  @TempDir Path dir;

  @Test
  void aTaskWaitsUntilThereIsSpaceForItsSlot() throws Exception {
    LaneSettings settings = Planned.batch("q", Planned.store(dir.resolve("sf")));
    io.refuseAllocations(1, Integer.MAX_VALUE);
    executor.pools.logs().prepare(settings.options());
    FutureTask<Loan> task = new FutureTask<>(() -> executor.borrow(settings).publishRow());
    new Thread(task).start();
    Await.until(
        "health tells of the wait",
        () ->
            executor.pools.report(settings).isPresent()
                && executor.snapshot(settings).health().kind() == Kind.BACKPRESSURE);
    io.refuseAllocations(1, 0);
    assertEquals(0, task.get().lane().sender().publishedFsn());
  }

  @Test
  void aLaneWhoseDiskHasFailedIsNotLentAgain() throws Exception {
    LaneSettings settings = Planned.batch("q", Planned.store(dir));
    Loan failing = executor.borrow(settings).publishRow();
    io.failWhere("forceMap " + SegmentFormat.fileName(0));
    assertThrows(SfException.class, failing.lane().sender()::force);
    assertEquals(Kind.FAILED, executor.snapshot(settings).health().kind());
    failing.giveBack();
    assertNotSame(failing.lane(), executor.borrow(settings).publishRow().lane());
  }
}
