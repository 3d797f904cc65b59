package org.questdbsf.read;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A later server may word its plans differently. */
class ReadSourceTest {
  @Test
  void onlyTheKnownUseOfCoveringIndexesPasses() {
    String index = "  CoveringIndex on: k with: n";
    assertFalse(ReadSource.mayCoverWrongly(List.of(index, "    filter: k='a'")));
    assertFalse(ReadSource.mayCoverWrongly(List.of("Frame forward scan on: floor_covering")));
    assertTrue(ReadSource.mayCoverWrongly(List.of(index, "    filter: k is null")));
    assertTrue(ReadSource.mayCoverWrongly(List.of(index, "    filter: k='a' or k='b'")));
    assertTrue(ReadSource.mayCoverWrongly(List.of("Async covering scan on: k")));
  }
}
