package org.questdbsf.statement;

import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.metadata.WalMetadata.Suspension;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * Decides whether a statement has suspended its table, and words the error.
 *
 * <p>A statement that cannot be applied fails again after a plain RESUME WAL, and each fix waits
 * behind it. It must be skipped with FROM TXN, which skips every transaction below its number. The
 * server does not say which transaction failed: it is the last that it counts as applied, or the
 * next. So a number is given only if the error is that of a statement, this statement is one of
 * those two, and the transactions that were waiting before it have succeeded.
 *
 * @param clean removes secrets from the server's text
 */
record SuspendedTable(
    StatementText statement,
    Endpoint host,
    String table,
    Suspension stop,
    UnaryOperator<String> clean) {
  /** The server quotes the statement after this. */
  private static final String OF_SQL = "error applying SQL";

  private static final Pattern OF_CONVERSION =
      Pattern.compile("cannot convert [a-z ]+, partition does not exist");

  /** Errors that only a statement causes, and that a retry meets again. They may quote a value. */
  private static final Pattern LASTING =
      Pattern.compile("inconvertible |could not apply update|" + OF_SQL + "|" + OF_CONVERSION);

  /** Captures the partition of a column's file. */
  private static final Pattern OF_MISSING_FILE =
      Pattern.compile("file does not exist: .*[/\\\\](\\d{4}[-\\dTW]*)[.\\d]*[/\\\\][^/\\\\]+$");

  private static final Pattern OF_RESOURCE =
      Pattern.compile(
          "(?i)could not|cannot (open|read|write|create|alloc)|space|memory|Unsafe|timeout"
              + "|\\b(errno|fd|path|file)=");

  /**
   * What is known of a statement's place in the WAL.
   *
   * @param before the table's status before the statement was sent
   * @param succeeded no transaction up to this one has failed
   * @param first the lowest number that the statement's transaction can have
   * @param last the highest
   */
  record Trace(Status before, long succeeded, long first, long last) {}

  /** An UPDATE looks for the column files that a Parquet partition lacks, as if a disk failed. */
  static Suspension explained(Suspension stop, SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    Matcher file = OF_MISSING_FILE.matcher(stop.message());
    if (!file.find()) {
      return stop;
    }
    String parquet =
        "SELECT 1 FROM %s WHERE isParquet AND name = '%s'"
            .formatted(Sql.call("table_partitions", table), file.group(1));
    String reason =
        "could not apply update to partition %s, which is Parquet. Only native partitions can be updated"
            .formatted(file.group(1));
    return sql.lookUp(host, parquet, true).rows().isEmpty()
        ? stop
        : new Suspension(stop.applied(), stop.logged(), "", reason);
  }

  /** The number of the statement's transaction if that is the one that failed, or else -1. */
  long ownFailure(Trace trace) {
    long applied = stop.applied();
    if (mayPass() || trace.before.suspended() && trace.before.applied() == applied) {
      return -1;
    }
    long named = -1;
    if (stop.message().startsWith(OF_SQL)) {
      boolean isQuoted = stop.message().contains(statement.sent().strip() + ", position=");
      named = !isQuoted ? 0 : statement.isAlter() ? applied : applied + 1;
    } else if (OF_CONVERSION.matcher(stop.message()).lookingAt()) {
      named = statement.clause().indexOf("convert") == 0 ? applied + 1 : 0;
    }
    if (named >= 0) {
      return trace.first <= named && named <= trace.last ? named : -1;
    }
    long own = trace.first == trace.last ? trace.first : -1;
    if (own == applied) {
      return isLasting() || stop.logged() == own ? own : -1;
    }
    // A live feed commits while the statement is on its way. Rows never fail with a lasting error.
    long mustSucceed = isLasting() ? Math.min(applied, trace.before.logged()) : applied;
    return own == applied + 1 && trace.succeeded >= mustSucceed ? own : -1;
  }

  private boolean isLasting() {
    return stop.tag().isEmpty() && LASTING.matcher(stop.message()).lookingAt();
  }

  private boolean mayPass() {
    return !isLasting()
        && (!stop.tag().isEmpty()
            || stop.message().isEmpty()
            || OF_RESOURCE.matcher(stop.message()).find());
  }

  /** The error for a statement that has failed as this transaction. */
  SfException failed(long own) {
    return error(
        ("QuestDB could not apply the statement, so %s. Later writes stay invisible until you skip"
                + " this statement with %s FROM TXN %s. Then correct the statement, and run it"
                + " again.")
            .formatted(state(), resume(), own + 1));
  }

  /** The error for a statement that has failed, but must not be skipped. */
  SfException inSchemaChange() {
    return error(LoggedChange.ACCEPTED + state() + "." + retry() + " Never skip a schema change.");
  }

  /** The error for a statement that takes effect when the table resumes, as far as is known. */
  SfException waiting() {
    String skip =
        " A statement that cannot be applied blocks the table, and may be another client's. The"
            + " server's log has its number, as seqTxn in the line 'job failed, table suspended'."
            + " If that is no schema change, skip it by RESUME WAL FROM TXN with the next number.";
    return error(
        LoggedChange.ACCEPTED
            + state()
            + "."
            + (isLasting() ? "" : retry())
            + (mayPass() ? "" : skip));
  }

  private String retry() {
    return " Fix the cause, then run " + resume() + ".";
  }

  private String state() {
    String tag = stop.tag().isEmpty() ? "" : " (" + stop.tag() + ")";
    String reason = clean.apply(statement.masked(stop.message())).replaceFirst("\\.$", "");
    return "table '%s' on %s is suspended%s%s"
        .formatted(table, host, tag, reason.isEmpty() ? "" : ": " + reason);
  }

  private String resume() {
    String kind = statement.beginsWith("alter", "materialized") ? "MATERIALIZED VIEW" : "TABLE";
    return "ALTER %s %s RESUME WAL".formatted(kind, Sql.identifier(table));
  }

  private static SfException error(String message) {
    return new SfException(ErrorCode.TABLE_SUSPENDED, message);
  }
}
