package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.admission.TableWatch.Lookup;
import org.questdbsf.admission.TableWatch.LookupResult;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.admission.TableWatch.Query;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Logs;
import org.questdbsf.fixture.RawServer.Request;
import org.questdbsf.fixture.Senders;
import org.questdbsf.sender.Sender;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.SenderState;
import org.questdbsf.testserver.Release;

/** SQL is refused while the WebSocket stays well. */
class RefusedLookupsTest extends WithOwnClock {
  /** Refuses SQL between a frame and its OK. */
  private long refuseBeforeOk(Sender sender, int status) throws Exception {
    create(table);
    deliver(sender, table);
    server.script().holdAcks(true);
    long fsn = publish(sender, table);
    server.awaitRows(table, 2);
    server.script().httpStatus(status).holdAcks(false);
    return fsn;
  }

  private static void awaitShown(Sender sender, int status) throws InterruptedException {
    assertTrueEventually(
        () -> String.valueOf(sender.state().cause()).contains("HTTP " + status), "the cause");
    assertEquals(SenderState.Kind.UNANSWERED, sender.state().kind());
    boolean isDenied = status == 401 || status == 403;
    assertEquals(isDenied, sender.state().causeKind() == CauseKind.LOGIN);
  }

  @ParameterizedTest
  @ValueSource(ints = {429, 503})
  void theConnectionAndItsOksAreKept(int status) throws Exception {
    server.script().like(Release.V10_0);
    try (Sender sender = builder("ack_timeout_millis=120000;").build()) {
      refuseBeforeOk(sender, status);
      awaitShown(sender, status);
      for (int skipped = 0; skipped <= 120; skipped += 40) {
        long pings = server.counters().pings();
        clock.skipSeconds(40);
        assertTrueEventually(() -> server.counters().pings() > pings, "a PING");
      }
      final long fsn = publish(sender, table);
      server.script().httpStatus(0);
      sender.awaitAcked(fsn);
      assertEquals(0, sender.counters().reconnectAttempts());
      assertEquals(SenderState.Kind.OK, sender.state().kind());
    }
    assertOnce(table, 3);
  }

  @Test
  void aSecretThatCannotBeReadIsATroubleOfTheLogin() throws Exception {
    try (Sender sender =
        Senders.builder("127.0.0.1:" + server.port(), "token=${env:QUESTDB_SF_NOT_SET};").build()) {
      assertTrueEventually(() -> sender.state().causeKind() == CauseKind.LOGIN, "the kind");
    }
  }

  @Test
  void aLookupWithoutAnAnswerShowsBeforeItsTimeOut() {
    DeliveryProgress progress = new DeliveryProgress("s", clock);
    progress.connected("db:9000");
    progress.looksUp(true);
    assertEquals(SenderState.Kind.OK, progress.state().kind());
    clock.skipSeconds(6);
    assertEquals(SenderState.Kind.UNANSWERED, progress.state().kind());
    progress.looksUp(false);
    assertEquals(SenderState.Kind.OK, progress.state().kind());
  }

  @Test
  void theBudgetEndsTheWaitWithItsCauseAndNoStoredRowIsCalledLost() throws Exception {
    server.script().like(Release.V10_0);
    try (Sender sender =
        builder("reconnect_max_duration_millis=60000;ack_timeout_millis=600000;").build()) {
      long fsn = refuseBeforeOk(sender, 429);
      awaitShown(sender, 429);
      clock.skipSeconds(60);
      SfException e = assertThrows(SfException.class, () -> sender.awaitAcked(fsn + 1));
      assertEquals(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, e.code());
      assertTrue(e.getMessage().contains("HTTP 429"), e.getMessage());
    }
    assertOnce(table, 2);
  }

  @Test
  void aLookupThatSucceedsAfterTheBudgetStillEndsTheWait() throws Exception {
    create(table);
    TableWatch slowToRecover =
        new TableWatch() {
          private int answers;

          @Override
          public OptionalLong dueSince(String name, boolean quiet, long now) {
            return answers < 2 ? OptionalLong.of(now) : OptionalLong.empty();
          }

          @Override
          public Request request(Query query, long now) {
            boolean isRetry = answers == 1;
            return () -> {
              clock.skipSeconds(isRetry ? 120 : 0);
              return answeredAt -> {
                answers++;
                return new Lookup(LookupResult.SAME, now, null);
              };
            };
          }

          @Override
          public Obstacle obstacle(String name) {
            return answers < 2 ? new Obstacle(Obstacle.Kind.FAILURE, "HTTP 503") : null;
          }
        };
    try (Sender sender =
        builder("reconnect_max_duration_millis=60000;ack_timeout_millis=600000;")
            .admission((endpoint, lostAt, notices) -> slowToRecover)
            .build()) {
      deliver(sender, table);
    }
    assertOnce(table, 1);
  }

  @Test
  void aSlotDoesNotKeepAStoredRowForItsNextOwner() throws Exception {
    server.script().like(Release.V10_0);
    try (Sender sender = builder(slot() + "close_flush_timeout_millis=1;").build()) {
      refuseBeforeOk(sender, 503);
      awaitShown(sender, 503);
    }
    server.script().httpStatus(0);
    try (Sender sender = builder(slot()).build()) {
      deliver(sender, table);
    }
    assertOnce(table, 3);
  }

  @ParameterizedTest
  @EnumSource(Release.class)
  void anExpiredLoginWarnsAndGoesOn(Release like) throws Exception {
    server.script().like(like);
    String said =
        Logs.of(() -> {
          try (Sender sender = builder("").build()) {
            refuseBeforeOk(sender, 401);
            clock.skipSeconds(1);
            for (int i = 0; i < 20; i++) {
              publish(sender, table);
            }
            deliver(sender, other);
            assertEquals(0, sender.counters().reconnectAttempts());
          }
        });
    assertTrue(said.contains("HTTP 401"), said);
    assertOnce(table, 22);
    assertOnce(other, 1);
  }

  @Test
  void aTableThatMustBeCreatedWaitsForARenewedLogin() throws Exception {
    try (Sender sender = builder("").build()) {
      deliver(sender, other);
      server.script().httpStatus(401);
      assertFalse(sender.createTable(spec(table)));
      long fsn = publish(sender, table);
      awaitShown(sender, 401);
      server.script().httpStatus(0);
      sender.awaitAcked(fsn);
    }
    assertEquals(
        "ts",
        queryApplied("SELECT designatedTimestamp FROM tables() WHERE table_name = '" + table + "'")
            .get(0)[0]);
  }
}
