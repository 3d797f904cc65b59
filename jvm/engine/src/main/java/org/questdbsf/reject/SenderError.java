package org.questdbsf.reject;

import java.io.Serializable;
import java.time.Instant;
import java.util.Objects;
import org.questdbsf.Internal;
import org.questdbsf.Stable;
import org.questdbsf.config.Policy;
import org.questdbsf.error.Escaping;
import org.questdbsf.runtime.StandIns;

/**
 * A refusal by the server, or a sender's terminal error.
 *
 * @param category the kind of error
 * @param policy the policy that was applied
 * @param status status byte of the server's error frame, 0 to 255; −1 for a client-side error
 * @param messageSequence the server's number of the message on that connection, from 0; −1 for a
 *     client-side error
 * @param fromFsn the first affected frame
 * @param toFsn the last affected frame; below {@code fromFsn} if there is none
 * @param table the table, or null unless the frame held exactly one
 * @param rows rows in the refused frame, or 0 if unknown
 * @param message the server's or the client's message; never null
 * @param endpoint {@code host:port} of the server, or null if none was connected
 * @param at when it was received
 * @param deadLetter where the dropped frame was kept, for display, or null
 */
@Stable
public record SenderError(
    Category category,
    Policy policy,
    int status,
    long messageSequence,
    long fromFsn,
    long toFsn,
    String table,
    int rows,
    String message,
    String endpoint,
    Instant at,
    String deadLetter)
    implements Serializable {

  public SenderError {
    Objects.requireNonNull(category, "category");
    Objects.requireNonNull(policy, "policy");
    Objects.requireNonNull(message, "message");
    Objects.requireNonNull(at, "at");
  }

  /** One line for a log or an exception: category, frames, table, host and the server's message. */
  public String describe() {
    StringBuilder text = new StringBuilder(128).append(category);
    if (status >= 0) {
      text.append(String.format(" (status 0x%02X)", status));
    }
    if (toFsn >= fromFsn) {
      text.append(fromFsn == toFsn ? ", frame " + fromFsn : ", frames " + fromFsn + ".." + toFsn);
    }
    if (table != null) {
      text.append(", table '").append(StandIns.shown(table)).append('\'');
    }
    if (rows > 0) {
      text.append(", ").append(rows).append(rows == 1 ? " row" : " rows");
    }
    if (endpoint != null) {
      text.append(", host ").append(endpoint);
    }
    text.append(", policy ").append(policy).append(": ").append(message);
    return Escaping.message(text + (deadLetter == null ? "" : " [kept in " + deadLetter + "]"));
  }

  /** Returns a copy that names another table. */
  @Internal
  public SenderError withTable(String other) {
    return new SenderError(
        category,
        policy,
        status,
        messageSequence,
        fromFsn,
        toFsn,
        other,
        rows,
        message,
        endpoint,
        at,
        deadLetter);
  }

  /** Returns a copy with another message. */
  @Internal
  public SenderError withMessage(String other) {
    return with(category, policy, other, deadLetter);
  }

  /** Returns a copy with the location of the dead letter. */
  @Internal
  public SenderError withDeadLetter(String where) {
    return with(category, policy, message, where);
  }

  /** Returns a copy marked as terminal. */
  @Internal
  public SenderError asEnd(Category end, String other) {
    return with(end, Policy.HALT, other, deadLetter);
  }

  private SenderError with(Category category, Policy policy, String message, String deadLetter) {
    return new SenderError(
        category,
        policy,
        status,
        messageSequence,
        fromFsn,
        toFsn,
        table,
        rows,
        message,
        endpoint,
        at,
        deadLetter);
  }
}
