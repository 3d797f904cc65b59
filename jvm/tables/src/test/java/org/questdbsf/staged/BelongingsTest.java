package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.staged.request.Replaced;

/**
 * An overwrite keeps the table itself if a swap would lose something. The gateway imitates what.
 */
class BelongingsTest extends WithDays {
  private void imitate(String what) {
    switch (what) {
      case "its grants" ->
          gateway.rewrite =
              body -> body.replace("Information: QuestDB", "Information: QuestDB Enterprise");
      case "its place on a volume" ->
          gateway.rewrite =
              body -> body.replace("PARTITION BY DAY;", "PARTITION BY DAY, IN VOLUME big;");
      default -> new ImitatedLiveView(gateway, table);
    }
  }

  private void overwrite() throws InterruptedException {
    commit(prepared(new Replaced.All()), "2026-01-12", 3, "b", 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"its grants", "its place on a volume", "its live view '{}_v'"})
  void theTableStaysUnlessItsDefinitionChanges(String what) throws Exception {
    create("");
    sql("CREATE TABLE {}_v (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL");
    imitate(what);
    allow(ErrorCode.VIEW_LEFT_STALE);
    overwrite();
    assertSum(6);
    assertFalse(wasSent("RENAME"));
    assertEquals(what.contains("live view") ? 1 : 0, warnings.size(), "only a stale view is named");

    DrivenWrite redefining = prepared(new Replaced.All());
    redefining.defineTable(null);
    commit(redefining, "2026-01-12", 1, "b", 2);
    assertSum(2);
    assertWarned(WarningCode.TABLE_SETTINGS_LOST, what);
  }

  @Test
  void aPlainTableIsSwapped() throws Exception {
    create("");
    overwrite();
    assertSum(6);
    assertFalse(wasSent(INSERT));
  }

  @Test
  void aFailureInPlaceKeepsTheOldRowsAndTheNew() {
    create("");
    imitate("its grants");
    gateway.answer(INSERT, SqlGateway.Answer.error(400, "Access denied"));
    String message = assertThrows(SfException.class, this::overwrite).getMessage();
    Matcher kept =
        Pattern.compile("kept in table '(\\w+)', and the old ones in table '(\\w+)'")
            .matcher(message);
    assertTrue(kept.find(), message);
    assertEquals(6L, value("SELECT sum(v) FROM " + kept.group(1)));
    assertEquals(120L, value("SELECT sum(v) FROM " + kept.group(2)));
  }
}
