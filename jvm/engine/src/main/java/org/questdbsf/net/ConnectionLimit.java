package org.questdbsf.net;

/**
 * Adds a hint about the server's connection limit to error messages. A server at that limit leaves
 * new connections unanswered, and does not say why.
 */
public final class ConnectionLimit {
  public static final String SETTING = "http.net.connection.limit";
  public static final int DEFAULT = 256;

  private ConnectionLimit() {}

  /** Adds the limit to the description of a connection that got no answer. */
  public static String explain(String failure) {
    return failure.contains(SETTING)
        ? failure
        : "%s; the server may be at its limit of connections (%s, %s by default)"
            .formatted(failure, SETTING, DEFAULT);
  }
}
