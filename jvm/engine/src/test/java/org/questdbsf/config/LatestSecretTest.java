package org.questdbsf.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.questdbsf.config.LatestSecret.Sent;

/** An executor chooses between the driver's secret and that of its own file. */
class LatestSecretTest {
  private final LatestSecret executor = new LatestSecret(new Sent("second", "first", 10));

  @Test
  void aCopyOfTheFileYieldsToTheNewestTask() {
    executor.foundInFile("first");
    assertEquals("second", executor.get());
    executor.received(new Sent("third", "first", 30));
    executor.received(new Sent("second", "first", 20));
    executor.foundInFile("first");
    assertEquals("third", executor.get());
  }

  @Test
  void aMountedFileMayBeAheadOfTheDriver() {
    executor.foundInFile("third");
    executor.received(new Sent("second", "first", 20));
    assertEquals("third", executor.get());
    executor.foundInFile("first");
    executor.received(new Sent("third", "first", 30));
    assertEquals("first", executor.get());
  }
}
