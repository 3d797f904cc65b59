package org.questdbsf.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.status.SenderState.Kind;

/** Tests the state that a sender reports while it connects, waits and is refused. */
class StateTest {
  private final ManualClock clock = new ManualClock();
  private final SenderStatus status = new SenderStatus("s", clock);

  private void reconnecting(int attempts) {
    status.reconnecting(clock.now(), "refused", "h:1", attempts);
  }

  @Test
  void theFirstAttemptEverIsNoOutage() {
    reconnecting(0);
    assertEquals(Kind.OK, status.state().kind(), "however long it takes");
    reconnecting(1);
    assertEquals(Kind.RECONNECTING, status.state().kind());
    status.connected("h:1");
    assertEquals(Kind.OK, status.state().kind());
    reconnecting(0);
    assertEquals(Kind.RECONNECTING, status.state().kind(), "a connection was lost");
  }

  @Test
  void nothingAcknowledgedIsNotWellUntilSomethingIs() {
    status.connected("h:1");
    status.unanswered(TimeUnit.SECONDS.toNanos(7), "h:1");
    assertEquals(Kind.UNANSWERED, status.state().kind());
    assertEquals(clock.now().minusSeconds(7), status.state().since());
    reconnecting(0);
    status.connected("h:1");
    assertEquals(Kind.UNANSWERED, status.state().kind(), "a connection acknowledges nothing");
    status.rejecting("no", "h:1");
    assertEquals(Kind.REJECTING, status.state().kind());
    status.progressed();
    assertEquals(Kind.OK, status.state().kind());
  }
}
