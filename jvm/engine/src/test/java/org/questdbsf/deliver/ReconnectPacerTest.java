package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests the rate of connection attempts. */
class ReconnectPacerTest {
  private final SplittableRandom random = new SplittableRandom(7);

  @Test
  void neverMoreThanTwentyAttemptsInASecond() {
    ReconnectPacer pacer = new ReconnectPacer(20);
    List<Long> attempts = new ArrayList<>();
    long now = -5_000_000_000L;
    for (int i = 0; i < 3000; i++) {
      boolean firstOfRound = random.nextBoolean();
      now += random.nextLong(20_000_000);
      long wait = pacer.waitNanos(firstOfRound, now);
      now += wait;
      assertEquals(0, pacer.waitNanos(firstOfRound, now));
      pacer.attempt(firstOfRound, now);
      attempts.add(now);
      if (random.nextInt(40) == 0) {
        pacer.progressed();
      }
    }
    for (int i = 20; i < attempts.size(); i++) {
      assertTrue(attempts.get(i) - attempts.get(i - 20) >= SECONDS.toNanos(1), "attempt " + i);
    }
  }

  @Test
  void afterTenSecondsWithoutProgressOneRoundASecond() {
    ReconnectPacer pacer = new ReconnectPacer(20);
    long now = 0;
    List<Long> rounds = new ArrayList<>();
    while (now < SECONDS.toNanos(20)) {
      long wait = pacer.waitNanos(true, now);
      now += wait;
      pacer.attempt(true, now);
      rounds.add(now);
      if (now > SECONDS.toNanos(12)) {
        assertEquals(0, pacer.waitNanos(false, now), "other hosts of the round");
      }
    }
    long late = rounds.stream().filter(at -> at > SECONDS.toNanos(11)).count();
    assertTrue(late <= 10, "rounds in the last nine seconds: " + late);
    pacer.progressed();
    now += SECONDS.toNanos(2);
    pacer.attempt(true, now);
    assertTrue(pacer.waitNanos(true, now) < SECONDS.toNanos(1) / 2, "quick again");
  }
}
