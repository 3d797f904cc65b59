package org.questdbsf.spark.options;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class StandInsTest {
  @Test
  void aWarningNamesTheUsersTableAndKeepsItsPaths() {
    String warning = "table 'stand_in': see /letters/stand_in/1, and ALTER TABLE \"stand_in\"";
    StandIns.add("stand_in", "trips");
    String shown = StandIns.withUsersTables(warning);
    StandIns.remove("stand_in");
    assertEquals("table 'trips': see /letters/stand_in/1, and ALTER TABLE \"trips\"", shown);
    assertEquals(warning, StandIns.withUsersTables(warning));
  }
}
