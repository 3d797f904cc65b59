package org.questdbsf.read;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.net.sql.SqlResult;

/** What a later server may report must stop pushdown. */
class TableFeaturesTest {
  private static final SqlResult NOTHING = one("name", "x");

  private static SqlResult one(String field, Object value) {
    return new SqlResult(List.of(field), List.of("any"), List.of(List.of(value)));
  }

  @Test
  void onlyWhatIsInUseAndUnknownCounts() {
    var plain = new TableFeatures(false, false);
    assertEquals(plain, TableFeatures.of(one("indexType", "POSTING EF"), NOTHING));
    assertEquals(plain, TableFeatures.of(one("encoding", ""), one("remote", false)));
    assertEquals(plain, TableFeatures.of(one("column", "a"), one("seqTxn", 7L)));
    assertEquals(TableFeatures.UNKNOWN, TableFeatures.of(one("indexType", "TRIGRAM"), NOTHING));
    assertEquals(TableFeatures.UNKNOWN, TableFeatures.of(one("encoding", "fsst"), NOTHING));
    assertEquals(TableFeatures.UNKNOWN, TableFeatures.of(one("column", "a"), one("remote", true)));
    assertEquals(
        new TableFeatures(true, false),
        TableFeatures.of(one("column", "a"), one("isParquet", true)));
  }
}
