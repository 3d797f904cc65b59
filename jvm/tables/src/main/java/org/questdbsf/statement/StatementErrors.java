package org.questdbsf.statement;

import java.util.function.Predicate;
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
 * @param isOfCompiler whether the server's error is known to arise before the statement runs
 */
record StatementErrors(
    StatementText statement,
    Endpoint host,
    UnaryOperator<String> clean,
    Predicate<SqlFailure> isOfCompiler) {
  private static final String PARTLY_STORED =
      "Some rows may have been stored, because QuestDB commits an INSERT ... SELECT in batches."
          + " Check the table before you run it again, and use INSERT ATOMIC INTO to store all rows"
          + " or none";

  private static final String STILL_RUNNING =
      "It may still be running, so first wait until query_activity() no longer lists it. ";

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
    if (failure.denial().isPresent()) {
      return new SfException(
          ErrorCode.SERVER_REJECTED,
          "%s rejected the statement: %s.".formatted(host, statement.masked(said)));
    }
    if (status == 401 || status == 403) {
      return new SfException(
          ErrorCode.AUTH_FAILED,
          "the statement was denied: %s. Check the credentials and the user's permissions."
              .formatted(describe(failure)));
    }
    if (!failure.isOfServer()) {
      return new SfException(
          ErrorCode.CONNECT_FAILED,
          "the statement was rejected before it ran: %s. Check the gateway in front of QuestDB."
              .formatted(describe(failure)));
    }
    int position = failure.position();
    boolean partly = statement.insertsInBatches() && !isOfCompiler.test(failure);
    return new SfException(
        failure.isTableMissing() ? ErrorCode.TABLE_MISSING : ErrorCode.QUERY_FAILED,
        "%s %s the statement%s: %s%s%s"
            .formatted(
                host,
                partly ? "could not complete" : "rejected",
                position < 0 ? "" : " at " + statement.place(position),
                statement.masked(said),
                partly ? ". " + PARTLY_STORED : "",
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
            : STILL_RUNNING
                + (statement.insertsInBatches()
                    ? PARTLY_STORED
                    : "Check whether it took effect before you run it again");
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        "the statement was sent once, and its outcome is unknown: %s. %s."
            .formatted(reason.replaceFirst("\\.$", ""), advice));
  }
}
