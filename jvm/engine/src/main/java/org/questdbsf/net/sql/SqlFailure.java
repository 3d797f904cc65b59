package org.questdbsf.net.sql;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A failed SQL request over HTTP. Messages never contain a credential. A server's error is
 * classified by HTTP status and message prefix; the rest contains user-defined names.
 */
public final class SqlFailure extends Exception {
  private static final long serialVersionUID = 1L;
  private static final int BAD_REQUEST = 400;

  /** HTTP statuses for a forbidden request or a missing service. */
  private static final Set<Integer> DENIED = Set.of(403, 404, 405);

  /** Optional prefixes before the reason. The number is the server's OS error code. */
  private static final Pattern PREFIX =
      Pattern.compile("^(Could not create table, )?(\\[-?\\d+]: )?");

  /** Message prefixes of transient errors. */
  private static final List<String> TRANSIENT =
      List.of(
          "No space left",
          "cancelled by user",
          "could not lock",
          "could not mmap",
          "could not open",
          "could not remap",
          "global RSS memory limit exceeded",
          "query memory limit exceeded",
          "resource is busy",
          "sun.misc.Unsafe.", // out of memory
          "table busy",
          "timeout, query aborted");

  private final int httpStatus;
  private final transient String rawMessage; // for classification only: may hold a credential
  private final String serverMessage;

  /** Creates a failure without an error text from the server. */
  SqlFailure(int httpStatus, String message, Throwable cause) {
    this(httpStatus, message, null, null);
    initCause(cause);
  }

  SqlFailure(int httpStatus, String message, String rawMessage, String serverMessage) {
    super(message);
    this.httpStatus = httpStatus;
    this.rawMessage = rawMessage;
    this.serverMessage = serverMessage;
  }

  /** The HTTP status; 0 if there was no response. */
  public int httpStatus() {
    return httpStatus;
  }

  /** The server's text, sanitized for display; null if there was no readable text. */
  public String serverMessage() {
    return serverMessage;
  }

  /** The server's message and HTTP status, or the client's message if there was no response. */
  public String describe() {
    String text = serverMessage == null ? getMessage() : serverMessage;
    return httpStatus == 0 ? text : "HTTP " + httpStatus + ", " + text;
  }

  /** Whether the server refused the statement itself. */
  public boolean isStatementError() {
    String reason = PREFIX.matcher(rawText()).replaceFirst("");
    return httpStatus == BAD_REQUEST && TRANSIENT.stream().noneMatch(reason::startsWith);
  }

  /** Whether a retry cannot help: a statement error, a forbidden request or a missing service. */
  public boolean isPermanent() {
    return isStatementError() || DENIED.contains(httpStatus);
  }

  /** Whether the error reports that the table does not exist. */
  public boolean isTableMissing() {
    return rawText().startsWith("table does not exist");
  }

  private String rawText() {
    return rawMessage == null ? getMessage() : rawMessage;
  }
}
