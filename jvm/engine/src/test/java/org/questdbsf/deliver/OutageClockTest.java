package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.sender.Sender;

/** A sender that replaces another continues its outage clock. */
class OutageClockTest {
  private static String sinceWhenNoServer(OutageClock outages) throws Exception {
    Sender sender =
        Senders.builder("127.0.0.1:1", "reconnect_max_duration_millis=100;")
            .outages(outages)
            .errorHandler(error -> {})
            .build();
    // No row is published: a sender that inherits a spent budget may end before it takes one.
    Database.assertTrueEventually(() -> sender.terminalError().isPresent(), "the sender has ended");
    SfException e = assertThrows(SfException.class, sender::checkError);
    assertEquals(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, e.code());
    sender.close();
    return e.getMessage().replaceAll(".*, since (\\S+), after.*", "$1");
  }

  /** Four attempts at a task shall not wait four times as long as one. */
  @Test
  void aSenderThatTakesOverGoesOnWithTheOutage() throws Exception {
    OutageClock outages = new OutageClock();
    String since = sinceWhenNoServer(outages);
    assertEquals(since, sinceWhenNoServer(outages));
    Recorder[] self = new Recorder[1];
    self[0] = new Recorder((session, sequence, n, m) -> self[0].accept(session, sequence, m));
    try (ScriptServer server = new ScriptServer(self[0]);
        Sender sender = Senders.builder(server.address(), "").outages(outages).build()) {
      sender.awaitAcked(Senders.publish(sender, "t", 0, 1));
    }
    assertNotEquals(since, sinceWhenNoServer(outages), "a server was there meanwhile");
  }

  @Test
  void anOutageThatNobodyWatchedIsForgotten() {
    ManualClock clock = new ManualClock();
    OutageClock outages = new OutageClock();
    OutageClock.Start first = outages.begin(clock);
    clock.pass(TimeUnit.SECONDS.toNanos(50));
    outages.tried(clock.nanoTime());
    clock.pass(TimeUnit.SECONDS.toNanos(50));
    assertSame(first, outages.begin(clock));
    clock.pass(TimeUnit.SECONDS.toNanos(61));
    OutageClock.Start second = outages.begin(clock);
    assertNotSame(first, second);
    assertEquals(first.at().plusSeconds(161), second.at());
  }
}
