package org.questdbsf.testserver;

/** A {@link Session}'s operations on its connection. Thread-safe; calls take effect in order. */
interface SessionOutput {
  /** A pseudo close code that ends the stream without a close frame. */
  int NO_FRAME = -1;

  /**
   * Sends an ack or error reply after any scripted delay.
   *
   * @param acked the acknowledged messages, for the counters
   */
  void reply(byte[] bytes, Tally acked);

  /** Answers a PING, ignoring the ack delay. */
  void pong(byte[] payload);

  /** Closes the connection after all queued replies, with a close code or {@link #NO_FRAME}. */
  void close(int code, String reason);

  /** Resets the TCP connection immediately. Queued replies are lost. */
  void reset();

  /** Resumes or pauses reading from the socket. */
  void reading(boolean on);
}
