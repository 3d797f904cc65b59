package org.questdbsf.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.questdbsf.deliver.core.State;

/** A sample of {@code make simulate}. */
class SimulatorTest {
  /** So many take about 20 seconds beside the other everyday tests. */
  private static final int SEEDS = 1500;

  @Test
  void noHistoryLosesAltersOrDoublesARowOrLeavesAWriterStuck() {
    Set<State> states = EnumSet.noneOf(State.class);
    Set<String> hazards = new TreeSet<>();
    for (long seed = 0; seed < SEEDS; seed++) {
      Simulation played = Simulation.play(Schedules.draw(seed));
      if (!played.oracle.findings.isEmpty()) {
        throw new AssertionError(Simulate.describe(seed, played));
      }
      states.addAll(played.states);
      hazards.addAll(played.oracle.reached);
    }
    // Only transactions reach that state; see HeldCommitsTest.
    assertEquals(EnumSet.complementOf(EnumSet.of(State.AWAITING_VERDICT)), states);
    assertTrue(hazards.contains("acknowledged and discarded"), hazards.toString());
  }

  @Test
  void aSeedRepeatsItsTrace() {
    Set<List<String>> traces = new HashSet<>();
    for (long seed = 0; seed < 20; seed++) {
      List<String> trace = trace(Schedules.draw(seed));
      assertEquals(trace, trace(History.parse(Schedules.draw(seed).toString())), "seed " + seed);
      traces.add(trace);
    }
    assertEquals(20, traces.size());
  }

  private static List<String> trace(History history) {
    List<String> lines = new ArrayList<>();
    Simulation.play(history, "", lines::add);
    return lines;
  }

  @Test
  void aHistoryShrinksToTheStepsThatMatter() {
    Predicate<History> discards =
        history -> Simulation.play(history).oracle.reached.contains("acknowledged and discarded");
    History drawn =
        LongStream.range(0, SEEDS)
            .mapToObj(Schedules::draw)
            .filter(discards)
            .findFirst()
            .orElseThrow();
    History shortest = Shrinker.shrink(drawn, discards);
    assertTrue(discards.test(shortest));
    assertTrue(2 * shortest.steps().size() < drawn.steps().size(), drawn + "\n" + shortest);
  }
}
