package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.qwp.decode.QwpMessage;
import org.questdbsf.sender.Sender;
import org.questdbsf.status.SenderState.Kind;

/** Senders with a budget take turns on the connections that it allows. */
class TurnsTest implements ScriptServer.Script {
  /** Leaves one connection for the driver, one for SQL, and one for rows. */
  private static final ConnectionBudget ONE = new ConnectionBudget(3, 1);

  private final AtomicReference<ConnectionBudget> budget = new AtomicReference<>(ONE);
  private final List<Sender> senders = new ArrayList<>();
  private final AtomicInteger peak = new AtomicInteger();
  private final List<Runnable> heldOks = new ArrayList<>();
  private final ScriptServer server = new ScriptServer(this);
  private volatile boolean holds;
  private volatile boolean down;
  private volatile long delayMillis;

  TurnsTest() throws InterruptedException {}

  @Override
  public ScriptServer.Upgrade upgrade(int connection) {
    peak.accumulateAndGet(open() + 1, Math::max);
    return down ? ScriptServer.Upgrade.refuse(503) : ScriptServer.Upgrade.accept();
  }

  @Override
  public void message(ScriptServer.Session session, long sequence, QwpMessage message) {
    if (holds) {
      heldOks.add(() -> session.ok(sequence));
    } else {
      session.later(delayMillis, () -> session.ok(sequence));
    }
  }

  private int open() {
    return (int) server.open.stream().filter(ScriptServer.Session::isOpen).count();
  }

  private Sender sender(String keys) throws InterruptedException {
    senders.add(
        Senders.builder(server.address(), keys)
            .admission(AdmissionCheck.ADMIT_ALL)
            .connections(budget::get)
            .build());
    return senders.get(senders.size() - 1);
  }

  private void releaseOks() throws InterruptedException {
    server.run(() -> {
      holds = false;
      heldOks.forEach(Runnable::run);
    });
  }

  @AfterEach
  void end() throws InterruptedException {
    senders.forEach(Sender::discard);
    server.close();
  }

  @Test
  void manySendersStayWithinTheirShareAndSendEachFrameOnce() throws Exception {
    budget.set(new ConnectionBudget(16, 3));
    for (int i = 0; i < 12; i++) {
      sender("");
    }
    for (int frame = 0; frame < 20; frame++) {
      for (int i = 0; i < senders.size(); i++) {
        Senders.publish(senders.get(i), "t" + i, frame, frame + 1);
      }
    }
    for (int i = 0; i < senders.size(); i++) {
      Sender sender = senders.get(i);
      sender.awaitAcked(sender.publishedFsn());
      assertEquals(20, server.transactions.get("t" + i));
      assertEquals(0, sender.counters().framesReplayed() + sender.counters().reconnectAttempts());
    }
    assertEquals(3, peak.get());
  }

  @Test
  void aLaneThatOpensDuringAnOutageCountsAReconnect() throws Exception {
    Sender first = sender("");
    first.awaitAcked(Senders.publish(first, "first", 0, 1));
    first.close();
    down = true;
    Sender late = sender("initial_connect_retry=async;");
    long fsn = Senders.publish(late, "second", 0, 1);
    assertTrueEventually(() -> late.counters().reconnectAttempts() > 0, "it tries again");
    down = false;
    late.awaitAcked(fsn);
    assertEquals(1, late.counters().reconnectsSucceeded());
  }

  @Test
  void waitingIsCountedAndIsNoOutage() throws Exception {
    holds = true;
    Sender holder = sender("");
    Senders.publish(holder, "first", 0, 1);
    assertTrueEventually(() -> holder.counters().framesSent() == 1, "the frame is sent");
    Sender waiter = sender("reconnect_max_duration_millis=50;");
    final long fsn = Senders.publish(waiter, "second", 0, 1);
    assertTrueEventually(() -> waiter.counters().connectionWaitMillis() > 200, "it waits");
    assertEquals(Kind.OK, waiter.state().kind());
    assertEquals(1, server.connections());
    releaseOks();
    waiter.awaitAcked(fsn);
    assertEquals(1, server.transactions.get("first"));
    assertEquals(1, peak.get());
  }

  @Test
  void aSenderThatIsNeverDrainedMakesRoom() throws Exception {
    delayMillis = 100;
    Sender busy = sender("");
    busy.awaitAcked(Senders.publish(busy, "busy", 0, 1));
    long last = Senders.publish(busy, "busy", 1, 2);
    Sender other = sender("");
    long fsn = Senders.publish(other, "other", 0, 1);
    while (!other.awaitAcked(fsn, 5)) {
      last = Senders.publish(busy, "busy", last + 1, last + 2);
    }
    busy.awaitAcked(last);
    assertEquals(last + 1, server.transactions.get("busy"));
    assertEquals(0, busy.counters().framesReplayed());
  }

  @Test
  void theExecutorsLeaveRoomForTheDriversCommit() {
    // The driver has one connection for SQL and two for a commit. The executor has one for SQL.
    assertEquals(8, new ConnectionBudget(12, 1).webSockets());
    assertEquals(1, ONE.webSockets());
  }

  @Test
  void theShareFollowsTheNumberOfExecutors() throws Exception {
    budget.set(new ConnectionBudget(13, 1));
    for (int i = 0; i < 4; i++) {
      Sender sender = sender("");
      sender.awaitAcked(Senders.publish(sender, "t" + i, 0, 1));
    }
    assertEquals(4, open());
    budget.set(new ConnectionBudget(17, 4));
    for (Sender sender : senders) {
      sender.awaitAcked(Senders.publish(sender, "more" + senders.indexOf(sender), 0, 1));
    }
    assertTrueEventually(() -> open() <= 2, "two of them leave");
  }

  @Test
  void whereExecutorsOutnumberTheBudgetAnIdleOneHasNoConnection() throws Exception {
    budget.set(new ConnectionBudget(12, 100));
    Sender sender = sender("");
    for (int frame = 0; frame < 3; frame++) {
      sender.awaitAcked(Senders.publish(sender, "t", frame, frame + 1));
      assertTrueEventually(() -> open() == 0, "it disconnects");
    }
    assertEquals(3, server.connections());
    assertEquals(Kind.OK, sender.state().kind());
  }

  @Test
  void everySenderLearnsOfAnOutage() throws Exception {
    down = true;
    for (int i = 0; i < 3; i++) {
      Senders.publish(sender(""), "t" + i, 0, 1);
    }
    for (Sender sender : senders) {
      assertTrueEventually(() -> sender.state().attempts() > 1, "it has tried");
    }
    down = false;
    for (Sender sender : senders) {
      assertTrue(sender.awaitAcked(0, 20_000));
    }
  }
}
