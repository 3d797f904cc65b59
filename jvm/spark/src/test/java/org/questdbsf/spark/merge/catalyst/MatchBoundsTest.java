package org.questdbsf.spark.merge.catalyst;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.Test;
import org.questdbsf.spark.merge.catalyst.SourceValues.Range;

class MatchBoundsTest {
  private static final List<Range> RANGES =
      List.of(new Range(900, 901), new Range(1, 20), new Range(5, 6), new Range(30, 40));

  private static SourceValues valuesOf(LongStream numbers) {
    SourceValues values = new SourceValues(DataTypes.LongType, /* bucketWidth= */ 1_000);
    numbers.forEach(number -> values.add(new GenericInternalRow(new Object[] {number}), 0));
    return values;
  }

  @Test
  void partsAddUpToAListOrToRanges() {
    SourceValues values = valuesOf(LongStream.range(500, 1_500));
    values.add(valuesOf(LongStream.of(700)));
    assertEquals(1_000, values.listed().orElseThrow().size());
    values.add(valuesOf(LongStream.of(3_007, -1_001)));
    assertEquals(Optional.empty(), values.listed());
    assertEquals(
        List.of(new Range(-1_001L, -1_001L), new Range(500L, 1_499L), new Range(3_007L, 3_007L)),
        values.ranges());
  }

  @Test
  void theWidestGapsStayOpen() {
    assertEquals(List.of(new Range(1, 901)), MatchBounds.fewer(RANGES, 1));
    assertEquals(List.of(new Range(1, 40), new Range(900, 901)), MatchBounds.fewer(RANGES, 2));
    assertEquals(
        List.of(new Range(1, 20), new Range(30, 40), new Range(900, 901)),
        MatchBounds.fewer(RANGES, 3));
  }
}
