package org.questdbsf.deliver.core;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests when a silent connection is pinged and given up. */
class KeepaliveMonitorTest {
  private final SplittableRandom random = new SplittableRandom(7);

  @Test
  void keepalive() {
    KeepaliveMonitor watch = new KeepaliveMonitor(30_000, 0, 0);
    assertEquals(KeepaliveMonitor.Due.NOTHING, watch.check(SECONDS.toNanos(4), false));
    assertEquals(KeepaliveMonitor.Due.PING, watch.check(SECONDS.toNanos(90), false), "idle");
    watch.pinged(SECONDS.toNanos(90));
    assertEquals(KeepaliveMonitor.Due.NOTHING, watch.check(SECONDS.toNanos(94), false));
    watch.sent(SECONDS.toNanos(100));
    watch.unacknowledged(true, SECONDS.toNanos(100));
    assertEquals(
        KeepaliveMonitor.Due.NOTHING,
        watch.check(MILLISECONDS.toNanos(100_900), false),
        "time before there was anything to wait for does not count");
    assertEquals(KeepaliveMonitor.Due.PING, watch.check(SECONDS.toNanos(101), false));
    watch.pinged(SECONDS.toNanos(101));
    assertEquals(KeepaliveMonitor.Due.NOTHING, watch.check(MILLISECONDS.toNanos(101_500), false));
    assertEquals(KeepaliveMonitor.Due.PING, watch.check(SECONDS.toNanos(102), false));
    assertEquals(KeepaliveMonitor.Due.DEAD, watch.check(SECONDS.toNanos(130), false));
    watch.progressed(SECONDS.toNanos(129));
    assertEquals(KeepaliveMonitor.Due.PING, watch.check(SECONDS.toNanos(130), false));
  }

  @Test
  void nextCheckIsNeverTooLate() {
    for (int i = 0; i < 20_000; i++) {
      long now = random.nextLong(SECONDS.toNanos(100));
      KeepaliveMonitor watch =
          new KeepaliveMonitor(1 + random.nextLong(40_000), random.nextLong(500), now);
      watch.unacknowledged(random.nextBoolean(), now - random.nextLong(SECONDS.toNanos(20)));
      boolean pending = random.nextBoolean();
      if (watch.check(now, pending) == KeepaliveMonitor.Due.NOTHING) {
        long next = watch.nanosToNextCheck(now, pending);
        long before = now + random.nextLong(next);
        assertEquals(KeepaliveMonitor.Due.NOTHING, watch.check(before, pending), "early");
        assertNotEquals(KeepaliveMonitor.Due.NOTHING, watch.check(now + next, pending), "late");
      }
    }
  }
}
