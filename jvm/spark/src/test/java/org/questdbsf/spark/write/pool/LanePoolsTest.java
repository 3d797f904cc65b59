package org.questdbsf.spark.write.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor.Loan;

/** How the pools of an executor end. */
@Timeout(Await.TEST_SECONDS)
class LanePoolsTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void eachPoolHasItsOwnTimeToDrain(boolean patientFirst) throws Exception {
    List<String> limits = patientFirst ? List.of("60000", "0") : List.of("0", "60000");
    for (String millis : limits) {
      executor
          .borrow(Planned.stream(millis, "drain_on_stop_millis", millis))
          .publishRow()
          .giveBack();
    }
    executor.borrow(Planned.stream("empty", "drain_on_stop_millis", "99000")).giveBack();
    executor.borrow(Planned.stream("lent", "drain_on_stop_millis", "99000")).publishRow();
    long stoppedAt = executor.clock.nanoTime();
    executor.pass(Duration.ofMillis(59_999));
    assertTrue(executor.pools.isDraining(stoppedAt));
    executor.pass(Duration.ofMillis(1));
    assertFalse(executor.pools.isDraining(stoppedAt));
  }

  @Test
  void aSecretThatTheExecutorLacksFailsItsTasksUnlessItMayStillAppear() throws Exception {
    Path file = dir.resolve("token");
    String inFile = "${file:" + file + "}";
    String unset = "${env:QUESTDB_SF_NEVER_SET}";
    LaneSettings rotated = Planned.stream("q", "token", inFile, "max_lanes", "2");
    for (LaneSettings lacking :
        List.of(
            rotated,
            Planned.batch("b", "username", "u", "password", unset),
            Planned.stream("w", "token", unset, "initial_connect", "wait"))) {
      SfException e = assertThrows(SfException.class, () -> executor.borrow(lacking));
      assertEquals(ErrorCode.SECRET_UNRESOLVED, e.code());
    }
    executor.borrow(Planned.stream("waits", "token", inFile, "initial_connect", "wait"));
    Files.writeString(file, "secret");
    executor.borrow(rotated);
    Files.delete(file);
    executor.borrow(rotated);
  }

  private List<Boolean> locked() {
    return SlotDirectory.list(dir, DiskIo.PRODUCTION).stream().map(SlotInfo::locked).toList();
  }

  @Test
  void closeLanesReleasesIdleLentAndAdoptedSlotsAndKeepsTheirFrames() throws Exception {
    LaneSettings settings = Planned.stream("q", Planned.store(dir, "max_lanes", "2"));
    Loan lent = executor.borrow(settings).publishRow();
    executor.borrow(settings).publishRow().giveBack();
    assertEquals(List.of(true, true), locked());
    executor.pools.closeLanes();
    assertEquals(List.of(false, false), locked());
    Errors.of(ErrorCode.SENDER_CLOSED, lent::publishRow);
    lent.giveBack();
    assertEquals(2, executor.pools.reported().value(SfMetric.FRAMES_WRITTEN));

    LaneSettings adopting = Planned.stream("later", Planned.store(dir, "drain_orphans", "own"));
    executor.pools.getOrCreatePool(adopting);
    Await.until("two drainers", () -> executor.value(adopting, SfMetric.DRAINERS_ACTIVE) == 2);
    executor.pools.closeLanes();
    assertEquals(List.of(false, false), locked());
    assertNotSame(lent.lane(), executor.borrow(settings).lane());
  }

  @Test
  void anUnusedPoolClosesAfterAnHour() {
    LaneSettings settings = Planned.stream("q");
    MeteredPool pool = executor.pools.getOrCreatePool(settings);
    executor.pass(Duration.ofHours(1));
    assertSame(pool, executor.pools.getOrCreatePool(settings));
    executor.pass(Duration.ofSeconds(1));
    assertNotSame(pool, executor.pools.getOrCreatePool(settings));
  }

  @Test
  void theSharedPoolsCannotBeClosed() {
    assertThrows(IllegalStateException.class, Features.ALL.pools()::close);
  }
}
