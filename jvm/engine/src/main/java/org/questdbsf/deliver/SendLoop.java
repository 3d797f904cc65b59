package org.questdbsf.deliver;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.deliver.core.Action;
import org.questdbsf.deliver.core.DeliveryMachine;
import org.questdbsf.deliver.core.Event;
import org.questdbsf.deliver.core.Link;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * The thread of one sender or drainer. It feeds events to a {@link DeliveryMachine} and performs
 * the machine's actions, and decides nothing about frames itself.
 *
 * <p>A stop interrupts the thread only while it connects or runs the admission check, never during
 * file I/O.
 */
final class SendLoop {
  private static final Logger LOG = EscapingLogger.of(SendLoop.class);
  private static final long JOIN_MILLIS = 30_000;

  /** Replies may arrive faster than they are read, so the machine is polled after this many. */
  private static final int MAILS_PER_POLL = 256;

  /** Between connections the loop wakes this often, to keep the note for the doctor current. */
  private static final long OUTAGE_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private record NettyBuffer(ByteBuf bytes) implements Link.Buffer {
    @Override
    public byte[] array() {
      return bytes.array();
    }

    @Override
    public int offset() {
      return bytes.arrayOffset() + bytes.writerIndex();
    }

    @Override
    public void release() {
      bytes.release();
    }
  }

  private final SendLoopContext context;
  private final Clock clock;
  private final DeliveryMachine machine;
  private final Mailbox mailbox = new Mailbox();
  private final StopSignal stopSignal;
  private final NoProgressLog noProgress;
  private final PermitHolder permit;
  private final ReconnectPacer pacer;
  private final OutageClock outages;
  private final Connector connector;
  private final LookupRunner lookups;
  private final Thread thread;
  private volatile boolean renews;

  private QwpConnection connection; // null between connections
  private int dials; // the number of the last one is that of its connection
  private int mails; // since the last poll
  private StopSignal.Stop stopSeen; // what the machine was last told

  SendLoop(
      SendLoopContext context,
      ReconnectPacer pacer,
      OutageClock outages,
      Supplier<ConnectionBudget> budget) {
    this.context = context;
    this.clock = context.clock();
    this.pacer = pacer;
    this.outages = outages;
    this.machine =
        new DeliveryMachine(
            context.machineParts(budget != null, new SplittableRandom()), clock.nanoTime());
    this.stopSignal = new StopSignal(mailbox, clock);
    this.noProgress = new NoProgressLog(context);
    this.permit = new PermitHolder(context, budget, mailbox, stopSignal, noProgress);
    this.connector = new Connector(context, stopSignal, pacer, permit);
    LogContext log = LogContext.current().withSlot(context.name());
    this.lookups = new LookupRunner(context.engine(), mailbox, log);
    this.thread = new Thread(() -> run(log), "questdb-sf-send-" + context.name());
    this.thread.setDaemon(true);
    context.ring().onPublished(mailbox::wake);
  }

  void start() {
    if (context.order() != null) {
      context.order().join(mailbox::wake);
    }
    thread.start();
  }

  private void run(LogContext log) {
    try (var scope = log.open()) {
      Event result = null;
      while (!machine.state().isFinal()) {
        result = step(result);
      }
    } finally {
      lookups.cancel();
      abort();
      permit.release();
      noProgress.close();
      context.progress().ended();
    }
  }

  /**
   * Takes the result of the last awaited action, or else the next event, and returns the new one.
   */
  private Event step(Event lastResult) {
    Event result = null;
    Event event = orNext(lastResult); // before the time is read
    for (Action action : machine.step(event, clock.nanoTime(), clock.now())) {
      try {
        if (connection != null && !(action instanceof Action.Send)) {
          connection.flush(); // every wait is an action, so no frame stays queued
        }
        if (result instanceof Event.Crashed && action instanceof Action.Send send) {
          send.buffer().release();
        } else if (action instanceof Action.Fail fail) {
          fail(fail.failure()); // even after a crash, because the machine takes no further event
        } else if (result == null && action instanceof Action.Awaited awaited) {
          result = await(awaited);
        } else if (result == null) {
          perform(action);
        }
      } catch (RuntimeException | Error e) {
        result = new Event.Crashed(e);
      }
    }
    return result;
  }

  private Event orNext(Event result) {
    try {
      return result != null ? result : nextEvent();
    } catch (RuntimeException | Error e) {
      return new Event.Crashed(e);
    }
  }

  private Event nextEvent() {
    mailbox.forgetWakeUps();
    if (stopSignal.how() != stopSeen) {
      return stopEvent();
    }
    for (Mailbox.Mail mail; mails++ < MAILS_PER_POLL && (mail = mailbox.poll()) != null; ) {
      if (mail.connection() == Mailbox.NO_CONNECTION) {
        return mail.event();
      } else if (connection != null && mail.connection() == dials) {
        connection.replyProcessed(mail.bytes());
        return mail.event();
      }
    }
    mails = 0;
    long now = clock.nanoTime();
    noProgress.check(now);
    if (machine.canLeave() && permit.isRecalled(machine.isStalled(now) || !context.hasRows())) {
      return new Event.PermitRecalled();
    } else if (renews && machine.canLeave()) {
      renews = false;
      if (!context.hasRows()) {
        permit.takeNextEarly();
        return new Event.Renew();
      }
    }
    return connection == null
        ? new Event.Poll(false, 0)
        : new Event.Poll(connection.isWritable(), connection.pongs());
  }

  private Event stopEvent() {
    stopSeen = stopSignal.how();
    return new Event.Stop(stopSeen == StopSignal.Stop.CLOSE);
  }

  private void perform(Action action) {
    if (action instanceof Action.Send send) {
      ByteBuf bytes = ((NettyBuffer) send.buffer()).bytes;
      connection.queue(bytes.writerIndex(bytes.writerIndex() + send.length()));
    } else if (action instanceof Action.Sleep sleep) {
      mailbox.sleep(
          connection == null ? Math.min(sleep.nanos(), OUTAGE_STEP_NANOS) : sleep.nanos());
    } else if (action instanceof Action.Progressed progressed) {
      permit.progressed();
      if (progressed.released()) {
        pacer.progressed();
      }
    } else if (action instanceof Action.LookUp lookUp) {
      lookups.begin(lookUp.request());
    } else if (action instanceof Action.Ping) {
      connection.ping();
    } else if (action instanceof Action.Close close) {
      connection.close(close.waitMillis());
      // The connection reports its end too, unless its event loop is stuck.
      mailbox.eventsOf(dials).onClosed(new CloseInfo(CloseInfo.NONE, "closed", null, false));
    } else if (action instanceof Action.Abort) {
      abort();
    } else if (action instanceof Action.ReleasePermit) {
      permit.release();
    }
  }

  /** An interrupt that is no stop only makes the action begin again. */
  private Event await(Action.Awaited action) {
    while (true) {
      try {
        return attempt(action);
      } catch (InterruptedException e) {
        if (stopSignal.stopping()) {
          return stopEvent();
        }
      }
    }
  }

  private Event attempt(Action.Awaited action) throws InterruptedException {
    if (action instanceof Action.AwaitPermit wanted) {
      return awaitPermit(wanted.failing());
    } else if (action instanceof Action.Dial dial) {
      return dial(dial);
    } else if (action instanceof Action.Admit admit) {
      return admit(admit);
    }
    return save((Action.SaveLetters) action);
  }

  private Event awaitPermit(boolean failing) throws InterruptedException {
    if (permit.take(failing)) {
      return new Event.PermitGranted(null);
    }
    OutageClock.Start start =
        dials == 0 ? outages.begin(clock) : new OutageClock.Start(clock.nanoTime(), clock.now());
    return new Event.PermitGranted(new Event.OutageStart(start.nanos(), start.at()));
  }

  private Event dial(Action.Dial dial) throws InterruptedException {
    noProgress.check(clock.nanoTime());
    outages.tried(clock.nanoTime());
    try {
      connection = connector.dial(dial, mailbox.eventsOf(++dials));
    } catch (ConnectFailure failure) {
      return new Event.ConnectFailed(failure);
    }
    QwpConnection opened = connection;
    context.sizeLimit().seen(dial.host(), opened.maxBatchBytes());
    return new Event.Connected(
        new Link(
            dial.host(),
            opened.maxBatchBytes(),
            opened.durableAck(),
            bytes -> new NettyBuffer(opened.allocate(bytes))));
  }

  private Event admit(Action.Admit admit) throws InterruptedException {
    try {
      TableWatch tables =
          stopSignal.interruptibly(
              () -> context.admission().admit(admit.host(), admit.lostAt(), context::notice));
      outages.over();
      permit.connected();
      context.server().host(admit.host()).answered();
      return new Event.Admitted(tables);
    } catch (AdmissionDenied denied) {
      return new Event.Denied(denied);
    }
  }

  private Event save(Action.SaveLetters letters) {
    String keptIn = null;
    try {
      for (long fsn = letters.firstFsn(); fsn <= letters.lastFsn(); fsn++) {
        byte[] bytes = letters.letter().apply(fsn);
        keptIn = context.deadLetters().store(context.name(), fsn, bytes, letters.error());
      }
    } catch (IOException | RuntimeException e) { // third-party file systems throw both
      return new Event.LettersFailed(e);
    }
    return new Event.LettersSaved(keptIn);
  }

  private void abort() {
    if (connection != null) {
      connection.abort();
      connection = null;
    }
  }

  private void fail(TerminalFailure failure) {
    LOG.debug("sender '{}' stops", context.name(), failure);
    try {
      abort();
      permit.release();
    } finally {
      // Latch first, so that a handler that queries the sender sees the error.
      context.progress().failed(failure);
      context.ring().endAppending(failure.toException(context.name()));
      context.inbox().offer(failure.error());
    }
  }

  /** Has the machine look at its work again. Any thread. */
  void wake() {
    mailbox.wake();
  }

  /** Replaces the connection now, unless frames wait. Any thread. */
  void renew() {
    renews = true;
    mailbox.wake();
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
