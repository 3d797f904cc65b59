package org.questdbsf.deliver.core;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Instant;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.reject.Category;
import org.questdbsf.status.TerminalFailure;

/**
 * Drains a ring to QuestDB, as a function of events and the time. {@link State} has the diagram.
 * Equal events at equal times, with an equal seed, give equal actions. Not thread-safe.
 *
 * <p>The ring's watermark moves only when an OK has proven its frames, when refused frames are
 * dropped by the user's policy, and past an aborted transaction of another client. Each connection
 * begins at the frame after the watermark. So a fault can cause a frame to be sent twice, but not
 * to be left out.
 */
public final class DeliveryMachine {
  private static final long CLOSE_MILLIS = 1000;
  private static final long MOST_DISTANCE_MILLIS = 3000;
  private static final long DISCARD_MILLIS = 250;

  /** Why a connection has ended. It is judged only after the connection's OKs are decided. */
  @FunctionalInterface
  private interface Ending {
    Disconnect judge() throws TerminalFailure, Letters;
  }

  private final Context context;
  private final Failover failover;
  private final FrameHistory history = new FrameHistory();
  private final RefusalHandler refusals;
  private final LookupWait wait;

  private State state = State.BACKING_OFF;
  private Session session; // from admission until the connection's end is judged
  private Ending ending; // of the session; null while its socket is open
  private Letters letters; // while SAVING_LETTERS
  private long lastUnheld; // the last poll before a wait for a verdict
  private Event.Stop stop; // null until one is requested

  /**
   * Creates a machine, whose first event must be a {@link Event.Poll}.
   *
   * @param now the time in clock nanoseconds
   */
  public DeliveryMachine(MachineParts parts, long now) {
    this.context = new Context(parts, now);
    this.failover = new Failover(context);
    this.refusals = new RefusalHandler(context, history);
    this.wait = new LookupWait(context);
  }

  /** The state after the last step. */
  public State state() {
    return state;
  }

  /** Whether the permit may be recalled now. A deferred group must end on its connection. */
  public boolean canLeave() {
    return state.isConnected() && state != State.LEAVING && !session.isInGroup();
  }

  /**
   * Whether the permit is better used by another sender: the next frame has long waited for its
   * table, or it waits for frames that may need the permit.
   */
  public boolean isStalled(long now) {
    return state == State.AWAITING_ORDER
        || state == State.AWAITING_VERDICT && now - lastUnheld >= LookupWait.NOTICEABLE
        || state == State.AWAITING_LOOKUP && wait.onConnection(now) >= LookupWait.NOTICEABLE;
  }

  /**
   * Takes one event.
   *
   * @param now the time in clock nanoseconds
   * @param wall the same time by the wall clock, for errors and for the TTL of tables
   * @return the actions to perform; the list is valid until the next step
   */
  public List<Action> step(Event event, long now, Instant wall) {
    List<Action> actions = context.beginStep(now, wall);
    try {
      take(event);
    } catch (TerminalFailure failure) {
      fail(failure);
    } catch (RuntimeException | Error e) {
      fail(unexpected(e));
    }
    return actions;
  }

  private void take(Event event) throws TerminalFailure {
    try {
      try {
        dispatch(event);
      } catch (Disconnect disconnect) {
        end(() -> disconnect, false);
      }
      if (state == State.DECIDING) {
        conclude(event);
      }
    } catch (Letters refused) {
      letters = refused;
      context.emit(refused.action);
      state = State.SAVING_LETTERS;
    }
  }

  private void dispatch(Event event) throws Disconnect, TerminalFailure, Letters {
    if (event instanceof Event.Crashed crashed) {
      throw unexpected(crashed.cause());
    } else if (event instanceof Event.Stop requested) {
      stop(requested);
    } else if (state == State.SAVING_LETTERS) {
      resumeAfterLetters(event);
    } else if (session != null) {
      serve(event);
    } else if (event instanceof Event.Admitted admitted) {
      Link link = failover.admitted();
      session = new Session(context, link, admitted.tables(), history, refusals, wait);
      state = State.SENDING;
    } else {
      state = failover.take(event);
    }
  }

  private void serve(Event event) throws Disconnect, TerminalFailure, Letters {
    if (event instanceof Event.Answered answered) {
      session.answered(answered.answer(), ending != null);
    } else if (ending != null) {
      return;
    } else if (event instanceof Event.Replied replied) {
      read(replied.reply());
    } else if (event instanceof Event.Closed closed) {
      boolean byUs = state == State.CLOSING;
      end(() -> byUs ? Disconnect.planned("it was stopped") : session.closed(closed.info()), true);
    } else if (state == State.CLOSING) {
      context.emit(new Action.Sleep(Long.MAX_VALUE));
    } else if (event instanceof Event.PermitRecalled) {
      session.recallPermit();
      state = State.LEAVING;
    } else if (event instanceof Event.Renew) {
      throw Disconnect.planned("the next transaction needs a new connection");
    } else if (event instanceof Event.Poll poll) {
      lastUnheld = state == State.AWAITING_VERDICT ? lastUnheld : context.now();
      state = session.poll(poll);
    }
  }

  /** The server ignores every frame after one that it has refused, so a refusal is an end. */
  private void read(ServerReply reply) throws Disconnect, TerminalFailure {
    if (stop != null && !stop.graceful()) {
      return;
    }
    if (reply instanceof ServerReply.Nack nack) {
      end(() -> session.refused(nack), true);
    } else {
      session.accepted(reply);
    }
  }

  private void resumeAfterLetters(Event event) throws Disconnect, TerminalFailure, Letters {
    Letters saving = letters;
    letters = null;
    if (event instanceof Event.LettersFailed failed) {
      saving.failed(failed.cause());
    } else {
      saving.saved(((Event.LettersSaved) event).keptIn());
      session.sendAfterLetters();
    }
    state = State.SENDING;
  }

  private void stop(Event.Stop requested) {
    stop = requested;
    if (session == null) {
      state = State.STOPPED;
      return;
    }
    // A lookup may take a few round trips, behind that of another sender.
    long distance = Math.min(2 * failover.dialNanos(), MILLISECONDS.toNanos(MOST_DISTANCE_MILLIS));
    session.limitPatience(requested.graceful() ? MILLISECONDS.toNanos(CLOSE_MILLIS) + distance : 0);
    if (state.isConnected()) {
      context.emit(new Action.Close(requested.graceful() ? CLOSE_MILLIS : DISCARD_MILLIS));
      state = State.CLOSING;
    }
  }

  /**
   * Ends the connection. A later ending replaces an earlier one that is not judged yet: if the last
   * lookup shows that a table was replaced, a refusal says nothing against its frame.
   *
   * @param decides whether the held OKs may still count
   */
  private void end(Ending why, boolean decides) {
    if (ending == null) {
      context.emit(new Action.Abort());
    }
    ending = why;
    session.end(decides);
    state = State.DECIDING;
  }

  /** Judges the connection's end as soon as no lookup is awaited, and turns to the next one. */
  private void conclude(Event event) throws TerminalFailure, Letters {
    long nanos = session.decide();
    if (nanos > 0) {
      if (event instanceof Event.Poll) {
        context.emit(new Action.Sleep(nanos));
      }
      return;
    }
    Disconnect disconnect = ending.judge();
    if (session.noteProgress()) {
      failover.progressed();
    }
    session = null;
    ending = null;
    context.emit(new Action.ReleasePermit());
    state = stop == null ? failover.lost(disconnect) : State.STOPPED;
  }

  private void fail(TerminalFailure failure) {
    if (session != null) {
      session.noteProgress();
    }
    context.emit(new Action.Fail(failure));
    state = State.FAILED;
  }

  private TerminalFailure unexpected(Throwable e) {
    return e instanceof SfException known
        ? context.failure(known.code(), Category.LOCAL_FAILURE, e.getMessage(), null, e)
        : context.failure(
            ErrorCode.INTERNAL_FAULT, Category.LOCAL_FAILURE, "unexpected: " + e, null, e);
  }
}
