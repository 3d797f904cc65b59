package org.questdbsf.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StandInsTest {
  @BeforeEach
  void stageTheTableOfARepair() {
    StandIns.add("stand_in", "trips");
    StandIns.addStaging("cut_staging_1", "stand_in");
  }

  @AfterEach
  void forget() {
    StandIns.remove("stand_in");
    StandIns.remove("cut_staging_1");
  }

  @Test
  void aMessageNamesTheUsersTableUntilItsStandInIsRemoved() {
    assertEquals("trips", StandIns.shown("stand_in"));
    assertEquals("trips", StandIns.shown("cut_staging_1"));
    assertEquals("cut_staging_12", StandIns.shown("cut_staging_12"));
    StandIns.remove("stand_in");
    assertEquals("stand_in", StandIns.shown("stand_in"));
  }

  @Test
  void duplicatesInAStagingTableAreNotThoseOfTheUsersTable() {
    assertEquals("cut_staging_1", StandIns.shownUnlessStaging("cut_staging_1"));
    assertEquals("trips", StandIns.shownUnlessStaging("stand_in"));
  }

  @Test
  void aServersTextKeepsItsPathsAndLongerNames() {
    assertEquals(
        "busy [table=trips, path=/db/stand_in/1, other=stand_in_2]",
        StandIns.inServerText("busy [table=cut_staging_1, path=/db/stand_in/1, other=stand_in_2]"));
  }
}
