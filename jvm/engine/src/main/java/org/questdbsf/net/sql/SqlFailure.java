package org.questdbsf.net.sql;

/** Why an SQL request over HTTP gave no result. Messages never hold a credential. */
public final class SqlFailure extends Exception {
  private static final long serialVersionUID = 1L;

  private final int httpStatus;
  private final transient String words; // may hold a credential
  private final String serverMessage;
  private final int position;

  /**
   * @param words the server's, to be judged
   * @param serverMessage the same, fit to be shown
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

  /** Status of the answer; 0 when there was none. */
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
