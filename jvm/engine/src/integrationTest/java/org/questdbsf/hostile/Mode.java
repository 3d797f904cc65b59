package org.questdbsf.hostile;

import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;

/**
 * One way for a server to misbehave.
 *
 * @param name display name, matched against the arguments of {@link Hostile}
 * @param end the expected outcome
 * @param error the expected error if the outcome is {@link End#TERMINAL}
 * @param connection handles each QWP connection
 * @param sql handles each SQL request; null if the sender runs no SQL
 */
record Mode(String name, End end, ErrorCode error, Script connection, Script sql) {
  /** How the sender has to answer. */
  enum End {
    /** The connection is given up, and another one made, again and again. */
    AGAIN,
    /** Rows wait while SQL is asked again and again, and the state says so. */
    WAITS,
    /** Rows are acknowledged as if nothing was the matter. */
    TAKEN,
    /** The sender ends with an error. */
    TERMINAL
  }

  /** What is done on one connection. */
  @FunctionalInterface
  interface Script {
    void serve(Conversation peer) throws Exception;
  }

  static Mode again(String name, Script connection) {
    return new Mode(name, End.AGAIN, null, connection, null);
  }

  static Mode waits(String name, Script connection) {
    return new Mode(name, End.WAITS, null, connection, null);
  }

  static Mode taken(String name, Script connection) {
    return new Mode(name, End.TAKEN, null, connection, null);
  }

  static Mode terminal(String name, ErrorCode error, Script connection) {
    return new Mode(name, End.TERMINAL, error, connection, null);
  }

  Mode withSql(Script script) {
    return new Mode(name, end, error, connection, script);
  }

  /** Every mode there is. */
  static List<Mode> all() {
    return Stream.of(
            HandshakeModes.all(),
            FrameModes.all(),
            CloseModes.all(),
            ReplyModes.all(),
            SilenceModes.all(),
            FloodModes.all(),
            SqlModes.all())
        .flatMap(List::stream)
        .toList();
  }
}
