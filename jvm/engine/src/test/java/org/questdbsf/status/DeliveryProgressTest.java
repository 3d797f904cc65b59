package org.questdbsf.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.questdbsf.error.CauseKind;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.status.SenderState.Kind;

/** Tests the state that a sender reports while it connects, waits and is refused. */
class DeliveryProgressTest {
  private final ManualClock clock = new ManualClock();
  private final DeliveryProgress progress = new DeliveryProgress("s", clock);

  private void reconnecting(int attempts) {
    progress.reconnecting(clock.now(), "refused", CauseKind.OTHER, "h:1", attempts);
  }

  @Test
  void isNotOkBeforeAServerHasAnswered() {
    reconnecting(0);
    assertEquals(Kind.RECONNECTING, progress.state().kind());
    assertEquals(DeliveryProgress.NOT_CONNECTED_YET, progress.state().cause());
    reconnecting(1);
    assertEquals(Kind.RECONNECTING, progress.state().kind());
    progress.connected("h:1");
    assertEquals(Kind.OK, progress.state().kind());
    reconnecting(0);
    assertEquals(Kind.RECONNECTING, progress.state().kind(), "a connection was lost");
  }

  @Test
  void aDegradedStateLastsUntilAFrameIsAcknowledged() {
    progress.connected("h:1");
    progress.unanswered(TimeUnit.SECONDS.toNanos(7), "h:1");
    assertEquals(Kind.UNANSWERED, progress.state().kind());
    assertEquals(clock.now().minusSeconds(7), progress.state().since());
    reconnecting(0);
    progress.connected("h:1");
    assertEquals(Kind.UNANSWERED, progress.state().kind(), "a connection acknowledges nothing");
    progress.refusing("no", "h:1");
    assertEquals(Kind.REJECTING, progress.state().kind());
    progress.progressed();
    assertEquals(Kind.OK, progress.state().kind());
  }

  /** Backpressure is derived from the OK state, and its advice from the kind of the cause. */
  @ParameterizedTest
  @EnumSource
  void theKindOfACauseEndsWithItsTrouble(CauseKind kind) {
    progress.reconnecting(clock.now(), "rejected", kind, "h:1", 1);
    progress.connected("h:1");
    assertEquals(CauseKind.OTHER, progress.state().causeKind());
    progress.waitsForLookup(1, "rejected", kind, "h:1");
    progress.connected("h:1");
    assertEquals(kind, progress.state().causeKind());
    progress.progressed();
    assertEquals(CauseKind.OTHER, progress.state().causeKind());
  }
}
