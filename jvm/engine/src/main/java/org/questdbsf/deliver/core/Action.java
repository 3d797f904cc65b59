package org.questdbsf.deliver.core;

import java.util.function.LongFunction;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.net.Endpoint;
import org.questdbsf.reject.SenderError;
import org.questdbsf.status.TerminalFailure;

/**
 * Something that a {@link DeliveryMachine} wants done. Perform the actions of a step in their
 * order. When the machine has reached a final state, end its connection, its lookup and its permit.
 */
public sealed interface Action {
  /**
   * An action whose result must be the machine's next event, unless a stop interrupts it. It is the
   * last of its step.
   */
  sealed interface Awaited extends Action {}

  /**
   * Waits for rows and a connection permit.
   *
   * @param failing whether the last round over the hosts has failed
   */
  record AwaitPermit(boolean failing) implements Awaited {}

  /** Gives the permit back. */
  record ReleasePermit() implements Action {}

  /** Opens a WebSocket. */
  record Dial(Endpoint host, boolean firstOfRound) implements Awaited {}

  /** Runs the admission check; see {@code AdmissionCheck.admit}. */
  record Admit(Endpoint host, long lostAt) implements Awaited {}

  /** Sends one message, and takes over its buffer. */
  record Send(Link.Buffer buffer, int length) implements Action {}

  /** Sends a PING, which makes the server flush its acknowledgements. */
  record Ping() implements Action {}

  /**
   * Begins a lookup, whose answer comes as an event among the others. The machine never has two at
   * once.
   */
  record LookUp(TableWatch.Request request) implements Action {}

  /**
   * Writes a dead letter for each frame of a range.
   *
   * @param letter gives the bytes for a frame's number
   */
  record SaveLetters(long firstFsn, long lastFsn, LongFunction<byte[]> letter, SenderError error)
      implements Awaited {}

  /** Sends a close frame. The remaining replies and the connection's end follow as events. */
  record Close(long waitMillis) implements Action {}

  /** Resets the connection. None of its events may follow. */
  record Abort() implements Action {}

  /**
   * Says that the server has accepted frames.
   *
   * @param released whether the watermark has moved too, which waits for durable acks if asked to
   */
  record Progressed(boolean released) implements Action {}

  /** Reports the failure that has ended the machine. */
  record Fail(TerminalFailure failure) implements Action {}

  /**
   * Waits for an event, a published frame or a writable socket, at most for this long. After a step
   * without this action, the machine has more to do at once.
   */
  record Sleep(long nanos) implements Action {}
}
