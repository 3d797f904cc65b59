package org.questdbsf.testserver;

/**
 * One WebSocket frame from a client.
 *
 * @param payload the unmasked payload; empty for {@link Kind#TOO_BIG} and {@link Kind#BROKEN}, for
 *     which only the header is read
 */
record ClientFrame(Kind kind, byte[] payload) {
  private static final byte[] NOTHING = {};

  enum Kind {
    MESSAGE(false),
    TEXT(true),
    /** Part of a fragmented message. */
    FRAGMENT(true),
    PING(false),
    PONG(false),
    CLOSE(true),
    /** A header that announces more than the cap. */
    TOO_BIG(true),
    /** Not a valid WebSocket frame. */
    BROKEN(true);

    /** Whether all later input is ignored. */
    final boolean last;

    Kind(boolean last) {
      this.last = last;
    }
  }

  static ClientFrame of(Kind kind) {
    return new ClientFrame(kind, NOTHING);
  }

  /** Returns the code for the reply to a CLOSE: the client's code, unless that is not allowed. */
  int answerTo() {
    if (payload.length < 2) {
      return 1000;
    }
    int code = (payload[0] & 0xFF) << 8 | payload[1] & 0xFF;
    if (code == 1004 || code >= 2000 && code < 3000) {
      return 1002;
    }
    boolean sendable = code >= 1000 && code < 5000 && code != 1005 && code != 1006 && code != 1015;
    return sendable ? code : 1000;
  }
}
