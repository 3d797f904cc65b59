package org.questdbsf.sim;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.deliver.core.Action;
import org.questdbsf.deliver.core.DeliveryMachine;
import org.questdbsf.deliver.core.Event;
import org.questdbsf.deliver.core.Link;
import org.questdbsf.deliver.core.MachineParts;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.decode.ConnectionSymbols;
import org.questdbsf.qwp.decode.MalformedMessageException;
import org.questdbsf.qwp.decode.MessageDecoder;
import org.questdbsf.status.TerminalFailure;

/** Performs the actions of one {@link DeliveryMachine}, as the product's send loop does. */
final class SimLoop {
  private static final int CAP = 1 << 20;

  /** A machine that takes so many steps in one simulation is spinning. */
  private static final int MOST_STEPS = 100_000;

  private record Bytes(byte[] array, int offset) implements Link.Buffer {
    @Override
    public void release() {}
  }

  final DeliveryMachine machine;
  final TableCheck check;
  SimSocket socket; // the newest one, or null
  TerminalFailure failure;
  boolean recalled;

  private final Simulation world;
  private final int writer;
  private final Scheduler time;
  private final SimProcess process;
  private final MachineParts parts;
  private final Runnable afterStep;
  private final ArrayDeque<Event> mailbox = new ArrayDeque<>();
  private Action.Awaited awaited;
  private Event stop;
  private boolean killed;
  private boolean lookingUp;
  private long waitingSince; // the start of the lookup, or the stop if that came later
  private int steps;
  private long wakeUps; // a timer counts only if no wake-up has come since it was set

  SimLoop(
      Simulation world,
      int writer,
      SimProcess process,
      MachineParts parts,
      TableCheck check,
      Runnable afterStep) {
    this.world = world;
    this.writer = writer;
    this.time = world.time;
    this.process = process;
    this.parts = parts;
    this.check = check;
    this.afterStep = afterStep;
    this.machine = new DeliveryMachine(parts, process.nanoTime());
    wake();
  }

  boolean hasEnded() {
    return killed || machine.state().isFinal();
  }

  void kill() {
    killed = true;
    if (socket != null) {
      world.oracle.disturbed(socket.server, "crash");
      socket.abort();
    }
  }

  void stop() {
    stop = new Event.Stop(true);
    waitingSince = time.now();
    if (!(awaited instanceof Action.SaveLetters)) {
      awaited = null;
    }
    wake();
  }

  void wake() {
    sleep(0);
  }

  private void sleep(long nanos) {
    long mine = ++wakeUps;
    if (nanos < Long.MAX_VALUE / 2) {
      time.after(
          nanos,
          () -> {
            if (mine == wakeUps) {
              run();
            }
          });
    }
  }

  private void run() {
    if (awaited instanceof Action.AwaitPermit wanted && mayConnect()) {
      var start = new Event.OutageStart(process.nanoTime(), process.now());
      finish(wanted, new Event.PermitGranted(wanted.failing() ? null : start));
    } else if (awaited == null && !hasEnded()) {
      step(nextEvent());
    }
  }

  private boolean mayConnect() {
    long head = parts.ring().ackedFsn() + 1;
    return !parts.sharesPermits()
        || parts.ring().publishedFsn() >= head
            && (parts.order() == null || !parts.order().stillHolds(head));
  }

  private Event nextEvent() {
    if (stop != null) {
      Event requested = stop;
      stop = null;
      return requested;
    } else if (!mailbox.isEmpty()) {
      return mailbox.remove();
    } else if (recalled && machine.canLeave()) {
      recalled = false;
      return new Event.PermitRecalled();
    }
    return new Event.Poll(socket != null && socket.isWritable(), socket == null ? 0 : socket.pongs);
  }

  private void finish(Action.Awaited action, Event result) {
    if (awaited == action && !hasEnded()) {
      awaited = null;
      step(result);
    }
  }

  private void step(Event event) {
    if (++steps > MOST_STEPS) {
      world.oracle.fail(Oracle.Failure.STUCK, parts.name() + " spins in " + machine.state());
      kill();
      return;
    }
    List<Action> actions =
        world.inStep(() -> machine.step(event, process.nanoTime(), process.now()));
    world.trace(parts.name(), event, machine.state(), actions);
    sleep(1000);
    actions.forEach(this::perform);
    if (hasEnded() && socket != null) {
      socket.abort();
      if (lookingUp) {
        world.oracle.abandonedLookup(socket.server, waitingSince);
      }
    }
    afterStep.run();
  }

  private void perform(Action action) {
    if (action instanceof Action.Send send) {
      socket.send(send.buffer().array());
    } else if (action instanceof Action.Sleep sleep && mailbox.isEmpty() && stop == null) {
      sleep(sleep.nanos());
    } else if (action instanceof Action.LookUp lookUp) {
      lookUp(lookUp, socket.server);
    } else if (action instanceof Action.Ping) {
      socket.ping();
    } else if (action instanceof Action.Close close) {
      socket.close(close.waitMillis());
    } else if (action instanceof Action.Abort) {
      socket.abort();
      mailbox.removeIf(event -> !(event instanceof Event.Answered));
    } else if (action instanceof Action.Fail fail) {
      failure = fail.failure();
    } else if (action instanceof Action.Awaited next) {
      awaited = next;
      begin(next);
    }
  }

  private void lookUp(Action.LookUp action, ModelConnection connection) {
    long askedAt = time.now();
    waitingSince = askedAt;
    lookingUp = true;
    world.oracle.resends(connection).lookupBegan();
    SimProcess.Blocking work =
        () -> {
          Event answer = new Event.Answered(action.request().perform());
          lookingUp = false;
          world.oracle.resends(connection).lookupEnded(process.failedAt >= askedAt);
          process.described.values().forEach(schema -> world.oracle.shown(connection, schema));
          post(answer);
        };
    process.submit(new SimProcess.Job(work, () -> !hasEnded()));
  }

  /** Takes an event, or only wakes up for null. */
  private void post(Event event) {
    if (event != null) {
      mailbox.add(event);
    }
    wake();
  }

  private void begin(Action.Awaited action) {
    if (action instanceof Action.Dial dial) {
      world.oracle.dials(parts.name(), parts.progress().state().toString());
      time.after(4 * world.latency, () -> finish(dial, awaited == dial ? dial(dial.host()) : null));
    } else if (action instanceof Action.Admit admit) {
      process.submit(
          new SimProcess.Job(() -> finish(admit, admit(admit)), () -> awaited == admit && !killed));
    } else if (action instanceof Action.SaveLetters letters) {
      long decidedAt = time.now();
      time.after(
          3 * Scheduler.MILLI, () -> finish(letters, killed ? null : save(letters, decidedAt)));
    }
  }

  private Event dial(Endpoint host) {
    if (world.isDown(host)) {
      return new Event.ConnectFailed(ConnectFailure.transport(host, "connection refused", null));
    } else if (world.isLoginExpired()) {
      return new Event.ConnectFailed(
          new ConnectFailure(ConnectFailure.Kind.AUTH, host, 401, "401", null));
    }
    socket = new SimSocket(world, host, this::post);
    world.oracle.opened(socket.server, writer);
    return new Event.Connected(new Link(host, CAP, false, size -> new Bytes(new byte[size], 0)));
  }

  private Event admit(Action.Admit admit) throws InterruptedException {
    try {
      Event admitted = new Event.Admitted(check.admit(admit.host(), admit.lostAt(), notice -> {}));
      process.described.values().forEach(schema -> world.oracle.shown(socket.server, schema));
      return admitted;
    } catch (AdmissionDenied denied) {
      return new Event.Denied(denied);
    }
  }

  private Event save(Action.SaveLetters letters, long decidedAt) {
    if (world.areLettersFailing()) {
      return new Event.LettersFailed(new IOException("the disk is full"));
    }
    for (long fsn = letters.firstFsn(); fsn <= letters.lastFsn(); fsn++) {
      byte[] bytes = letters.letter().apply(fsn);
      try {
        new MessageDecoder(new ConnectionSymbols())
            .decode(bytes, 0, bytes.length)
            .tables()
            .forEach(block ->
                ModelConnection.rowsOf(block)
                    .forEach(row -> world.oracle.lettered(row, decidedAt)));
      } catch (MalformedMessageException e) {
        world.oracle.garbled(e.getMessage());
      }
    }
    return new Event.LettersSaved("letters");
  }
}
