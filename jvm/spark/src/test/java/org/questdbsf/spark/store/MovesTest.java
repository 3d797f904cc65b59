package org.questdbsf.spark.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.fixture.StuckDisk;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Moves;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;

/** A stream restarts with another address while rows wait in its slots. */
@Timeout(Await.TEST_SECONDS)
class MovesTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;

  private LaneSettings run(String stream, int number, int port, String target) {
    String[] options =
        Planned.store(
            dir, "drain_orphans", "own", "addr", "127.0.0.1:" + port, "target_id", target);
    return Planned.run(true, new RunId(stream, number), options);
  }

  @Test
  void theNewestRunGetsTheSlotsOfLanesAndAdopters() throws Exception {
    executor.borrow(run("q", 1, 1, "db")).publishRow().giveBack();
    for (LaneSettings moved : new LaneSettings[] {run("q", 2, 2, "db"), run("q", 3, 1, "db")}) {
      executor.pools.look(moved);
      Adopter adopter = DiskLog.adopterOf(executor.pools.getOrCreatePool(moved)).orElseThrow();
      executor.awaitInTime("the slot is adopted", adopter::isDraining);
    }
  }

  @Test
  void aSlotThatTheOldAdopterWasOpeningIsAdoptedOnceItIsFree() throws Exception {
    LaneSettings stopped = run("q", 1, 1, "db");
    executor.borrow(stopped).publishRow();
    executor.pools.closeLanes();
    StuckDisk disk = new StuckDisk("open", stopped.senderId() + "-0", 1);
    TestExecutor slow = new TestExecutor(disk.io());
    try {
      slow.pools.getOrCreatePool(stopped);
      disk.awaitStuck();
      slow.borrow(stopped).giveBack();

      Adopter successor =
          DiskLog.adopterOf(slow.pools.getOrCreatePool(run("q", 2, 2, "db"))).orElseThrow();
      slow.awaitInTime("the old pool is gone", () -> slow.pools.report(stopped).isEmpty());
      Await.until("the scan has passed the locked slot", successor::isAtRest);
      disk.letGo();
      slow.awaitInTime("the slot is adopted", successor::isDraining);
    } finally {
      disk.letGo();
      slow.afterEach(null);
    }
  }

  @Test
  void anotherSecretIsAMoveToo() {
    LaneSettings refused = Planned.run(true, new RunId("q", 1), Planned.store(dir, "token", "old"));
    LaneSettings renewed = Planned.run(true, new RunId("q", 2), Planned.store(dir, "token", "new"));
    assertTrue(Moves.replaces(renewed, refused));
  }

  @Test
  void onlyALaterRunOfTheStreamWithTheSameTargetIsAMove() {
    LaneSettings stopped = run("q", 2, 1, "db");
    assertTrue(Moves.replaces(run("q", 3, 2, "db"), stopped));
    assertFalse(Moves.replaces(run("q", 3, 1, "db"), stopped));
    assertFalse(Moves.replaces(run("q", 1, 2, "db"), stopped));
    assertFalse(Moves.replaces(run("q", 3, 2, "another"), stopped));
    assertFalse(Moves.replaces(run("neighbour", 3, 2, "db"), stopped));
  }
}
