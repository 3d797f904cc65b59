package org.questdbsf.spark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/** A sample of the driver's part of {@code make simulate}. */
class DriverSimulationTest {
  @Test
  void theFirstSeedsFindNothing() {
    List<String> failures = new ArrayList<>();
    Map<String, Integer> counts = SimulateDriver.run(0, 300, 3, failures::add);
    assertEquals(List.of(), failures);
    assertTrue(counts.get("await returned") > 0 && counts.get("lost") > 0, counts::toString);
  }

  @Test
  void anAlarmEndsAlthoughItsStreamStopsBeforeALook() {
    SimulateDriver.run(18_843, 1, 1, Assertions::fail);
  }

  @Test
  void aCatchUpMayEndWithExpiredRows() {
    SimulateDriver.run(689, 1, 1, Assertions::fail);
    SimulateDriver.run(7_351, 1, 1, Assertions::fail);
  }

  @Test
  void aSeedFixesTheWholeTrace() {
    for (long seed = 0; seed < 20; seed++) {
      assertEquals(SimulateDriver.trace(seed), SimulateDriver.trace(seed));
    }
  }
}
