package org.questdbsf.spark.overwrite.catalyst;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionClauseTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {
        "(k = 'a,b)', d=1)                 | k;d     | false",
        "(k = DATE '2026-01-05', `d`)      | k;d     | true",
        "( k /* , x = 1 */ , `a b``=` = 1) | k;a b`= | true",
        "(k)                               | k       | true"
      })
  void findsTheColumns(String clause, String columns, boolean lacksValue) {
    assertEquals(
        new PartitionClause(List.of(columns.split(";")), lacksValue),
        PartitionClause.of("t PARTITION " + clause + " SELECT a, b"));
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
    assertEquals(found, PartitionClause.of("INSERT OVERWRITE " + target).exists());
  }
}
