package org.questdbsf.deliver.core;

import java.time.Instant;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ServerReply;

/** Something that has happened outside a {@link DeliveryMachine}. */
public sealed interface Event {
  /**
   * No other event is waiting. The machine does what is due, and sends at most one frame.
   *
   * @param writable whether the socket takes more bytes
   * @param pongs how many PONGs the connection has received
   */
  record Poll(boolean writable, int pongs) implements Event {}

  /**
   * The result of {@link Action.AwaitPermit}.
   *
   * @param outage when the wait for a server began; null if the last outage goes on
   */
  record PermitGranted(OutageStart outage) implements Event {}

  /** The beginning of an outage, in clock nanoseconds and by the wall clock. */
  record OutageStart(long nanos, Instant at) {}

  /** Another sender needs the permit. */
  record PermitRecalled() implements Event {}

  /** All frames are acknowledged, and the next ones will need a new connection. */
  record Renew() implements Event {}

  /** The result of {@link Action.Dial}. */
  record Connected(Link link) implements Event {}

  /** The other result of {@link Action.Dial}. */
  record ConnectFailed(ConnectFailure failure) implements Event {}

  /** The result of {@link Action.Admit}. */
  record Admitted(TableWatch tables) implements Event {}

  /** The other result of {@link Action.Admit}. */
  record Denied(AdmissionDenied denial) implements Event {}

  /** The server has replied on the current connection. */
  record Replied(ServerReply reply) implements Event {}

  /** The current connection has ended. All its replies came before this event. */
  record Closed(CloseInfo info) implements Event {}

  /** A {@link Action.LookUp} has ended, with or without success. */
  record Answered(TableWatch.Answer answer) implements Event {}

  /**
   * The result of {@link Action.SaveLetters}.
   *
   * @param keptIn where the last of them is
   */
  record LettersSaved(String keptIn) implements Event {}

  /** The other result of {@link Action.SaveLetters}. */
  record LettersFailed(Exception cause) implements Event {}

  /**
   * The sender is to stop.
   *
   * @param graceful whether the replies that are still on their way count
   */
  record Stop(boolean graceful) implements Event {}

  /** An action has thrown something that its results do not cover. */
  record Crashed(Throwable cause) implements Event {}
}
