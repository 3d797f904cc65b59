package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.read.CursorSettings;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.Select;
import org.questdbsf.read.SelectCursor;
import org.questdbsf.read.Watched;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.recovery.RewriteWatch;
import org.questdbsf.statement.StatementRun;

/** A read beside a DELETE has the rows from before it or after it, or fails. */
class ReadBesideRewriteTest extends WithMeters {
  private static final long ROWS_AFTER = 240 - 24;

  private final SqlGateway ofReader = new SqlGateway();
  private final CountDownLatch inGap = new CountDownLatch(1);
  private final CountDownLatch released = new CountDownLatch(1);
  private CompletableFuture<Void> deleting = CompletableFuture.completedFuture(null);

  @AfterEach
  void endDelete() {
    released.countDown();
    deleting.join();
    ofReader.close();
  }

  private boolean isInsert(String statement) {
    return statement.contains(INSERT + " INTO \"" + table + '"');
  }

  /** Returns when a DELETE has dropped the third day. It inserts the survivors once released. */
  private void openGap() {
    gateway.rule =
        statement -> {
          if (isInsert(statement)) {
            inGap.countDown();
            released.await();
          }
          return null;
        };
    deleting =
        CompletableFuture.runAsync(() -> assertDoesNotThrow(() -> delete(meter("a", THIRD))));
    assertTrue(assertDoesNotThrow(() -> inGap.await(60, TimeUnit.SECONDS)));
  }

  /** Counts with a cursor, which runs the step before each message and in each pause. */
  private long count(TimeRanges times, Runnable step) throws InterruptedException {
    SenderConfig config = SenderConfig.parse("ws::addr=127.0.0.1:" + server.port() + ";");
    Watched watched = Watched.ofTable(table, times);
    var settings = new CursorSettings(null, null, Map.of(), watched, false, 0, 16_384, 0);
    Select select = new Select(table, List.of(), table, null, null, null, null, false, -1);
    ReadServers servers = ReadServers.of(config, null, step, EngineContext.shared());
    try (SelectCursor cursor = new SelectCursor(settings, select, List.of(), null, servers)) {
      return cursor.next().rows();
    }
  }

  private Object execute(String statement, boolean waits) {
    SenderConfig config = SenderConfig.parse("ws::addr=" + ofReader.endpoint() + ";");
    String text = statement.replace("{}", table);
    return StatementRun.run(text, config, EngineContext.shared(), waits, warnings::add).rows();
  }

  /** The steps reach from before the cursor's lookup to after its query. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void aCursorNeverCountsInTheGap(int dropAt) throws Exception {
    createMeters("");
    AtomicInteger steps = new AtomicInteger();
    long rows =
        count(
            TimeRanges.all(),
            () -> {
              int step = steps.getAndIncrement();
              if (step == dropAt) {
                openGap();
              } else if (step == 20) {
                released.countDown();
              }
            });
    assertTrue(rows == 240 || rows == ROWS_AFTER, rows + " rows");
  }

  @Test
  void aReadOfOtherTimesDoesNotWait() throws Exception {
    createMeters("");
    openGap();
    AtomicInteger steps = new AtomicInteger();
    TimeRanges earlier = TimeRanges.before(THIRD.start());
    assertEquals(240 - 48, count(earlier, () -> assertTrue(steps.incrementAndGet() < 200)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "_v"})
  void aStatementWaitsForTheTableAndItsView(String suffix) throws Exception {
    needsRealTime = true;
    createMeters("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    openGap();
    ofReader.rule =
        statement -> {
          if (statement.contains("wal_transactions")) { // it asks for the heartbeat
            released.countDown();
          }
          return null;
        };
    assertEquals(List.of(List.of(ALL - 24)), execute("SELECT sum(v) FROM {}" + suffix, true));
  }

  @Test
  void theGapOfADeadWriteFailsItsReadsUntilTheAdviceIsPasted() throws Exception {
    createMeters("");
    gateway.rule = statement -> isInsert(statement) ? Answer.error(400, "Access denied") : null;
    assertThrows(SfException.class, () -> delete(meter("a", THIRD)));
    ofReader.restate = query -> query.replace("max(cast(timestamp AS long))", "max(1L)"); // silent

    String copy = "CREATE TABLE {}_copy AS (SELECT * FROM {})";
    SfException error = assertThrows(SfException.class, () -> execute(copy, true));
    assertEquals(ErrorCode.TABLE_SUSPENDED, error.code(), error::getMessage);
    assertEquals(0L, value("SELECT count() FROM tables() WHERE table_name = '{}_copy'"));
    assertEquals(List.of(List.of(192L)), execute("SELECT count() FROM {}", false));
    var earlier =
        new RewriteWatch(Set.of(table), TimeRanges.before(THIRD.start()), Set.of(), () -> {});
    assertFalse(earlier.await(ofReader.client("", EngineContext.shared()), ofReader.endpoint()));

    String advice = error.detail();
    execute(advice.substring(advice.indexOf("INSERT ")), true);
    assertEquals(List.of(List.of(ROWS_AFTER)), execute("SELECT count() FROM {}", true));
  }
}
