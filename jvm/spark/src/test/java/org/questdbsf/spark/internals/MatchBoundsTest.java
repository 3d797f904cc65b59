package org.questdbsf.spark.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.spark.internals.SourceValues.Range;

class MatchBoundsTest {
  private static final List<Range> RANGES =
      List.of(new Range(900, 901), new Range(1, 20), new Range(5, 6), new Range(30, 40));

  @Test
  void theWidestGapsStayOpen() {
    assertEquals(List.of(new Range(1, 901)), MatchBounds.fewer(RANGES, 1));
    assertEquals(List.of(new Range(1, 40), new Range(900, 901)), MatchBounds.fewer(RANGES, 2));
    assertEquals(
        List.of(new Range(1, 20), new Range(30, 40), new Range(900, 901)),
        MatchBounds.fewer(RANGES, 3));
  }
}
