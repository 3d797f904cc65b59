package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;

/** After an unknown outcome, keys make the rerun of an append safe only if they are the same. */
class RepeatedAppendTest extends WithMeters {
  private static final Answer REFUSAL = Answer.error(400, "Access denied");

  private int value = 2;

  /** Appends three rows with this SQL in a key column. */
  private void append(String column, String key) throws InterruptedException {
    DrivenWrite write = prepared(new Replaced.None());
    try {
      write.chooseNumbering(List.of(column, "v"), false);
      write.open();
      server.sql(
          "INSERT INTO %s (ts, %s, v, _staged_row) SELECT timestamp_sequence('2026-01-12', 1), %s, %s, x FROM long_sequence(3)"
              .formatted(write.stagingName(), column, key, value));
      write.commit(new Committed(List.of(0L), 3, 0, 0, false));
    } finally {
      write.close();
    }
  }

  private void assertUnknown(String column, String key) {
    assertEquals(
        ErrorCode.OUTCOME_UNKNOWN,
        assertThrows(SfException.class, () -> append(column, key)).code());
  }

  private void appendUnconfirmed(String column, String key) {
    gateway.rule = sent -> wasSent(INSERT) && !sent.contains(INSERT) ? REFUSAL : null;
    assertUnknown(column, key);
    gateway.rule = sent -> null;
  }

  @Test
  void otherKeysOfTheUserWarn() throws Exception {
    create(KEYS);
    appendUnconfirmed("k", "'b'");
    append("k", "'c'");
    assertWarned(WarningCode.POSSIBLE_DUPLICATES, "other deduplication keys");
    warnings.clear();
    append("k", "'b'");
    assertSum(132);
    Warnings.assertNone(warnings, WarningCode.POSSIBLE_DUPLICATES);
  }

  private void createWithIds() {
    create("");
    sql("ALTER TABLE {} ADD COLUMN sf_row_id UUID");
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, sf_row_id)");
  }

  @Test
  void otherValuesWithNewRowIdsWarn() throws Exception {
    createWithIds();
    appendUnconfirmed("sf_row_id", "to_uuid(x, 1)");
    value = 3;
    append("sf_row_id", "to_uuid(x, 2)");
    assertEquals(135L, sumOf(""));
    assertWarned(WarningCode.POSSIBLE_DUPLICATES, "other deduplication keys");
  }

  @Test
  void aFeedsRowIsNotTakenForALostInsert() throws Exception {
    createWithIds();
    gateway.rule =
        sent -> sent.contains(INSERT) ? new Answer(0, "") : wasSent(INSERT) ? REFUSAL : null;
    assertUnknown("sf_row_id", "to_uuid(x, 1)");
    gateway.rule = sent -> null;
    sql("INSERT INTO {} (ts, v, sf_row_id) VALUES ('2026-01-12', 0, to_uuid(9, 9))");
    append("sf_row_id", "to_uuid(x, 2)");
    assertSum(126);
  }

  @Test
  void newRowIdsAreRejectedWhileAnyEarlierRowIsStored() throws Exception {
    createWithIds();
    appendUnconfirmed("sf_row_id", "to_uuid(x, 1)");
    delete(new Replaced.Times(times("2026-01-12T00:00:00Z", "2026-01-12T00:00:00.000001Z")));
    sql("INSERT INTO {} (ts, v, sf_row_id) VALUES ('2026-01-12', 0, to_uuid(9, 9))");
    assertUnknown("sf_row_id", "to_uuid(x, 2)");
  }

  @Test
  void newRowIdsAreRejected() throws Exception {
    createWithIds();
    appendUnconfirmed("sf_row_id", "to_uuid(x, 1)");
    assertUnknown("sf_row_id", "to_uuid(x, 2)");
    append("sf_row_id", "to_uuid(x, 1)");
    assertSum(126);
  }
}
