package org.questdbsf.read;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A later server may word its plans differently. */
class SourceCheckTest {
  @Test
  void onlyTheKnownUseOfCoveringIndexesPasses() {
    String index = "  CoveringIndex on: k with: n";
    assertFalse(SourceCheck.mayCoverWrongly(List.of(index, "    filter: k='a'")));
    assertFalse(SourceCheck.mayCoverWrongly(List.of("Frame forward scan on: floor_covering")));
    assertTrue(SourceCheck.mayCoverWrongly(List.of(index, "    filter: k is null")));
    assertTrue(SourceCheck.mayCoverWrongly(List.of(index, "    filter: k='a' or k='b'")));
    assertTrue(SourceCheck.mayCoverWrongly(List.of("Async covering scan on: k")));
  }
}
