package org.questdbsf.spark.store.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.order.PendingSlot;
import org.questdbsf.order.Span;
import org.questdbsf.order.Stamp;
import org.questdbsf.spark.losses.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.OrderReport;

/** What the executor on host b is told of the slots on host a. */
class WriterOrderTest {
  private static final Stamp BATCH = new Stamp(1, 2, 7);
  private static final ExecutorId A = new ExecutorId("a", "1");
  private static final ExecutorId B = new ExecutorId("b", "2");
  private static final PendingSlot SLOT =
      new PendingSlot("/sf/s-0", List.of(Span.anyTime(BATCH, "t")), BATCH, null);

  private final ManualClock clock = new ManualClock();
  private long reports;
  private final WriterOrder order = new WriterOrder(clock::nanoTime, () -> ++reports);

  private OrderReport report(ExecutorId from, long losses, boolean live, PendingSlot... open) {
    return new OrderReport(
        "w", from, from.host(), ++reports, losses, live, false, List.of(open), List.of());
  }

  /** Each slot, with why it is out of reach. */
  private List<String> seen() {
    return order.view().seenFrom(B, "b").stream()
        .map(slot -> slot.slot() + (slot.unreachable() == null ? "" : ": " + slot.unreachable()))
        .toList();
  }

  private void exhaustPatience() {
    clock.pass(TimeUnit.MILLISECONDS.toNanos(PendingSlot.PATIENCE_MILLIS));
  }

  @Test
  void aSlotIsAwaitedWhileItsExecutorReports() {
    OrderReport overtaken = report(A, 0, true);
    order.recordReport(report(A, 0, true, SLOT), false);
    order.recordReport(overtaken, false);
    assertEquals(List.of("a:/sf/s-0"), seen());
    exhaustPatience();
    assertEquals(List.of("a:/sf/s-0: its executor does not answer"), seen());
    order.recordReport(report(A, 0, true), false);
    assertEquals(List.of(), seen());
  }

  @Test
  void aLostExecutorsSlotsStayUntilAnotherHasReadTheirDisk() {
    order.recordReport(report(A, 0, true, SLOT), false);
    order.batchBegan(BATCH);
    order.executorLost(A.id());
    assertEquals(List.of("a:/sf/s-0", "the slots of executor 1 on a"), seen());
    exhaustPatience();
    ExecutorId sibling = new ExecutorId("a", "3");
    order.recordReport(report(sibling, 0, true), false);
    assertEquals("a:/sf/s-0: its executor is lost", seen().get(0));
    order.recordReport(report(sibling, order.view().losses(), true), false);
    assertEquals(List.of(), seen());
  }

  @Test
  void anExecutorThatIsLostWithoutRowsOrTasksLeavesNothing() {
    order.recordReport(report(A, 0, true), false);
    order.batchBegan(BATCH);
    order.executorLost(A.id());
    order.batchCommitted(BATCH);
    assertEquals(List.of(), seen());
  }

  @Test
  void aHostIsAwaitedUntilItHasLookedAndNamedOnlyIfItHasRows() {
    order.updateExecutors(
        Map.of("1", "a", "2", "b"),
        true,
        List.of(
            new SlotUse("gone", null, "/sf/s-0", 1), new SlotUse("old pod", "b", "/sf/s-1", 1)));
    order.recordReport(report(B, 0, true), false);
    order.recordReport(report(A, -1, true), false);
    assertEquals(List.of("the slots of a", "gone:/sf/s-0"), seen());
    exhaustPatience();
    assertEquals(List.of("gone:/sf/s-0: no executor has found that disk"), seen());
  }

  @Test
  void withoutThePluginNothingWaitsAndOnlyASlotThatLagsIsNamed() {
    order.updateExecutors(Map.of("1", "a", "2", "b", "3", "c"), true, List.of());
    order.recordReport(report(A, 0, false, SLOT), false);
    assertEquals(List.of(), seen());
    order.recordReport(report(A, 0, false, SLOT), true);
    assertEquals(1, seen().stream().filter(slot -> slot.contains("spark.plugins")).count());
  }
}
