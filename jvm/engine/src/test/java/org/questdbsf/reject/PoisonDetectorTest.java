package org.questdbsf.reject;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests when refusals make a frame poison, and the pauses between them. */
class PoisonDetectorTest {
  private final SplittableRandom random = new SplittableRandom(7);

  @Test
  void poisonIsStrikesAndTimeOfOneFrame() {
    PoisonDetector poison = new PoisonDetector(4, 5000, 100, 5000, random);
    long now = 0;
    for (int strike = 0; strike < 10; strike++) {
      assertFalse(poison.isPoison(now));
      poison.refused(7, true, now);
      now += MILLISECONDS.toNanos(400);
    }
    poison.refused(7, true, SECONDS.toNanos(5));
    assertTrue(poison.isPoison(SECONDS.toNanos(5)));
    poison.released(6);
    assertTrue(poison.isPoison(SECONDS.toNanos(5)), "an acknowledgement below it says nothing");
    poison.released(7);
    assertFalse(poison.isPoison(SECONDS.toNanos(5)));
    poison.refused(8, true, SECONDS.toNanos(100));
    poison.refused(9, true, SECONDS.toNanos(200));
    assertEquals(1, poison.refusals(), "another frame starts afresh");
  }

  @Test
  void transientRefusalsAreNoStrikes() {
    PoisonDetector poison = new PoisonDetector(1, 100, 100, 5000, random);
    for (int n = 0; n < 10; n++) {
      poison.refused(7, false, SECONDS.toNanos(n));
      assertFalse(poison.isPoison(SECONDS.toNanos(n)));
    }
    assertEquals(10, poison.refusals());
    assertEquals(0, poison.firstRefusal());
    poison.refused(7, true, SECONDS.toNanos(10));
    assertEquals(SECONDS.toNanos(10), poison.firstStrike(), "the window begins with a strike");
    assertFalse(poison.isPoison(SECONDS.toNanos(10)));
    assertTrue(poison.isPoison(SECONDS.toNanos(11)));
  }

  @Test
  void pausesOfRefusalsDoubleWithJitter() {
    PoisonDetector poison = new PoisonDetector(4, 5000, 100, 3000, random);
    assertEquals(0, poison.pauseMillis());
    long[] doses = {100, 200, 400, 800, 1600, 3000, 3000, 3000};
    for (long dose : doses) {
      poison.refused(1, true, 0);
      for (int i = 0; i < 50; i++) {
        long pause = poison.pauseMillis();
        assertTrue(pause >= dose && pause < 2 * dose, dose + ": " + pause);
      }
    }
    PoisonDetector eager = new PoisonDetector(1, 0, 0, 0, random);
    eager.refused(1, true, 0);
    assertTrue(eager.pauseMillis() <= 2, "a back-off of 0 harms nothing");
  }
}
