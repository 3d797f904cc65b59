package org.questdbsf.net.sql;

/** A failed SQL request over HTTP. Messages never contain a credential. */
public final class SqlFailure extends Exception {
  private static final long serialVersionUID = 1L;

  private final int httpStatus;
  private final transient String words; // may hold a credential
  private final String serverMessage;
  private final int position;

  /**
   * Creates the failure.
   *
   * @param words the server's raw text, for classification
   * @param serverMessage the same text, sanitized for display
   */
  SqlFailure(
      int httpStatus,
      String words,
      String serverMessage,
      int position,
      String message,
      Throwable cause) {
    super(message, cause);
    this.httpStatus = httpStatus;
    this.words = words;
    this.serverMessage = serverMessage;
    this.position = position;
  }

  /** The HTTP status; 0 if there was no response. */
  public int httpStatus() {
    return httpStatus;
  }

  /**
   * The server's raw text, for classification and never for display; null if it was unreadable or
   * the exception comes from another process.
   */
  public String words() {
    return words;
  }

  /** The server's text, sanitized for display; null if there was no readable text. */
  public String serverMessage() {
    return serverMessage;
  }

  /** The position in the SQL text, in characters from 0; −1 if not given. */
  public int position() {
    return position;
  }
}
