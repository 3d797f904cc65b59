package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.staged.request.Replaced;

/** A dynamic overwrite by columns that omit the timestamp deletes other days only if it says so. */
class WrittenPartitionsTest extends WithMeters {
  private static final ErrorCode KEEPS_DAYS = ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS;

  private static List<String> listOf(String columns) {
    return columns == null ? List.of() : List.of(columns.split(" "));
  }

  /** Writes the value 2 for a meter in two hours of the fourth day. */
  private void reload(String meter, String named, ErrorCode... lifted) throws InterruptedException {
    Replaced.Touched mode =
        new Replaced.Touched(
            ZoneOffset.UTC, Replaced.Column.NAMED, false, new Allowed(Set.of(lifted)));
    commit(prepared(mode.naming(listOf(named))), "2026-01-13", 2, meter, 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void namedColumnsReplaceAllRowsOfTheirValues(String keys) throws Exception {
    needsRealTime = true;
    createMeters(keys);
    partitionBy(List.of("k"));
    createView("_v", "", "SELECT ts, k, sum(v) v FROM {} SAMPLE BY 1d");
    reload("a", "K");
    assertSum(120 * 100 + 4);
    assertEquals(120L, value("SELECT count() FROM {} WHERE k = 'b'"));
    assertEquals(sumOf(""), sumOf("_v"));
    assertEquals(List.of(), warnings);
  }

  @Test
  void allowStillKeepsTheOtherDays() throws Exception {
    createMeters("");
    partitionBy(List.of("k"));
    reload("a", "k", KEEPS_DAYS);
    assertSum(ALL - 24 + 4);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          k      |        | partition_columns=k,
          k n    | k      | PARTITION (`k`, `n`)
          k day  | k day  | use replaceWhere
          k seen | k seen | use replaceWhere
          """)
  void anyOtherWriteIsRejected(String recorded, String named, String advice) throws Exception {
    createMeters("");
    sql("ALTER TABLE {} ADD COLUMN n INT");
    sql("ALTER TABLE {} ADD COLUMN day DATE");
    sql("ALTER TABLE {} ADD COLUMN seen TIMESTAMP");
    partitionBy(listOf(recorded));
    SfException error = assertThrows(SfException.class, () -> reload("a", named));
    assertEquals(KEEPS_DAYS, error.code(), error::getMessage);
    assertTrue(error.detail().contains(advice), error::getMessage);
    assertSum(ALL);
  }
}
