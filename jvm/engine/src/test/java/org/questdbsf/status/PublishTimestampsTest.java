package org.questdbsf.status;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the ages of frames and the latency of acknowledgements. */
class PublishTimestampsTest {
  @Test
  void latenciesAndAges() {
    long start = System.nanoTime();
    PublishTimestamps times = new PublishTimestamps(start);
    SenderCounters counters = new SenderCounters();
    for (long fsn = 0; fsn < 10_000; fsn++) {
      times.published(fsn, -1, start + MILLISECONDS.toNanos(fsn));
    }
    assertEquals(start + MILLISECONDS.toNanos(4000), times.of(4000));
    times.acknowledged(0, 4000, start + MILLISECONDS.toNanos(5000), counters);
    assertEquals(5000, counters.ackLatencyMaxMillis(), 50);
    assertEquals(
        start + MILLISECONDS.toNanos(4000), times.of(9000), "no later than it can have been");
    times.published(10_000, 9_999, start);
    assertEquals(start, times.of(10_000));
  }
}
