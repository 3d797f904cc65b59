package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests when a lookup is made ahead of a frame. */
class CadenceTest {
  private static final long MILLI = 1_000_000;

  private static Cadence after(long... millis) {
    Cadence cadence = new Cadence(0);
    for (long time : millis) {
      cadence.frame(time * MILLI);
    }
    return cadence;
  }

  @Test
  void aSteadyStreamIsExpectedOnce() {
    Cadence cadence = after(1000, 1200, 1205, 1410, 1415);
    assertEquals(80 * MILLI, cadence.untilNextBatch(1500 * MILLI));
    assertEquals(1640 * MILLI, cadence.takeNextBatch());
    assertEquals(Long.MAX_VALUE, cadence.untilNextBatch(1600 * MILLI));
  }

  @Test
  void anIrregularOrBusyStreamIsNotExpected() {
    assertEquals(Long.MAX_VALUE, after(1000, 1200, 1500).untilNextBatch(1500 * MILLI));
    assertEquals(Long.MAX_VALUE, after(10, 20, 30, 40, 50, 60, 70).untilNextBatch(70 * MILLI));
  }
}
