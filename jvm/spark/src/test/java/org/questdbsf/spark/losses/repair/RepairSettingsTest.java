package org.questdbsf.spark.losses.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.Map;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

class RepairSettingsTest {
  private static final RepairSettings SETTINGS =
      RepairSettings.of(
          SfOptions.of(
              Map.of(
                  "addr", "h:1",
                  "table", "t",
                  "timestamp", "ts",
                  "commit_on", "store",
                  "sf_dir", "/slots",
                  "exactly_once", "on",
                  "on_row_error", "dead_letter",
                  "dead_letter_dir", "/letters")),
          StructType.fromDDL("ts TIMESTAMP, v LONG"),
          "/repairs");

  @Test
  void aRepairUsesNeitherTheSlotsNorTheIdsOfItsStream() {
    SfOptions options = SETTINGS.options();
    assertEquals(CommitOn.ACK, options.commitOn());
    assertFalse(options.isSet(SfOption.SF_DIR));
    assertFalse(options.isSet(SfOption.EXACTLY_ONCE));
  }

  @Test
  void eachWriteHasItsOwnFolderOfDeadLetters() {
    assertEquals("/repairs/letters", SETTINGS.options().get(SfOption.DEAD_LETTER_DIR));
    SfOptions scratch = SETTINGS.forScratch("s").options();
    assertEquals("s", scratch.get(SfOption.TABLE));
    assertEquals("/repairs/letters/s", scratch.get(SfOption.DEAD_LETTER_DIR));
  }
}
