package org.questdbsf.spark.overwrite.catalyst;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionClauseTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {"(k = 'a,b', d = 1) | false", "(k = 'a', `d`) | true", "(k) | true"})
  void findsAColumnWithoutAValue(String clause, boolean lacksValue) {
    assertEquals(lacksValue, PartitionClause.lacksValue("t PARTITION " + clause + " SELECT a, b"));
  }

  @ParameterizedTest
  @CsvSource({
    "t PARTITION (day), true",
    "`t`partition/* daily */(`day`), true",
    "t, false",
    "t /* PARTITION (day) */ (day), false",
    "t -- PARTITION (day), false",
    "q.partition (day), false"
  })
  void onlyTheClauseCounts(String target, boolean found) {
    assertEquals(found, PartitionClause.isIn("INSERT OVERWRITE " + target));
  }
}
