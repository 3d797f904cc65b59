package org.questdbsf.deliver.core;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Tests when a frame counts as too large for all hosts. */
class BatchLimitTrackerTest {
  @Test
  void allCapsMustBeTooSmallForTheWholeWindow() {
    BatchLimitTracker caps = new BatchLimitTracker(2, 100);
    long window = MILLISECONDS.toNanos(100);
    caps.tooSmall(0, 0);
    assertFalse(caps.allTooSmall(10 * window));
    caps.tooSmall(1, 10 * window);
    assertFalse(caps.allTooSmall(10 * window + 1));
    assertTrue(caps.allTooSmall(11 * window));
    caps.forget(0);
    assertFalse(caps.allTooSmall(20 * window));
    caps.tooSmall(0, 20 * window);
    caps.forgetAll();
    assertFalse(caps.allTooSmall(90 * window));
  }
}
