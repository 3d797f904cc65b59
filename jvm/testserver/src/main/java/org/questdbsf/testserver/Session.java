package org.questdbsf.testserver;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.qwp.decode.ConnectionSymbols;
import org.questdbsf.qwp.decode.MalformedMessageException;
import org.questdbsf.qwp.decode.MessageDecoder;
import org.questdbsf.qwp.decode.QwpMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes, applies and acknowledges one connection's messages in order, subject to the script.
 *
 * <p>The event loop only posts events. A pool thread handles them one at a time. After an error
 * reply, messages are discarded until the client closes.
 */
final class Session {
  /** A healthy server sends an ack as soon as this many messages are committed. */
  static final int MESSAGES_AN_ACK = 8;

  private static final Logger LOG = LoggerFactory.getLogger(Session.class);
  private static final int SERVER_FAULT = 1011;
  private static final long QUEUE_HIGH_BYTES = 16L << 20;
  private static final long QUEUE_LOW_BYTES = 4L << 20;

  private final Script script;
  private final PortCounters counters;
  private final Executor executor;
  private final SessionOutput output;
  private final String durableGrant; // null for none
  private final MessageDecoder decoder = new MessageDecoder(new ConnectionSymbols());
  private final MessageApplier applier;

  private final Queue<Runnable> inbox = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicLong unackedRows = new AtomicLong();

  // The fields below are confined to the thread that runs the inbox.
  private long nextSequence;
  private long committedSequence = -1;
  private CommitBatch batch = new CommitBatch();
  private Tally group = Tally.NONE;
  private Tally pending = Tally.NONE;
  // The latest number, not the highest: a table that was dropped and recreated restarts its count.
  private Map<String, Long> pendingTables = new LinkedHashMap<>();
  private Map<String, Long> durableTables = new LinkedHashMap<>();
  private boolean failed;
  private boolean ended;
  private CutWatch close;
  private CutWatch drop;

  Session(
      Script script,
      PortCounters counters,
      Executor executor,
      SessionOutput output,
      ConnectionTables tables,
      String durableGrant) {
    this.script = script;
    this.counters = counters;
    this.executor = executor;
    this.output = output;
    this.durableGrant = durableGrant;
    this.applier = new MessageApplier(tables);
    this.close = new CutWatch(script.close(), 0);
    this.drop = new CutWatch(script.drop(), 0);
  }

  /** Handles a binary frame. */
  void message(byte[] bytes) {
    if (queuedBytes.addAndGet(bytes.length) > QUEUE_HIGH_BYTES) {
      output.reading(false);
    }
    post(() -> {
      handle(bytes);
      if (queuedBytes.addAndGet(-bytes.length) < QUEUE_LOW_BYTES) {
        output.reading(true);
      }
    });
  }

  /** Called when all available input has been read. */
  void endOfRead() {
    post(() -> {
      // What arrived while a real server was busy would all come in its next read.
      if (batch.messages().isEmpty() || queuedBytes.get() == 0) {
        applyBatch();
        acknowledge(false);
      }
    });
  }

  /** Handles a PING: sends the pending ack, then the PONG. */
  void ping(byte[] payload) {
    post(() -> {
      counters.pings.incrementAndGet();
      applyBatch();
      acknowledge(true);
      output.pong(payload);
    });
  }

  /** Closes the connection after the client's CLOSE or a protocol violation. */
  void close(int code, String reason) {
    post(() -> {
      applyBatch();
      acknowledge(true);
      output.close(code, reason);
      ended = true;
    });
  }

  /** Called when the connection has closed. */
  void gone() {
    post(() -> {
      ended = true;
      counters.abandoned(unackedRows.getAndSet(0));
      applier.close();
    });
  }

  /** Called when the connection opens and whenever the script changes. */
  void scriptChanged() {
    post(() -> {
      acknowledge(script.ackEvery() == 0);
      cutIfDue();
    });
  }

  /** Called from any thread just before an ack is sent. */
  void acked(Tally tally) {
    unackedRows.addAndGet(-tally.rows());
    counters.acked(tally);
  }

  private void post(Runnable event) {
    inbox.add(event);
    if (scheduled.compareAndSet(false, true)) {
      executor.execute(this::runInbox);
    }
  }

  private void runInbox() {
    do {
      for (Runnable event = inbox.poll(); event != null; event = inbox.poll()) {
        run(event);
      }
      scheduled.set(false);
    } while (!inbox.isEmpty() && scheduled.compareAndSet(false, true));
  }

  /** Runs an event. An internal error closes the connection with a reason, so no client hangs. */
  private void run(Runnable event) {
    try {
      event.run();
    } catch (RejectedExecutionException e) {
      // A server that stops ends its event loops before its sessions, so a reply finds no loop.
      // The inbox must go on, because its last event gives the writers back to QuestDB.
      ended = true;
    } catch (RuntimeException | AssertionError e) {
      LOG.error("session ends: fault of the test server", e);
      ended = true;
      post(() -> output.close(SERVER_FAULT, String.valueOf(e)));
    }
  }

  private void handle(byte[] bytes) {
    if (failed || ended) {
      return;
    }
    nextSequence++;
    try {
      QwpMessage message = decode(bytes);
      NackRule refusal = script.refusalOf(message);
      if (refusal != null) {
        throw new RefusedException(refusal.status(), refusal.message());
      }
      if (!batch.messages().isEmpty() && !batch.takes(message, bytes.length, script)) {
        applyBatch();
        acknowledge(false);
      }
      batch.add(message, bytes.length);
      if (message.deferred() || !batchMayGrow()) {
        applyBatch();
      }
      if (!failed) {
        cutIfDue();
      }
    } catch (RefusedException e) {
      applyBatch();
      refuse(e);
    }
  }

  /** A script that counts messages gets its acks at the same counts from every release. */
  private boolean batchMayGrow() {
    boolean counts = script.ackEvery() > 0 || script.close() != null || script.drop() != null;
    long unacknowledged = pending.messages() + batch.messages().size();
    return script.like() == Release.V10_2
        && group.messages() == 0
        && (!counts || unacknowledged < Math.max(MESSAGES_AN_ACK, script.ackEvery()));
  }

  private void applyBatch() {
    List<QwpMessage> messages = batch.messages();
    batch = new CommitBatch();
    apply(messages);
  }

  private void apply(List<QwpMessage> messages) {
    if (messages.isEmpty() || failed || ended) {
      return;
    }
    for (int i = 0; i < messages.size(); i++) {
      try {
        applier.append(messages.get(i));
      } catch (RefusedException e) {
        // A writer can only roll back all its rows, so the good messages are appended again.
        applier.close();
        apply(messages.subList(0, i));
        refuse(e);
        return;
      }
    }
    if (messages.get(0).deferred()) {
      group = group.plus(Tally.of(messages.get(0)));
    } else {
      commit(messages);
    }
  }

  /** If a table fails, refuses the first message that has rows left uncommitted. */
  private void commit(List<QwpMessage> messages) {
    boolean closesGroup = group.messages() > 0;
    Set<String> done = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    try {
      applier.commit((table, txn) -> {
        pendingTables.put(table, txn);
        done.add(table);
      });
    } catch (RefusedException e) {
      messages.stream()
          .limit(messages.size() - 1L)
          .takeWhile(message -> done.containsAll(Tally.of(message).rowsByTable().keySet()))
          .forEach(this::committed);
      refuse(e);
      return;
    }
    messages.forEach(this::committed);
    if (closesGroup || pending.messages() >= MESSAGES_AN_ACK) {
      acknowledge(false);
    }
  }

  private QwpMessage decode(byte[] bytes) throws RefusedException {
    try {
      return decoder.decode(bytes, 0, bytes.length);
    } catch (MalformedMessageException e) {
      int status =
          e.reason() == MalformedMessageException.Reason.DICTIONARY_GAP
              ? RefusedException.DICTIONARY_GAP
              : RefusedException.PARSE_ERROR;
      throw new RefusedException(status, e.getMessage());
    }
  }

  private void committed(QwpMessage message) {
    group = group.plus(Tally.of(message));
    committedSequence += group.messages();
    counters.received(group);
    unackedRows.addAndGet(group.rows());
    pending = pending.plus(group);
    group = Tally.NONE;
  }

  /** Refuses the first message that is neither committed nor deferred. */
  private void refuse(RefusedException e) {
    if (failed) {
      return;
    }
    long sequence = committedSequence + group.messages() + 1;
    acknowledge(true);
    failed = true;
    applier.close();
    counters.nacks.incrementAndGet();
    output.reply(Replies.error(e.status(), sequence, e.getMessage()), Tally.NONE);
  }

  /** Sends an OK for all committed messages, unless the script holds or batches acks. */
  private void acknowledge(boolean now) {
    if (ended || failed || script.acksHeld()) {
      return;
    }
    if (pending.messages() > 0 && (now || pending.messages() >= script.ackEvery())) {
      output.reply(Replies.ok(committedSequence, pendingTables), pending);
      if ("local,replicated".equals(durableGrant)) {
        output.reply(Replies.durable(true, pendingTables), Tally.NONE);
      }
      if (durableGrant != null) {
        pendingTables.forEach((table, txn) -> durableTables.merge(table, txn, Math::max));
      }
      pending = Tally.NONE;
      pendingTables = new LinkedHashMap<>();
    }
    if (!durableTables.isEmpty() && !script.durableAcksHeld()) {
      output.reply(Replies.durable("local".equals(durableGrant), durableTables), Tally.NONE);
      durableTables = new LinkedHashMap<>();
    }
  }

  private void cutIfDue() {
    close = close.follow(script.close(), nextSequence);
    drop = drop.follow(script.drop(), nextSequence);
    if (ended) {
      return;
    }
    if (drop.isDue(nextSequence)) {
      applyBatch();
      ended = true;
      output.reset();
    } else if (close.isDue(nextSequence)) {
      applyBatch();
      ended = true;
      CutRule rule = close.cut.rule();
      output.close(rule.code(), rule.reason());
    }
  }

  /** A script rule and this connection's message count when the rule was set. */
  private record CutWatch(Script.Cut cut, long from) {
    private CutWatch follow(Script.Cut current, long messages) {
      return current == cut ? this : new CutWatch(current, messages);
    }

    private boolean isDue(long messages) {
      return cut != null && messages - from >= cut.rule().afterMessages() && cut.take();
    }
  }
}
