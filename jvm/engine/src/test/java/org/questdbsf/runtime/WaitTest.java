package org.questdbsf.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.ManualClock;

class WaitTest {
  private final ManualClock time = new ManualClock();
  private final List<Long> pauses = new ArrayList<>();
  private final Clock clock =
      new Clock() {
        @Override
        public long nanoTime() {
          return time.nanoTime();
        }

        @Override
        public long epochMillis() {
          return time.epochMillis();
        }

        @Override
        public Instant now() {
          return time.now();
        }

        @Override
        public void sleep(long millis) {
          pauses.add(millis);
          time.pass(TimeUnit.MILLISECONDS.toNanos(millis));
        }
      };

  @Test
  void pausesDoubleUpToTheLongestUntilTheLimit() throws Exception {
    Wait wait = Wait.doubling(clock, 300, 1000).atMost(2900);
    while (!wait.isOver()) {
      wait.pause();
    }
    assertEquals(List.of(300L, 600L, 1000L, 1000L), pauses);
  }

  @Test
  void pausesRiseByTheFirstUpToTheLongest() throws Exception {
    Wait wait = Wait.rising(clock, 5, 18).atMost(60);
    while (!wait.isOver()) {
      wait.pause();
    }
    assertEquals(List.of(5L, 10L, 15L, 18L, 18L), pauses);
  }

  @Test
  void progressBeginsTheLimitAgain() throws Exception {
    Wait wait = Wait.every(clock, 60).atMost(100);
    wait.pause();
    wait.extend();
    wait.pause();
    assertEquals(40, wait.millisLeft());
    wait.pause();
    assertTrue(wait.isOver());
  }

  @Test
  void zeroIsNoLimit() throws Exception {
    Wait wait = Wait.every(clock, TimeUnit.DAYS.toMillis(400)).atMost(0);
    wait.pause();
    assertFalse(wait.isOver());
  }
}
