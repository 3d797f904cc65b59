package org.questdbsf.deliver;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.reject.Category;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Drains a ring to QuestDB; one daemon thread per running sender or drainer.
 *
 * <pre>
 *   connecting ──connected, admitted──▶ catching up ──▶ sending ──stop──▶ draining ──▶ ended
 *       ▲                                   │              │
 *       └───────── lost, NACK, silence ─────┴──────────────┤
 *                                                          └──terminal──▶ failed
 * </pre>
 *
 * <ol>
 *   <li><b>connecting</b> ({@link Connector}): the {@link ConnectionTurn}, hosts, back-off, pacing,
 *       admission check, head frame.
 *   <li><b>catching up</b> ({@link FrameTransmitter}): sends earlier symbols before the first frame
 *       of a connection.
 *   <li><b>sending</b> ({@link FrameTransmitter}): sends the ring's frames, starting at {@code
 *       ackedFsn + 1}.
 *   <li><b>draining</b>: sends only a close frame and processes the remaining acknowledgements.
 *   <li><b>failed</b>: a {@link TerminalFailure} is latched; frames stay in the ring.
 *   <li>Mailbox: <i>reply</i> (OK, durable ack: {@link AckTracker}; NACK: {@link RefusalHandler}),
 *       <i>closed</i> ({@link RefusalHandler}), and wake-ups: published, writable, stop.
 *   <li>Events from an abandoned connection are recognised by its number and ignored.
 *   <li>The watermark moves only by acknowledgements, by a drop, and past an aborted transaction.
 *   <li>Time: {@link KeepaliveMonitor} bounds each wait; every other wait has an event that ends
 *       it.
 *   <li>Stop interrupts the thread only while it connects or runs the admission check, never during
 *       file I/O.
 * </ol>
 */
final class SendLoop {
  private static final Logger LOG = EscapingLogger.of(SendLoop.class);
  private static final long JOIN_MILLIS = 30_000;

  private final SendLoopContext context;
  private final Mailbox mailbox = new Mailbox();
  private final StopSignal stopSignal;
  private final NoProgressLog noProgress;
  private final ConnectionTurn turn;
  private final Connector connector;
  private final FrameTransmitter transmitter;
  private final Thread thread;

  SendLoop(
      SendLoopContext context,
      ReconnectPacer pacer,
      OutageClock outages,
      Supplier<ConnectionBudget> budget) {
    this.context = context;
    this.stopSignal = new StopSignal(mailbox, context.clock());
    this.noProgress = new NoProgressLog(context);
    this.turn = new ConnectionTurn(context, budget, mailbox, stopSignal, noProgress);
    this.connector = new Connector(context, mailbox, stopSignal, pacer, outages, turn, noProgress);
    this.transmitter =
        new FrameTransmitter(context, mailbox, stopSignal, connector, turn, noProgress);
    LogContext log = LogContext.current().withSlot(context.name());
    this.thread = new Thread(() -> run(log), "questdb-sf-send-" + context.name());
    this.thread.setDaemon(true);
    context.ring().onPublished(mailbox::wake);
  }

  void start() {
    thread.start();
  }

  private void run(LogContext log) {
    try (var scope = log.open()) {
      while (!stopSignal.stopping()) {
        runConnection();
      }
    } catch (TerminalFailure failure) {
      fail(failure);
    } catch (SfException e) {
      fail(context.failure(e.code(), Category.LOCAL_FAILURE, e.getMessage(), null, e));
    } catch (RuntimeException | Error e) {
      String text = "unexpected: " + e;
      fail(context.failure(ErrorCode.INTERNAL_FAULT, Category.LOCAL_FAILURE, text, null, e));
    } finally {
      noProgress.close();
      context.progress().ended();
    }
  }

  private void runConnection() throws TerminalFailure {
    try {
      try {
        takeTurn();
      } catch (Disconnect disconnect) {
        connector.lost(disconnect);
      }
    } catch (InterruptedException e) {
      LOG.debug(
          "sender '{}': interrupted{}", context.name(), stopSignal.stopping() ? " to stop" : "");
    }
  }

  private void takeTurn() throws Disconnect, TerminalFailure, InterruptedException {
    try {
      serve(connector.connect());
    } finally {
      turn.release();
    }
  }

  private void serve(AdmittedConnection admitted)
      throws Disconnect, TerminalFailure, InterruptedException {
    try {
      transmitter.serve(admitted);
    } finally {
      // Stop reading from the connection. It is already closed if the loop is stopping.
      admitted.connection().abort();
    }
  }

  private void fail(TerminalFailure failure) {
    LOG.debug("sender '{}' stops", context.name(), failure);
    // Latch first, so that a handler that queries the sender sees the error.
    context.progress().failed(failure);
    context.ring().endAppending(failure.toException(context.name()));
    context.inbox().offer(failure.error());
  }

  /** Asks the loop to stop; returns at once. Any thread. */
  void stop(StopSignal.Stop how) {
    stopSignal.stop(how);
  }

  /**
   * Waits for the thread to exit. Only then may the ring and slot be closed. Keeps waiting if
   * interrupted, and restores the interrupt flag.
   *
   * @return false on timeout; the ring and slot must then stay open
   */
  boolean join() {
    boolean interrupted = false;
    Clock clock = context.clock();
    long end = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(JOIN_MILLIS);
    while (thread.isAlive() && thread != Thread.currentThread()) {
      long left = TimeUnit.NANOSECONDS.toMillis(end - clock.nanoTime());
      if (left <= 0) {
        break;
      }
      try {
        thread.join(left);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }
}
