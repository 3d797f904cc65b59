package org.questdbsf.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.Logs;

class StandInsTest {
  @Test
  void aWarningNamesTheUsersTableAndKeepsItsPaths() {
    String warning = "table 'stand_in': see /letters/stand_in/1, and ALTER TABLE \"stand_in\"";
    StandIns.add("stand_in", "trips");
    String shown = StandIns.forUser(WarningCode.POSSIBLE_DUPLICATES, warning);
    StandIns.remove("stand_in");
    assertEquals("table 'trips': see /letters/stand_in/1, and ALTER TABLE \"trips\"", shown);
    assertEquals(warning, StandIns.forUser(WarningCode.POSSIBLE_DUPLICATES, warning));
  }

  @Test
  void theLogNamesAStagingTableOnlyWhereItMeansThatTable() throws Exception {
    var log = EscapingLogger.of(StandInsTest.class);
    StandIns.addStaging("cut_staging_1", "a_long_name");
    String lines =
        Logs.of(() -> {
          WarningLog.warn(log, WarningCode.STORED_AS_TEXT, "'{}'", "cut_staging_1");
          WarningLog.warn(log, WarningCode.TEMPORARY_TABLE_LEFT, "'{}'", "cut_staging_1");
        });
    StandIns.remove("cut_staging_1");
    assertTrue(lines.contains("[STORED_AS_TEXT] 'a_long_name'"), lines);
    assertTrue(lines.contains("[TEMPORARY_TABLE_LEFT] 'cut_staging_1'"), lines);
  }
}
