package org.questdbsf.net.sql;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.net.sql.SqlFailure.Source;
import org.questdbsf.qwp.result.QueryMessages;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultDecoder;
import org.questdbsf.qwp.result.ResultDecoder.Kind;
import org.questdbsf.qwp.result.ResultSchema;
import org.questdbsf.runtime.EngineContext;

/** Runs statements on {@code /read/v1}, and reports their failures as {@code /exec} would. */
final class QwpStatement {
  static final long NO_CREDIT_LIMIT = 0;
  private static final int STATUS_BAD_SQL = 0x05;
  private static final int STATUS_NOT_ALLOWED = 0x08;
  private static final int CLOSE_TOO_BIG = 1009;

  /** The number is a position in the statement, or an error code of the server's system. */
  private static final Pattern NUMBERED = Pattern.compile("\\[(-?\\d+)] ");

  /** A result with its types as they were on the wire. */
  record Answer(ResultSchema schema, List<List<Object>> rows, long updated) {}

  private final Endpoint endpoint;
  private final ConnectSettings settings;
  private final EngineContext context;
  private final String user;

  /** {@code user} says in errors what needs the connection. */
  QwpStatement(Endpoint endpoint, ConnectSettings settings, EngineContext context, String user) {
    this.user = user;
    this.endpoint = endpoint;
    this.settings = settings;
    this.context = context;
  }

  /**
   * Runs one statement on a connection of its own.
   *
   * @throws SfException LIMIT_EXCEEDED if the statement is too long
   */
  Answer run(String sql) throws SqlFailure, InterruptedException {
    byte[] request = QueryMessages.request(sql, NO_CREDIT_LIMIT);
    return run(request, open());
  }

  /** Sends a request on a connection from {@link #open}, and closes that. */
  Answer run(byte[] request, QueryConnection connection) throws SqlFailure, InterruptedException {
    try {
      connection.send(request);
      Answer answer = receive(connection);
      connection.close();
      return answer;
    } catch (IOException e) {
      connection.abort();
      if (connection.closeCode() == CLOSE_TOO_BIG) {
        throw new SfException(
            ErrorCode.LIMIT_EXCEEDED,
            ("the SQL statement is too long for %s: its request has %s bytes. Shorten it, or raise"
                    + " the server's http.recv.buffer.size.")
                .formatted(endpoint, request.length));
      }
      throw new SqlFailure(0, "cannot run SQL on " + endpoint + ": " + e.getMessage(), e);
    } catch (SfException e) {
      connection.abort();
      SqlFailure failure = unreadable(connection.clean(e.getMessage()));
      failure.undecoded =
          e.code() == ErrorCode.QUERY_FAILED || e.code() == ErrorCode.TABLE_MISMATCH;
      throw failure;
    } catch (SqlFailure | InterruptedException e) {
      connection.abort();
      throw e;
    }
  }

  QueryConnection open() throws SqlFailure, InterruptedException {
    try {
      return new SqlOverHttp(settings, context)
          .upgrade(
              endpoint,
              host -> QueryConnection.open(host, settings, SqlExchange.MAX_BODY_BYTES, context));
    } catch (ConnectFailure e) {
      if (e.isOfHostName()) {
        throw SqlFailure.ofHostName(e);
      }
      if (e.awaitsRotation()) {
        throw SqlFailure.of(e);
      }
      int status = e.httpStatus();
      String message = user + " needs /read/v1: " + e.getMessage();
      if (status == 0 || status == 421 || e.kind() == ConnectFailure.Kind.TRANSPORT) {
        throw new SqlFailure(status, message, e);
      }
      throw new SqlFailure(Source.NO_SQL, status, message, null, null);
    }
  }

  private Answer receive(QueryConnection connection)
      throws IOException, SqlFailure, InterruptedException {
    long start = context.clock().nanoTime();
    ResultDecoder decoder = new ResultDecoder();
    ResultSchema schema = null;
    ResultBatch batch = new ResultBatch(List.of());
    List<List<Object>> rows = new ArrayList<>();
    for (long bytes = 0; bytes <= SqlExchange.MAX_BODY_BYTES; ) {
      byte[] message = next(connection, start);
      bytes += message.length;
      if (schema == null && (schema = ResultSchema.of(message).orElse(null)) != null) {
        if (schema.names().isEmpty()) {
          return new Answer(schema, List.of(), ResultSchema.affected(message));
        }
        batch = QwpValues.batchFor(schema);
      }
      Kind kind = decoder.decode(message, batch);
      if (kind == Kind.BATCH) {
        rows.addAll(QwpValues.rows(schema, batch));
      } else if (kind == Kind.ERROR) {
        throw refused(decoder, connection);
      } else if (kind == Kind.END) {
        if (schema == null) {
          throw unreadable("it has no columns");
        }
        return new Answer(schema, List.copyOf(rows), 0);
      }
    }
    SqlFailure failure = unreadable("it is larger than " + SqlExchange.MAX_BODY_BYTES + " bytes");
    failure.tooLarge = true;
    throw failure;
  }

  private byte[] next(QueryConnection connection, long start)
      throws IOException, SqlFailure, InterruptedException {
    long left =
        settings.authTimeoutMillis()
            - TimeUnit.NANOSECONDS.toMillis(context.clock().nanoTime() - start);
    byte[] message = left > 0 ? connection.poll(left) : null;
    if (message == null) {
      String late = "cannot run SQL on %s: no answer within %s ms (auth_timeout_ms)";
      throw new SqlFailure(0, late.formatted(endpoint, settings.authTimeoutMillis()), null)
          .finalIf(true);
    }
    return message;
  }

  private SqlFailure refused(ResultDecoder decoder, QueryConnection connection) {
    Matcher number = NUMBERED.matcher(decoder.error());
    boolean numbered = number.lookingAt();
    String raw = decoder.error().substring(numbered ? number.end() : 0);
    String clean = connection.clean(raw);
    String message = endpoint + " rejected the SQL: " + clean;
    if (decoder.status() == STATUS_NOT_ALLOWED) {
      return new SqlFailure(Source.NO_SQL, 403, message, raw, clean);
    }
    SqlFailure failure = new SqlFailure(Source.QUESTDB, 400, message, raw, clean);
    if (numbered && decoder.status() == STATUS_BAD_SQL && number.group(1).length() < 10) {
      failure.position = Integer.parseInt(number.group(1));
    }
    return failure.finalIf(!failure.isTurnedAway());
  }

  private SqlFailure unreadable(String reason) {
    return new SqlFailure(
            200, "the SQL response from " + endpoint + " cannot be read: " + reason, null)
        .finalIf(true);
  }
}
