package org.questdbsf.testserver;

/**
 * Ends a connection right after it commits its n-th message, without acknowledging anything more.
 *
 * @param code WebSocket close code, or 0 to reset the TCP connection
 * @param reason text of the close frame, or null
 * @param afterMessages n, counted per connection and including dictionary and commit messages; 0
 *     ends open connections immediately and new ones right after the upgrade
 * @param times how many connections to end, or null for all
 */
public record CutRule(int code, String reason, long afterMessages, Integer times) {

  /** Sends a close frame to the next connection after that many messages. */
  public static CutRule close(int code, String reason, long afterMessages) {
    return new CutRule(code, reason, afterMessages, 1);
  }

  /** Resets the next connection after that many messages. */
  public static CutRule drop(long afterMessages) {
    return new CutRule(0, null, afterMessages, 1);
  }
}
