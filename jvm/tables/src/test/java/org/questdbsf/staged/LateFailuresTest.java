package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.rows.NewRows;

/** A failure that follows a change is not taken to mean that nothing has changed. */
class LateFailuresTest extends WithDays {
  private static final String RENAME = "RENAME TABLE";
  private static final Answer REFUSAL = Answer.error(400, "Access denied");
  private static final Answer LOST = new Answer(0, "");

  private DrivenWrite creation() throws InterruptedException {
    var settings = SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";").connectSettings();
    DrivenWrite write = DrivenWrite.creating(settings, table, IfNameTaken.FAIL, 60_000);
    write.prepare();
    write.defineTable(
        "CREATE TABLE %s (ts TIMESTAMP, k SYMBOL, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
            .formatted(write.stagingName()));
    return write;
  }

  private void commitSix(DrivenWrite write) throws InterruptedException {
    commit(write, "2026-01-12", 3, "b", 2);
  }

  private static boolean isHeartbeat(String query) {
    return query.contains("long), maxUncommittedRows FROM") || query.contains("SET PARAM");
  }

  /** Runs a statement in place of the first rename, hangs up, and refuses the next statements. */
  private void loseRename(String effect, int refusals) {
    AtomicBoolean lost = new AtomicBoolean();
    AtomicInteger left = new AtomicInteger(refusals);
    gateway.rule =
        query -> {
          if (query.contains(RENAME) && !lost.getAndSet(true)) {
            server.sql(effect);
            return LOST;
          }
          return lost.get() && !isHeartbeat(query) && left.getAndDecrement() > 0 ? REFUSAL : null;
        };
  }

  @Test
  void aCreationKnowsItsOwnTable() throws Exception {
    DrivenWrite write = creation();
    AtomicInteger renames = new AtomicInteger();
    gateway.rule =
        query -> {
          if (!query.contains(RENAME)) {
            return null;
          }
          if (renames.incrementAndGet() == 1) {
            return LOST;
          }
          server.sql(StagingTables.rename(write.stagingName(), table)); // the first one arrives
          return null;
        };
    commitSix(write);
    assertSum(6);
  }

  @Test
  void aCreationKnowsARivalAfterALostAnswer() throws Exception {
    DrivenWrite write = creation();
    loseRename("CREATE TABLE " + table + " (v LONG)", 0);
    assertRefused("already exists", () -> commitSix(write));
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aCreationThatCannotLookHasAnUnknownOutcome(boolean renames) throws Exception {
    DrivenWrite write = creation();
    String effect = renames ? StagingTables.rename(write.stagingName(), table) : "SELECT 1";
    loseRename(effect, Integer.MAX_VALUE);
    SfException error = assertThrows(SfException.class, () -> commitSix(write));
    assertEquals(ErrorCode.OUTCOME_UNKNOWN, error.code(), error::getMessage);
    assertTrue(error.getMessage().contains(write.stagingName()), error::getMessage);
  }

  @Test
  void aNewTableThatHasLostRowsDoesNotReplaceTheOldOne() throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.All());
    onceBefore(RENAME, () -> server.sql("TRUNCATE TABLE " + write.stagingName()));
    assertRefused("keeps its rows: the server has lost rows", () -> commitSix(write));
    assertEquals(120L, sumOf(""));
  }

  @Test
  void aCreatedTableThatHasLostRowsIsNoSuccess() throws Exception {
    DrivenWrite write = creation();
    onceBefore(RENAME, () -> server.sql("TRUNCATE TABLE " + write.stagingName()));
    assertRefused("was created, but is incomplete", () -> commitSix(write));
  }

  @Test
  void anErrorPromisesNoStagedRowsThatAreLost() throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.None());
    onceBefore(
        INSERT,
        () -> {
          server.sql("TRUNCATE TABLE " + write.stagingName());
          server.awaitApplied(write.stagingName());
        });
    assertRefused("only a part of the rows is in table", () -> commitSix(write));
  }

  /** The statement has read its rows, and the table gets them only after the first counts. */
  @Test
  void aSlowCommitOfAnOverwriteIsAwaited() throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    AtomicReference<String> begun = new AtomicReference<>();
    AtomicInteger polls = new AtomicInteger();
    gateway.rule =
        query -> {
          if (query.contains(INSERT + " INTO \"" + table + "\"")) {
            server.query("SELECT * FROM " + write.stagingName());
            begun.set(query.substring(query.indexOf(INSERT), query.lastIndexOf("&count")));
            return new Answer(504, "");
          }
          if (begun.get() != null
              && query.contains("pg_postmaster")
              && polls.incrementAndGet() == 3) {
            server.sql(begun.get());
          }
          return null;
        };
    commitSix(write);
    assertTrue(polls.get() >= 3);
    assertEquals(6L, value("SELECT sum(v) FROM {} WHERE ts IN '2026-01-12'"));
  }

  /** A write that waits for the lock drops its claim, and creates it again under the same name. */
  @Test
  void aClaimThatIsBeingRecreatedIsReadAgain() throws Exception {
    create("");
    StagingSql db =
        new StagingSql(gateway.client("", EngineContext.shared()), gateway.endpoint(), 60_000);
    Claim claim = Claim.toReplace(db.require(table), THIRD, NewRows.none("s"), /* alone= */ true);
    claim.store(db, table + "_claim");
    AtomicInteger reads = new AtomicInteger();
    gateway.rule =
        query ->
            query.contains("LIMIT -1") && reads.incrementAndGet() == 1
                ? Answer.error(400, "table does not exist")
                : null;
    assertEquals(THIRD, Claim.load(db, table + "_claim", "s").orElseThrow().times());
  }

  @Test
  void anOldTableThatWasNotCheckedIsCalledSo() throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.All());
    gateway.answer("table_partitions('" + write.stagingName() + "_old')", REFUSAL);
    commitSix(write);
    assertWarned(WarningCode.CONCURRENT_WRITE, "could not be checked");
    assertEquals(120L, value("SELECT sum(v) FROM " + write.stagingName() + "_old"));
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 0"})
  void aSuspendedOldTableStaysIfItsLogHidesAChange(boolean alters, long kept) throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.All());
    onceBefore(
        RENAME,
        () -> {
          server.sql("ALTER TABLE " + table + " SUSPEND WAL");
          if (alters) {
            server.sql("ALTER TABLE " + table + " SET TTL 900 DAYS");
          }
        });
    commitSix(write);
    String old = write.stagingName() + "_old";
    assertEquals(kept, value("SELECT count() FROM tables() WHERE table_name = '" + old + "'"));
    assertEquals(kept, warnings.size(), warnings::toString);
    commitSix(prepared(new Replaced.All()));
    assertEquals(kept, value("SELECT count() FROM tables() WHERE table_name = '" + old + "'"));
  }

  /** The server's position leaves out a schema change of a suspended table. */
  @ParameterizedTest
  @CsvSource({"ADD COLUMN more INT, 1", "RENAME COLUMN note TO remark, 1", ", 0"})
  void aSuspendedOldTableStaysIfItHasAPendingSchemaChange(String change, long kept)
      throws Exception {
    create("");
    server.sql("ALTER TABLE " + table + " SUSPEND WAL");
    if (change != null) {
      server.sql("ALTER TABLE " + table + " " + change);
    }
    DrivenWrite write = prepared(new Replaced.All());
    commitSix(write);
    assertEquals(6L, value("SELECT sum(v) FROM {}"));
    if (change != null) {
      assertWarned(WarningCode.CONCURRENT_WRITE, "could not be checked");
    }
    String old = write.stagingName() + "_old";
    assertEquals(kept, value("SELECT count() FROM tables() WHERE table_name = '" + old + "'"));
  }

  @Test
  void aLostLockIsNotAskedForTwice() throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    String claim = write.stagingName() + "_ready";
    AtomicBoolean seenLost = new AtomicBoolean();
    gateway.rewrite =
        body -> {
          if (wasSent(INSERT) && body.contains("_ready") && body.contains("dataset")) {
            seenLost.set(true);
          }
          return body;
        };
    gateway.rule =
        query -> {
          if (query.contains(INSERT)) {
            server.sql("DROP TABLE " + claim);
            return REFUSAL;
          }
          return seenLost.get() ? REFUSAL : null;
        };
    assertRefused("another has taken over", () -> commitSix(write));
  }

  @Test
  void aViewIsRefreshedAfterARenameThatWasNotConfirmed() throws Exception {
    create("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    DrivenWrite write = prepared(new Replaced.All());
    loseRename(StagingTables.rename(table, write.stagingName() + "_old"), 1);
    assertRefused("keeps its old rows", () -> commitSix(write));
    assertTrue(wasSent("REFRESH MATERIALIZED VIEW"), warnings::toString);
  }

  @Test
  void aSecondTryOfARemovalDoesNotCallTheTableUnchanged() throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    write.guardReadRows(TimeRanges.all(), Map.of());
    // The removal works, but it seems late, and another writer's row hides its effect.
    gateway.restate =
        query -> {
          if (!wasSent(DROP) || !query.equals("SELECT cast(now() AS long)")) {
            return query;
          }
          sql("INSERT INTO {} VALUES ('2026-01-12T05:30', 'c', 1000, '')");
          return "SELECT " + Long.MAX_VALUE;
        };
    String message = assertThrows(SfException.class, () -> commitSix(write)).getMessage();
    assertEquals(1096L, sumOf(""));
    assertTrue(message.contains("may lack rows") && message.contains("since that read"), message);
    assertFalse(message.contains("was not changed"), message);
  }
}
