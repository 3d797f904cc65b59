package org.questdbsf.statement;

import java.util.function.UnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Turns the failure of a statement that was sent into an error. None has a cause, because the
 * original text may quote a secret of the statement.
 *
 * @param clean removes the connection's secrets from a text
 */
record StatementErrors(StatementText statement, Endpoint host, UnaryOperator<String> clean) {
  /** The server has stopped waiting, but the table's writer may still apply the change. */
  private static final String STILL_QUEUED = "Timeout expired on waiting for the async command";

  /** Takes null after an interrupt. */
  SfException of(SqlFailure failure) {
    if (failure == null) {
      return unknown("the wait for " + host + " was interrupted");
    }
    int status = failure.httpStatus();
    String said = failure.serverMessage();
    boolean rejected = status / 100 == 4 || status == 200 && failure.isOfServer();
    if (!rejected || said != null && said.contains(STILL_QUEUED)) {
      return unknown(describe(failure));
    }
    if (status == 401 || status == 403) {
      return new SfException(
          ErrorCode.AUTH_FAILED,
          ("the statement was denied: %s. Check the credentials and the user's permissions, and"
                  + " that the server is not read-only.")
              .formatted(describe(failure)));
    }
    if (!failure.isOfServer()) {
      return new SfException(
          ErrorCode.CONNECT_FAILED,
          "the statement was rejected before it ran: %s. Check the gateway in front of QuestDB."
              .formatted(describe(failure)));
    }
    int position = failure.position();
    return new SfException(
        failure.isTableMissing() ? ErrorCode.TABLE_MISSING : ErrorCode.QUERY_FAILED,
        "%s rejected the statement%s: %s%s"
            .formatted(
                host,
                position < 0 ? "" : " at " + statement.place(position),
                statement.masked(said),
                position < 0 || statement.hasSecret()
                    ? ""
                    : ". SQL: " + statement.marked(position, clean)));
  }

  private String describe(SqlFailure failure) {
    int status = failure.httpStatus();
    if (failure.isOfServer()) {
      return host + " reported: " + statement.masked(failure.serverMessage());
    } else if (!statement.hasSecret()) {
      return failure.serverMessage() == null
          ? failure.getMessage()
          : host + " responded with " + failure.describe();
    }
    // A gateway may echo the URL in any encoding.
    return status == 0 ? "no response from " + host : host + " responded with HTTP " + status;
  }

  private SfException unknown(String reason) {
    String advice =
        statement.isQuery()
            ? "A query can be run again. If this repeats, it may be failing after its first row:"
                + " run it with spark.read and the option query to see the server's error"
            : "Check whether it took effect before you run it again";
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        "the statement was sent once, and its outcome is unknown: %s. %s."
            .formatted(reason.replaceFirst("\\.$", ""), advice));
  }
}
