package org.questdbsf.spark.checks.views;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.fixture.WithTestServer;

/** A write's looks at materialized views run only when a test lets them. */
class TargetWatchTest extends WithTestServer {
  private final SqlGateway gateway = new SqlGateway();
  private final Deque<Runnable> queued = new ArrayDeque<>();
  private final List<Long> delays = new ArrayList<>();
  private final List<Warning> warnings = new ArrayList<>();
  private final TargetWatch watch =
      new TargetWatch(
          (task, delay) -> {
            FutureTask<Void> look = new FutureTask<>(task, null);
            queued.add(look);
            delays.add(delay);
            return look;
          },
          new ManualClock(),
          warnings::add);

  @BeforeEach
  void createView() throws InterruptedException {
    sql("CREATE TABLE {} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL");
    sql("INSERT INTO {} VALUES (0, 1)");
    sql("CREATE MATERIALIZED VIEW {}_v AS (SELECT ts, sum(v) v FROM {} SAMPLE BY 1M)");
    awaitView("refresh_base_table_txn = 1");
  }

  @AfterEach
  void closeGateway() {
    gateway.close();
  }

  private void sql(String statement) {
    server.sql(statement.replace("{}", table));
  }

  private void awaitView(String condition) throws InterruptedException {
    String query = "SELECT 1 FROM materialized_views() WHERE view_name = '%s_v' AND %s";
    assertTrueEventually(
        () -> !server.query(query.formatted(table, condition)).isEmpty(), condition);
  }

  private void writeTwiceAndLook() {
    var settings = SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";").connectSettings();
    int sent = gateway.statements.size();
    watch.wrote(settings, List.of(table), true, false);
    watch.wrote(settings, List.of(table), true, false);
    assertEquals(List.of(1, sent), List.of(queued.size(), gateway.statements.size()));
    queued.remove().run();
  }

  @Test
  void eachFaultIsNamedOnceAlsoIfItComesLater() throws InterruptedException {
    writeTwiceAndLook();
    sql("UPDATE {} SET v = 2");
    awaitView("view_status = 'invalid'");
    writeTwiceAndLook();
    writeTwiceAndLook();
    assertEquals(List.of(WarningCode.VIEW_INVALID), Warnings.codes(warnings));
    assertEquals(List.of(0L, TargetWatch.INTERVAL_MILLIS, TargetWatch.INTERVAL_MILLIS), delays);
  }

  @Test
  void aLookThatOutlastsItsAppendStillWarns() throws InterruptedException {
    sql("UPDATE {} SET v = 2");
    awaitView("view_status = 'invalid'");
    gateway.rule =
        sent -> {
          gateway.rule = later -> null;
          watch.finish(); // waits in vain for the look that has sent this
          return null;
        };
    writeTwiceAndLook();
    assertEquals(1, warnings.size(), warnings::toString);
  }

  @Test
  void theFirstBatchWaitsForItsLook() throws InterruptedException {
    var settings = SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";").connectSettings();
    watch.wrote(settings, List.of(table), true, false);
    Thread batch = new Thread(watch::awaitFirstLook);
    batch.start();
    Set<Thread.State> settled = Set.of(Thread.State.TIMED_WAITING, Thread.State.TERMINATED);
    Thread.State state = batch.getState();
    for (; !settled.contains(state); state = batch.getState()) {
      Thread.yield();
    }
    queued.remove().run();
    batch.join();
    assertEquals(Thread.State.TIMED_WAITING, state);
  }

  @Test
  void aUserWhoMayNotListViewsIsLeftAlone() throws InterruptedException {
    sql("UPDATE {} SET v = 2");
    awaitView("view_status = 'invalid'");
    gateway.answer("materialized_views", SqlGateway.Answer.error(400, "Access denied"));
    writeTwiceAndLook();
    writeTwiceAndLook();
    assertEquals(List.of(), warnings);
    assertTrue(delays.get(1) > TargetWatch.INTERVAL_MILLIS);
  }
}
