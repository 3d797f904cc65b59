package org.questdbsf.read;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class TableFeaturesTest {
  @Test
  void aColdPartitionIsParquetAndOnlyANewFlagIsUnknown() {
    assertEquals(
        new TableFeatures(true, false),
        TableFeatures.ofFlags(List.of("readOnly", "isRemotelyServed")));
    assertEquals(new TableFeatures(false, true), TableFeatures.ofFlags(List.of("isEncrypted")));
  }
}
