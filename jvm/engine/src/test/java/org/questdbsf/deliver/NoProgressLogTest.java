package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NoProgressLogTest {
  private static final long START = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(5);

  private final NoProgressLog log = new NoProgressLog(null);

  private String at(long seconds, long acked, long published) {
    return log.check(START + TimeUnit.SECONDS.toNanos(seconds), acked, published);
  }

  @Test
  void warnsAfterTenSecondsThenEachHalfMinuteAndLogsTheRecovery() {
    assertNull(at(0, -1, 0));
    assertNull(at(9, -1, 3));
    assertNames(at(10, -1, 3), " 10 s", "4 pending");
    assertNull(at(39, -1, 3));
    assertNames(at(40, -1, 3), " 40 s", "4 pending");
    assertNames(at(75, 0, 3), "again", " 75 s");
    assertNull(at(84, 0, 3));
    assertNames(at(85, 0, 3), " 10 s", "3 pending");
    assertNames(at(95, 3, 3), "again", " 20 s");
  }

  @Test
  void anIdleSenderIsNotStalled() {
    assertNull(at(0, 4, 4));
    assertNull(at(3600, 4, 4));
    assertNull(at(7200, 4, 5));
    assertNull(at(7209, 4, 5));
    assertNames(at(7210, 4, 5), " 10 s", "1 pending");
  }

  @Test
  void theProducersTurnDoesNotCount() {
    log.excuseIf(false, START);
    assertNull(at(0, -1, 0));
    log.excuseIf(true, START + TimeUnit.SECONDS.toNanos(60));
    assertNull(at(69, -1, 0));
    assertNames(at(70, -1, 0), " 10 s", "1 pending");
  }

  @Test
  void aSlowSenderIsNotStalled() {
    for (int i = 0; i < 100; i++) {
      assertNull(at(9L * i, i, i + 50L));
    }
  }
}
