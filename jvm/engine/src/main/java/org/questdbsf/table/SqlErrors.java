package org.questdbsf.table;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Classifies a server's SQL errors by HTTP status and message prefix. The rest of a message is
 * ignored because it contains user-defined table and column names.
 */
final class SqlErrors {
  private static final int BAD_REQUEST = 400;

  /** HTTP statuses for a forbidden request or a missing service. */
  private static final Set<Integer> DENIED = Set.of(403, 404, 405);

  /** Optional prefixes before the reason. The number is the server's OS error code. */
  private static final Pattern BEFORE =
      Pattern.compile("^(Could not create table, )?(\\[-?\\d+]: )?");

  /** Message prefixes of transient errors. */
  private static final List<String> PASSING =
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

  private SqlErrors() {}

  /** The server's message and HTTP status, or the client's message if there was no response. */
  static String of(SqlFailure e) {
    String said = e.serverMessage() == null ? e.getMessage() : e.serverMessage();
    return e.httpStatus() == 0 ? said : "HTTP " + e.httpStatus() + ", " + said;
  }

  /** Whether the server rejected the statement itself, so a retry cannot help. */
  static boolean isFinal(SqlFailure e) {
    String reason = BEFORE.matcher(judged(e)).replaceFirst("");
    return e.httpStatus() == BAD_REQUEST && PASSING.stream().noneMatch(reason::startsWith);
  }

  /** Whether the request is forbidden or the service is missing, so a retry cannot help. */
  static boolean isDenied(SqlFailure e) {
    return DENIED.contains(e.httpStatus());
  }

  /** Whether the error reports that the table does not exist. */
  static boolean saysMissing(SqlFailure e) {
    return judged(e).startsWith("table does not exist");
  }

  private static String judged(SqlFailure e) {
    return e.words() == null ? e.getMessage() : e.words();
  }
}
