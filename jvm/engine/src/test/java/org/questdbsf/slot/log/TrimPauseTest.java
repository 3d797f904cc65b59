package org.questdbsf.slot.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.slot.log.RingSettings.Durability;

/** Steps the keeper's work on a disk where forcing the marks takes one millisecond. */
class TrimPauseTest {
  private static final int SEGMENT = 4096;
  private static final int SEGMENTS = 5;
  private static final long MILLI = 1_000_000;

  private final ManualClock clock = new ManualClock();
  private final List<String> calls = new ArrayList<>();
  private final SegmentBudget budget = new SegmentBudget(20 * SEGMENT);
  private final RingState state = ringWithOneFrameInEachSegment();
  private final RingMaintenance maintenance = new RingMaintenance(state, clock);

  private RingState ringWithOneFrameInEachSegment() {
    MemoryStorage memory = new MemoryStorage(SEGMENT);
    List<Segment> segments = new ArrayList<>();
    for (int fsn = 0; fsn < SEGMENTS; fsn++) {
      segments.add(memory.create());
      memory.begin(segments.get(fsn), fsn, clock);
      if (fsn > 0) {
        segments.get(fsn - 1).link(segments.get(fsn));
      }
    }
    SegmentStorage disk =
        (SegmentStorage)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SegmentStorage.class},
                (proxy, method, arguments) -> {
                  note(method.getName(), arguments);
                  return method.getName().equals("durable")
                      ? true
                      : method.invoke(memory, arguments);
                });
    SegmentBudget.Share share = budget.open(SEGMENT);
    share.adopt(SEGMENTS * SEGMENT);
    var settings = new RingSettings(SEGMENT, Durability.FLUSH, 1000, 0, 2);
    return new RingState(
        "s", disk, share, settings, new SegmentRing.Contents(segments, SEGMENTS - 1, -1, -1));
  }

  private void note(String call, Object[] arguments) {
    if (call.equals("remove") || call.equals("force")) {
      calls.add(call + " " + ((Segment) arguments[0]).baseFsn());
    } else if (call.equals("writeMarks")) {
      boolean forced = (Boolean) arguments[1];
      calls.add((forced ? "force" : "write") + " marks " + ((Marks) arguments[0]).acked());
      clock.pass(forced ? MILLI : 0);
    }
  }

  private List<String> serviceAfterAck(long fsn) {
    calls.clear();
    state.ackedFsn = fsn;
    maintenance.service(clock.nanoTime());
    return calls;
  }

  @Test
  void segmentsWaitForOneTrimButTheWatermarkDoesNot() {
    assertEquals(List.of("force marks 0", "remove 0"), serviceAfterAck(0));
    assertEquals(List.of("write marks 1"), serviceAfterAck(1));
    assertEquals(List.of("write marks 2"), serviceAfterAck(2));
    assertEquals(30 * MILLI, maintenance.service(clock.nanoTime()));
    clock.pass(30 * MILLI);
    assertEquals(List.of("force marks 2", "remove 1", "remove 2"), serviceAfterAck(2));
  }

  @Test
  void nothingWaitsWhileAnotherRingFillsTheBudget() {
    serviceAfterAck(0);
    budget.open(SEGMENT).adopt(10 * SEGMENT);
    assertEquals(List.of("force marks 1", "remove 1"), serviceAfterAck(1));
  }

  @Test
  void aForceDoesNotWriteAcknowledgedSegments() {
    serviceAfterAck(0);
    state.forceTarget = SEGMENTS - 1;
    assertEquals(
        List.of("force marks 2", "remove 1", "remove 2", "force 3", "force 4"),
        serviceAfterAck(2).subList(0, 5));
  }
}
