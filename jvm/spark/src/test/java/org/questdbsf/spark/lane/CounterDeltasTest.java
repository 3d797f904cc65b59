package org.questdbsf.spark.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;

/** Each increment of a counter is reported once, to one caller. */
class CounterDeltasTest {
  private static final SfMetric FRAMES = SfMetric.FRAMES_WRITTEN;

  private final CounterDeltas deltas = new CounterDeltas();

  private static MetricValues totals(long frames) {
    return new MetricValues().add(FRAMES, frames);
  }

  @Test
  void aClaimIsWhatWasAddedSinceTheLastOne() {
    assertEquals(5, deltas.claim(totals(5)).get(FRAMES));
    assertEquals(0, deltas.claim(totals(5)).get(FRAMES));
    assertEquals(2, deltas.claim(totals(7)).get(FRAMES));
  }

  /** Totals are read without a lock, so that a claimant may come with older ones. */
  @Test
  void olderTotalsClaimNothingAndTakeNothingBack() {
    assertEquals(7, deltas.claim(totals(7)).get(FRAMES));
    assertEquals(0, deltas.claim(totals(4)).get(FRAMES));
    assertEquals(1, deltas.claim(totals(8)).get(FRAMES));
  }

  @Test
  void aReturnedClaimIsPartOfTheNext() {
    MetricValues claimed = deltas.claim(totals(5));
    deltas.giveBack(claimed);
    assertEquals(6, deltas.claim(totals(6)).get(FRAMES));
  }

  @Test
  void claimsOfManyThreadsAddUpToTheTotal() throws Exception {
    int each = 10_000;
    int threads = 4;
    AtomicLong total = new AtomicLong();
    Callable<Long> task =
        () -> {
          long mine = 0;
          for (int i = 0; i < each; i++) {
            mine += deltas.claim(totals(total.incrementAndGet())).get(FRAMES);
          }
          return mine;
        };
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      List<Future<Long>> claims =
          IntStream.range(0, threads).mapToObj(i -> pool.submit(task)).toList();
      long sum = 0;
      for (Future<Long> claim : claims) {
        sum += claim.get();
      }
      assertEquals((long) each * threads, sum);
    } finally {
      pool.shutdown();
    }
  }
}
