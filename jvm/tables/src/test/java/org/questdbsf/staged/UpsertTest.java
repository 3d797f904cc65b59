package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;

/** Nothing is removed unless it must be, and no row outside the named times ever is. */
class UpsertTest extends WithDays {
  private static final TimeRanges KOLKATA = times("2026-01-11T18:30:00Z", "2026-01-12T18:30:00Z");

  @Test
  void theSameKeysReplaceEachColumnWithinAnyBounds() throws Exception {
    create(KEYS);
    commit(prepared(new Replaced.Times(KOLKATA)), "2026-01-11T19", 24, "a", 2);
    assertSum(144);
    assertEquals(24L, value("SELECT count() FROM {} WHERE note IS NULL"));
    assertFalse(wasSent(DROP));
  }

  @Test
  void theDynamicModeTakesTheDaysOfItsZone() throws Exception {
    create(KEYS);
    Replaced days = new Replaced.Touched(ZoneId.of("Asia/Kolkata"), Replaced.Column.NAMED);
    commit(prepared(days), "2026-01-11T19", 23, "a", 2);
    assertSum(142);
    commit(prepared(days), "2026-01-11T19", 24, "a", 2);
    assertSum(144);
  }

  @Test
  void anOverwriteWithAllKeysKeepsTheTable() throws Exception {
    create(KEYS);
    commit(prepared(new Replaced.All()), "2026-01-09", 144, "a", 2);
    assertSum(288);
    assertFalse(wasSent("RENAME") || wasSent(DROP));
  }

  @Test
  void otherKeysRemoveTheDay() throws Exception {
    create(KEYS);
    replaceThird("b");
    assertSum(144);
  }

  @Test
  void oldRowsWithEqualKeysAreRemoved() throws Exception {
    create("");
    sql("INSERT INTO {} VALUES ('2026-01-12', 'a', 1, '')");
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, k)");
    sql("INSERT INTO {} VALUES ('2026-01-14', 'z', 0, '')");
    commit(
        prepared(new Replaced.Times(times("2026-01-12T00:00:00Z", "2026-01-14T00:00:00Z"))),
        "2026-01-12",
        48,
        "a",
        2);
    assertSum(168);
  }

  @Test
  void skipKeysAreNeverUpserted() throws Exception {
    create(KEYS);
    gateway.rewrite = body -> body.replace("DEDUP UPSERT", "DEDUP SKIP");
    gateway.answer("SKIP KEYS", new SqlGateway.Answer(200, "{'ddl':'OK'}"));
    replaceThird("a");
    assertTrue(wasSent(DROP) && wasSent("DEDUP ENABLE SKIP KEYS"));
    assertFalse(wasSent("ENABLE UPSERT"));
  }

  @Test
  void aCutPartitionWithoutOtherRowsIsOnlyDropped() throws Exception {
    create("");
    sql("ALTER TABLE {} DROP PARTITION LIST '2026-01-12'");
    sql("INSERT INTO {} VALUES ('2026-01-12T04', 'a', 1, '')");
    TimeRanges newYork = times("2026-01-12T03:00:00Z", "2026-01-13T00:00:00Z");
    commit(prepared(new Replaced.Times(newYork)), "2026-01-12T14", 7, "a", 2);
    assertSum(110);
    assertFalse(wasSent("row_number()"));
    onceBefore(DROP, () -> sql("INSERT INTO {} VALUES ('2026-01-12T01', 'a', 1, '')"));
    assertRefused("may have been removed", () -> prepared(new Replaced.Times(newYork)).delete());
  }

  @Test
  void rowsThatTheTargetsTtlWouldDiscardAreRefused() throws Exception {
    create("");
    sql("ALTER TABLE {} SET TTL 4 DAYS");
    Executable late = () -> commit(prepared(new Replaced.None()), "2026-01-09", 48, "a", 2);
    assertRefused("older than the table's TTL", late);
    assertRefused("Before you raise it, copy the table's materialized views", late);
    commit(prepared(new Replaced.None()), "2026-01-10", 1, "a", 2);
    assertSum(122);
  }
}
