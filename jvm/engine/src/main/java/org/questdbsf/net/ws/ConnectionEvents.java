package org.questdbsf.net.ws;

/**
 * Callbacks of a {@link QwpConnection}. All calls come from one event-loop thread that other
 * connections share: an implementation must only enqueue, and never block or throw.
 *
 * <p>Calls may come before {@link QwpConnection#open} has returned (a server may close at once). If
 * {@code open} throws, none ever comes.
 */
public interface ConnectionEvents {
  /** For a connection on which nothing is sent. */
  ConnectionEvents IGNORED =
      new ConnectionEvents() {
        @Override
        public void onReply(ServerReply reply, int bytes) {}

        @Override
        public void onClosed(CloseInfo info) {}

        @Override
        public void onWritable() {}
      };

  /**
   * Delivers a reply, in arrival order. Reading pauses while too many reply bytes await {@link
   * QwpConnection#replyProcessed}.
   *
   * @param bytes its size, for {@link QwpConnection#replyProcessed}
   */
  void onReply(ServerReply reply, int bytes);

  /** The connection is gone; called exactly once, and nothing is called after it. */
  void onClosed(CloseInfo info);

  /**
   * {@link QwpConnection#isWritable()} may have become true again. Every change from false to true
   * is reported after the fact; some reports may be superfluous.
   */
  void onWritable();
}
