package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.ErrorInbox;
import org.questdbsf.status.PublishTimestamps;
import org.questdbsf.status.SenderCounters;

/** Tests the deferred groups that other clients leave in slots, using a memory ring. */
class DeferredGroupsTest {
  private final SegmentRing ring =
      SegmentRing.memory(
          new RingSettings(1 << 16, Durability.MEMORY, 5000, 0, 2),
          new SegmentBudget(1 << 20).open(1 << 16),
          SegmentKeeper.of(EngineContext.shared()));
  private final SymbolDictionary dictionary = new SymbolDictionary();
  private final List<Long> buried = new CopyOnWriteArrayList<>();
  private SendLoop loop;
  private SendLoopContext context;

  @AfterEach
  void close() {
    if (loop != null) {
      loop.stop(StopSignal.Stop.DISCARD);
      assertTrue(loop.join());
    }
    ring.close();
  }

  /** Appends a self-sufficient frame with one row. */
  private void append(long number, boolean deferred) throws InterruptedException {
    TableBlock block = new TableBlock("t", dictionary, 127);
    Senders.addRow(block, number);
    block.column("other", QwpType.LONG).putLong(1);
    MessageEncoder encoder = new MessageEncoder();
    encoder.encode(block, 0, 1, dictionary, 0, dictionary.size());
    if (deferred) {
      encoder.array()[5] |= MessageHeader.FLAG_DEFER_COMMIT;
    }
    ring.append(encoder.array(), 0, encoder.length(), -1, () -> "");
  }

  private void start(ScriptServer server, String keys) throws InterruptedException {
    SenderCounters counters = new SenderCounters();
    ReplayPlan plan = new ReplayPlan(ring, List.of());
    SenderBuilder builder = Senders.builder(server.address(), keys);
    context =
        new SendLoopContext(
            EngineContext.shared(),
            "foreign",
            ring,
            plan.epochs(false),
            plan,
            new AtomicReference<>(),
            null,
            builder.config,
            ConfigPreset.ENGINE,
            AdmissionCheck.ADMIT_ALL,
            (slot, fsn, frame, error) -> {
              buried.add(fsn);
              return "there";
            },
            counters,
            new DeliveryProgress("foreign", Clock.SYSTEM),
            new PublishTimestamps(System.nanoTime()),
            new FrameSizeLimit(ring.maxFrameBytes(), 1, 0, cap -> {}),
            new ErrorInbox(
                "foreign", 16, error -> {}, error -> {}, counters, EngineContext.shared()),
            note -> {});
    loop = new SendLoop(context, new ReconnectPacer(10_000), new OutageClock(), null);
    loop.start();
  }

  private void awaitAcked(long fsn) throws InterruptedException {
    context.progress().await(() -> ring.ackedFsn() >= fsn, -1);
  }

  @Test
  void anOkInsideAGroupReachesOnlyToTheFrameBeforeIt() throws Exception {
    append(0, false);
    append(1, true);
    append(2, true);
    append(3, false);
    List<Long> acked = new CopyOnWriteArrayList<>();
    Recorder[] self = new Recorder[1];
    self[0] =
        new Recorder((session, sequence, n, message) -> {
          acked.add(ring.ackedFsn());
          if (self[0].connection() == 0 && n == 2) {
            session.ok(sequence); // as servers before 10.0.0 did
            session.closeWith(1000, "before the commit");
          } else if (self[0].connection() > 0) {
            session.ok(sequence);
          }
        });
    try (ScriptServer server = new ScriptServer(self[0])) {
      start(server, "");
      awaitAcked(3);
      // Only frame 0 was settled: the whole group is sent again.
      assertEquals(List.of(1L, 2L, 3L), self[0].connections.get(1));
    }
  }

  @Test
  void anUncommittedTailIsRetiredAndNeverSent() throws Exception {
    append(0, false);
    append(1, true);
    append(2, true);
    Recorder[] self = new Recorder[1];
    self[0] = new Recorder((session, sequence, n, m) -> self[0].accept(session, sequence, m));
    try (ScriptServer server = new ScriptServer(self[0])) {
      start(server, "");
      assertEquals(2, context.plan().appendAfter());
      awaitAcked(2);
      assertEquals(context.plan().bytes(), context.counters().bytesSettled.sum());
      append(3, false);
      awaitAcked(3);
      assertEquals(List.of(0L, 3L), self[0].all());
      assertEquals(2, context.counters().framesDropped());
    }
  }

  @Test
  void theTailWaitsForWhatIsBeforeIt() throws Exception {
    append(0, false);
    append(1, true);
    Recorder silent = new Recorder((session, sequence, n, m) -> {});
    try (ScriptServer server = new ScriptServer(silent)) {
      start(server, "");
      assertTrueEventually(() -> silent.all().size() == 1, "the first frame is sent");
      assertEquals(-1, ring.ackedFsn());
      server.run(() -> server.open.get(0).ok(0));
      awaitAcked(1);
    }
  }

  @Test
  void aGroupIsDroppedAsAWhole() throws Exception {
    append(0, false);
    append(1, true);
    append(2, true);
    append(3, false);
    append(4, false);
    Recorder[] self = new Recorder[1];
    self[0] =
        new Recorder((session, sequence, n, message) -> {
          if (n == 2) {
            session.nack(0x03, sequence, "no");
          } else if (!message.deferred()) {
            session.ok(sequence);
          }
        });
    try (ScriptServer server = new ScriptServer(self[0])) {
      start(server, "");
      awaitAcked(4);
      assertEquals(List.of(1L, 2L, 3L), buried);
      assertEquals(3, context.counters().rowsDropped());
      assertTrue(self[0].all().contains(4L));
    }
  }

  @Test
  void stopAndWaitSendsAGroupWhole() throws Exception {
    append(0, false);
    append(1, true);
    append(2, false);
    append(3, false);
    Recorder[] self = new Recorder[1];
    self[0] =
        new Recorder((session, sequence, n, message) -> {
          if (self[0].connection() == 0 && n == 3) {
            session.nack(0x06, sequence, "later");
          } else if (self[0].connection() > 0 && !message.deferred()) {
            session.ok(sequence);
          }
        });
    try (ScriptServer server = new ScriptServer(self[0])) {
      start(server, "on_internal_error=retry;");
      awaitAcked(3);
      assertEquals(List.of(0L, 1L, 2L, 3L), self[0].connections.get(1));
    }
  }

  @Test
  void planOfARingWithoutGroups() throws Exception {
    append(0, false);
    append(1, false);
    ReplayPlan plan = new ReplayPlan(ring, List.of());
    SymbolDictionary read = plan.epochs(false).current();
    assertEquals(-1, plan.appendAfter());
    assertEquals(2, read.size());
    assertEquals(1, plan.boundary(1));
    assertFalse(plan.isRetired(1));
  }

  @Test
  void aFrameThatGivesAnIdAnotherMeaningBeginsADictionary() throws Exception {
    append(0, false);
    SymbolDictionary other = new SymbolDictionary();
    TableBlock block = new TableBlock("t", other, 127);
    Senders.addRow(block, 7);
    MessageEncoder encoder = new MessageEncoder();
    encoder.encode(block, 0, 1, other, 0, 1);
    ring.append(encoder.array(), 0, encoder.length(), -1, () -> "");
    ReplayPlan plan = new ReplayPlan(ring, List.of());
    SymbolEpochs epochs = plan.epochs(false);
    SymbolDictionary read = epochs.current();
    assertEquals(List.of(false, true), List.of(epochs.begins(0), epochs.begins(1)));
    assertEquals(-1, plan.appendAfter(), "new frames need not wait");
    assertEquals("s7", new String(read.utf8(0), StandardCharsets.UTF_8));
  }
}
