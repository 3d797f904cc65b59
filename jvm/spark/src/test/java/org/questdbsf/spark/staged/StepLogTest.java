package org.questdbsf.spark.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.ManualClock;

/** What a user with PySpark's default log level sees of a staged write. */
class StepLogTest {
  private final ManualClock clock = new ManualClock();
  private final List<String> lines = new ArrayList<>();
  private final StepLog log = new StepLog(clock, "deletion", "t", lines::add);

  private void step(String name, int seconds) {
    log.begin(name);
    for (int n = 0; n < seconds; n++) {
      clock.passMillis(1000);
      log.showIfDue();
    }
  }

  @Test
  void aQuickWriteIsQuiet() {
    step("dropping partitions", 9);
    step("inserting rows", 9);
    log.end(true);
    assertEquals(List.of(), lines);
  }

  @Test
  void aSlowStepIsShownAndRepeated() {
    step("dropping partitions", 2);
    step("inserting rows", 45);
    log.end(false);
    String running = "The deletion from table 't' is still running: inserting rows ";
    assertEquals(
        List.of(
            running + "(10.0 s in this step, 12.0 s in total).",
            running + "(40.0 s in this step, 42.0 s in total).",
            "The deletion from table 't' has ended without success after 47.0 s."),
        lines);
  }

  @Test
  void manyQuickStepsAreShownToo() {
    for (int batch = 0; batch < 16; batch++) {
      step("copying batch " + batch, 2);
    }
    assertEquals(1, lines.size(), lines::toString);
    assertTrue(lines.get(0).contains("batch 14"), lines::toString);
  }

  @Test
  void hoursDoNotFillTheLog() {
    step("writing to the staging table", 10 * 3600);
    assertTrue(lines.size() > 30 && lines.size() < 60, lines.size() + " lines");
  }
}
