package org.questdbsf.read;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.net.sql.SqlResult;

/** What a later server may report must stop pushdown. */
class TableFeaturesTest {
  private static SqlResult one(String field, Object value) {
    return new SqlResult(List.of(field), List.of("any"), List.of(List.of(value)));
  }

  @Test
  void onlyWhatIsInUseAndUnknownCounts() {
    var plain = new TableFeatures(false, false);
    assertEquals(plain, TableFeatures.ofColumns(one("indexType", "POSTING EF")));
    assertEquals(plain, TableFeatures.ofColumns(one("encoding", "")));
    assertEquals(plain, TableFeatures.ofColumns(one("column", "a")));
    assertEquals(plain, TableFeatures.ofPartitions(one("remote", false)));
    assertEquals(plain, TableFeatures.ofPartitions(one("seqTxn", 7L)));
    assertEquals(TableFeatures.UNKNOWN, TableFeatures.ofColumns(one("indexType", "TRIGRAM")));
    assertEquals(TableFeatures.UNKNOWN, TableFeatures.ofColumns(one("encoding", "fsst")));
    assertEquals(TableFeatures.UNKNOWN, TableFeatures.ofPartitions(one("remote", true)));
    assertEquals(
        new TableFeatures(true, false), TableFeatures.ofPartitions(one("isParquet", true)));
  }
}
