package org.questdbsf.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.deliver.core.State;

class HeldCommitsTest {
  private static final int SEEDS = 100;

  @Test
  void eachTableEqualsItsInput() {
    Set<String> reached = new TreeSet<>();
    for (long seed = 0; seed < SEEDS; seed++) {
      HeldCommits played = HeldCommits.play(seed, /* fences= */ true, null);
      if (!played.findings.isEmpty()) {
        throw new AssertionError(HeldCommits.describe(seed));
      }
      assertTrue(played.world.states.contains(State.AWAITING_VERDICT));
      reached.addAll(played.reached);
    }
    Set<String> expected = new TreeSet<>(Set.of("kept open"));
    Stream.of(HeldCommits.Fault.values()).forEach(fault -> expected.add(fault.name()));
    Stream.of(SiblingGroups.Fault.values()).forEach(fault -> expected.add(fault.name()));
    expected.addAll(List.of("group stored without an OK", "group void", "a part is stored"));
    for (String found : List.of("stored", "begun", "not stored")) {
      expected.addAll(List.of(found + " at once", found + " after a fence"));
    }
    assertEquals(expected, reached);
  }

  @Test
  void theSameSeedsMisjudgeGroupsWithoutTheFence() {
    assertTrue(
        LongStream.range(0, SEEDS)
            .mapToObj(seed -> HeldCommits.play(seed, /* fences= */ false, null))
            .flatMap(played -> played.findings.stream())
            .anyMatch(found -> found.toString().contains("a group that counts as missing")));
  }

  @Test
  void theSameSeedsDuplicateRowsWithoutTheFence() {
    assertTrue(
        LongStream.range(0, SEEDS)
            .mapToObj(seed -> HeldCommits.play(seed, /* fences= */ false, null))
            .flatMap(played -> played.findings.stream())
            .anyMatch(found -> found.failure() == Oracle.Failure.DOUBLED_WITHOUT_CAUSE));
  }
}
