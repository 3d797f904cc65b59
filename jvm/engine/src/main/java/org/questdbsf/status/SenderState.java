package org.questdbsf.status;

import java.time.Instant;
import org.questdbsf.Stable;
import org.questdbsf.error.CauseKind;

/**
 * A snapshot of a sender's health, available from any thread.
 *
 * @param kind the state
 * @param since when this state began
 * @param cause the most recent problem, or null
 * @param causeKind the kind of that problem, which selects the advice; internal
 * @param host {@code host:port} of the connected or last tried server; null before the first
 *     attempt
 * @param attempts attempts to connect since the connection was lost; 0 while connected
 */
@Stable
public record SenderState(
    Kind kind, Instant since, String cause, CauseKind causeKind, String host, int attempts) {
  /** The states, from best to worst. */
  @Stable
  public enum Kind {
    /** Connected, or without a connection only because it is idle or waits for a permit. */
    OK,
    /** Connected; new frames have to wait for space in the ring or on its disk. */
    BACKPRESSURE,
    /**
     * Connected; frames were sent, and none has been acknowledged for 5 seconds or more. Or rows
     * have waited a second for their table's lookup, or for a change of its columns.
     */
    UNANSWERED,
    /** The server keeps refusing a frame, or disconnects each time it is sent. */
    REJECTING,
    /** Not connected yet, or disconnected, and trying to connect. */
    RECONNECTING,
    /** Takes no more rows, after a terminal error or a failure of its disk. */
    FAILED
  }
}
