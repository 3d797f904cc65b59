package org.questdbsf.spark.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.Reachable;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.PoolUpkeep;
import org.questdbsf.spark.write.pool.TestExecutor;

/** What an executor keeps of writes that are over. */
@Timeout(Await.TEST_SECONDS)
class RestingPoolsTest {
  private static final Duration REST = Duration.ofSeconds(11);
  private static final Duration HOURS = Duration.ofHours(2);

  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @RegisterExtension final TestExecutor neighbour = new TestExecutor();
  @TempDir Path dir;
  private final List<TaskReport> received = new CopyOnWriteArrayList<>();

  private LaneSettings adopterSettings(String senderId, String token) {
    String[] options =
        Planned.store(dir, "drain_orphans", "own", "token", token, "sf_max_segment_bytes", "64k");
    LaneSettings planned = Planned.stream(senderId, options);
    return Planned.settings(
        planned.options(), planned.plan(), true, new RunId(senderId + token, 1), senderId);
  }

  /** Opens a pool, a moment after the last. Returns its adopter, or null. */
  private Adopter open(LaneSettings settings) {
    executor.clock.pass(1_000_000);
    return DiskLog.adopterOf(executor.pools.getOrCreatePool(settings)).orElse(null);
  }

  private boolean isOpen(LaneSettings settings) {
    return executor.pools.report(settings).isPresent();
  }

  private void openOthers() {
    IntStream.range(0, PoolUpkeep.MAX_RESTING).forEach(n -> open(Planned.stream("other" + n)));
  }

  /** Waits until the executor has these adopters, and holds no other in any field or timer. */
  private void awaitOnly(List<Adopter> kept) throws Exception {
    Await.until("their scans end", () -> kept.stream().allMatch(Adopter::isAtRest));
    executor.awaitInTime(
        kept.size() + " adopters are left",
        () -> SlotLogs.of(executor.pools).adopterSettings().size() == kept.size());
    Await.until(
        "no other is held", () -> Reachable.from(executor, Adopter.class).equals(Set.copyOf(kept)));
  }

  @Test
  void rotatedTokensLeaveAFewPoolsAndThenOneAdopterThatStillAdopts() throws Exception {
    executor.pools.publisher().connect(received::add);
    List<Adopter> adopters =
        IntStream.range(0, 20).mapToObj(n -> open(adopterSettings("job", "token" + n))).toList();
    executor.pass(REST);
    assertFalse(isOpen(adopterSettings("job", "token11")));
    assertTrue(isOpen(adopterSettings("job", "token12")));
    awaitOnly(adopters.subList(20 - PoolUpkeep.MAX_RESTING, 20));
    executor.pass(HOURS);
    Adopter last = adopters.get(19);
    awaitOnly(List.of(last));
    Await.until("no pool is held", () -> Reachable.from(executor, MeteredPool.class).isEmpty());

    neighbour.borrow(adopterSettings("job", "other")).publishRow();
    neighbour.pools.closeLanes();
    last.onLastPoolClosed(); // scans at once; its timer does not follow this clock
    Await.until("the orphan is adopted", last::isDraining);
  }

  @Test
  void ofManyAdoptersTheOldestEndUnlessFramesWaitInTheirSlots() throws Exception {
    neighbour.borrow(adopterSettings("failed", "t")).publishRow();
    neighbour.pools.closeLanes();
    Files.writeString(dir.resolve("failed-0/.failed"), "until an operator has looked");
    List<Adopter> kept = new ArrayList<>(List.of(open(adopterSettings("failed", "t"))));
    open(adopterSettings("oldest", "t"));
    IntStream.range(0, Adopters.MAX_KEPT)
        .forEach(n -> kept.add(open(adopterSettings("q" + n, "t"))));
    executor.pass(HOURS);
    awaitOnly(kept);
  }

  @Test
  void aPoolOnDiskWaitsUntilItsLastReportCanBeSent() throws Exception {
    LaneSettings stored = Planned.stream("stored", Planned.store(dir));
    LaneSettings inMemory = Planned.stream("memory");
    open(stored);
    open(inMemory);
    openOthers();
    executor.pass(REST);
    assertEquals(List.of(true, false), List.of(isOpen(stored), isOpen(inMemory)));
    executor.pools.publisher().connect(received::add);
    executor.pass(REST);
    assertFalse(isOpen(stored));
    assertTrue(received.stream().anyMatch(one -> one.snapshot().run().queryId().equals("stored")));
  }

  @Test
  void aPoolWithAHaltedSlotGoesOnReportingIt() throws Exception {
    neighbour.borrow(adopterSettings("failed", "t")).publishRow();
    neighbour.pools.closeLanes();
    Files.writeString(dir.resolve("failed-0/.failed"), "until an operator has looked");
    executor.pools.publisher().connect(received::add);
    LaneSettings halted = adopterSettings("failed", "t");
    open(halted);
    Await.until("the scan", () -> executor.value(halted, SfMetric.FAILED_SLOTS) == 1);
    openOthers();
    executor.pass(REST);
    assertTrue(isOpen(halted));
  }

  @Test
  void theEmptySlotsOfQueriesGoWithTheirPoolOrAfterADay() throws Exception {
    executor.pools.publisher().connect(received::add);
    List<String> ids = IntStream.range(0, 3).mapToObj(n -> "spark-" + UUID.randomUUID()).toList();
    for (String id : List.of(ids.get(0), ids.get(1), "named")) {
      neighbour.borrow(adopterSettings(id, "t"));
    }
    neighbour.pools.closeLanes();
    FileTime old = FileTime.from(executor.clock.now().minus(Duration.ofDays(2)));
    Files.setLastModifiedTime(dir.resolve(ids.get(0) + "-0"), old);
    Files.setLastModifiedTime(dir.resolve("named-0"), old);
    Files.setLastModifiedTime(dir.resolve(ids.get(1) + "-0"), FileTime.from(executor.clock.now()));

    executor.borrow(adopterSettings(ids.get(2), "t")).giveBack();
    Await.until("the stale slot goes", () -> Files.notExists(dir.resolve(ids.get(0) + "-0")));
    Await.until(
        "the pool's own slot goes",
        () -> {
          executor.pass(HOURS);
          return Files.notExists(dir.resolve(ids.get(2) + "-0"));
        });
    assertTrue(Files.exists(dir.resolve(ids.get(1) + "-0")));
    assertTrue(Files.exists(dir.resolve("named-0")));
  }
}
