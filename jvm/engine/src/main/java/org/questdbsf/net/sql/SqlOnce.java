package org.questdbsf.net.sql;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.net.sql.SqlExchange.Page;
import org.questdbsf.net.sql.SqlExchange.Request;
import org.questdbsf.qwp.result.QueryMessages;

/**
 * Sends a user's statement to one host at most once.
 *
 * <p>{@link SqlOverHttp} repeats a request in several cases: on a stale connection, at another
 * path, over QWP after a URL was too long, and for the next page. Here a harmless query settles
 * each of those questions first, and the statement then gets a new connection.
 */
public final class SqlOnce {
  /** The most rows of a result. */
  public static final int MAX_ROWS = 100_000;

  private static final String PROBE = "SELECT 1";
  private static final Pattern COUNT = Pattern.compile("\"count\":(\\d{1,18})}\\s*$");
  private static final int TAIL_BYTES = 64;
  private static final String USE_A_READ =
      " Add a LIMIT, or read the rows with spark.read.format(\"questdb-sf\") and the option query.";

  /** The statement was sent and has failed. It must not be sent again. */
  public static final class SentFailure extends Exception {
    private static final long serialVersionUID = 1L;

    private final SqlFailure failure;

    /** Has no cause, because a server's or a gateway's text may quote a secret of the statement. */
    SentFailure(SqlFailure failure) {
      this.failure = failure;
    }

    /** The error; null if the thread was interrupted, which it then still is. */
    public SqlFailure failure() {
      return failure;
    }
  }

  private final SqlOverHttp client;
  private final Endpoint host;
  private final ConnectSettings settings;
  private final int answerMillis;

  /** Waits for the statement's response for {@code answerMillis}. */
  public SqlOnce(SqlOverHttp client, Endpoint host, ConnectSettings settings, int answerMillis) {
    this.client = client;
    this.host = host;
    this.settings = settings;
    this.answerMillis = answerMillis;
  }

  /**
   * Runs a statement, and returns its whole result.
   *
   * @throws SqlFailure if the statement was not sent
   * @throws InterruptedException likewise
   * @throws SfException LIMIT_EXCEEDED or TYPE_UNSUPPORTED
   */
  public SqlResult run(String sql) throws SqlFailure, SentFailure, InterruptedException {
    client.query(host, PROBE); // finds the path, and waits for a rotated secret
    String path = new SqlPaths(client.path(), client.server().host(host)).preferred();
    OwnedBy owned = OwnedBy.of(sql, settings.owner());
    String sent = owned.sql();
    try {
      return fitsUrl(sent, path) ? overHttp(new Request(sent, null, true, path)) : overQwp(sent);
    } catch (SentFailure e) {
      throw e.failure == null ? e : new SentFailure(owned.explain(e.failure));
    }
  }

  /** Proxies and servers have their own limits, so a query of the same length tries them. */
  private boolean fitsUrl(String sql, String path) throws SqlFailure, InterruptedException {
    int bytes = URLEncoder.encode(sql, StandardCharsets.UTF_8).length();
    if (bytes <= SqlOverHttp.SHORT_URL_BYTES || bytes > SqlOverHttp.MAX_URL_BYTES) {
      return bytes <= SqlOverHttp.SHORT_URL_BYTES;
    }
    String padded = PROBE + " ".repeat(bytes - PROBE.length());
    SqlExchange exchange = dial(new Request(padded, null, true, path), settings);
    try {
      exchange.read();
      return true;
    } catch (SqlFailure e) {
      if (e.mayBeTooLong(true)) {
        return false;
      }
      throw e;
    } finally {
      exchange.channel().close();
    }
  }

  private SqlExchange dial(Request request, ConnectSettings with)
      throws SqlFailure, InterruptedException {
    try {
      String authorization = with.credentials().resolve(host);
      return Dialer.of(client.context())
          .dial(host, with, () -> new SqlExchange(host, with, authorization, request));
    } catch (ConnectFailure e) {
      throw new SqlFailure(0, e.getMessage(), e);
    }
  }

  private SqlResult overHttp(Request request) throws SqlFailure, SentFailure {
    SqlExchange exchange = null;
    try {
      exchange = dial(request, patient());
      refuseIfTooLarge(exchange.await().body());
      return whole(exchange.read());
    } catch (SqlFailure e) {
      if (exchange == null || e.unsent) {
        throw e;
      }
      throw new SentFailure(exchange.timedOut() ? late() : e);
    } catch (InterruptedException e) { // the request leaves as soon as the connection is open
      throw interrupted();
    } finally {
      if (exchange != null) {
        exchange.channel().close();
      }
    }
  }

  private SqlResult overQwp(String sql) throws SqlFailure, SentFailure, InterruptedException {
    byte[] request = QueryMessages.request(sql, QwpStatement.NO_CREDIT_LIMIT);
    QueryConnection connection = statement(settings).open();
    long began = client.context().clock().nanoTime();
    try {
      QwpStatement.Answer answer = statement(patient()).run(request, connection);
      if (answer.rows().size() > MAX_ROWS) {
        throw tooLarge();
      }
      return new SqlResult(
          answer.schema().names(),
          answer.schema().types().stream().map(SqlOverQwp::name).toList(),
          answer.rows(),
          answer.updated());
    } catch (SqlFailure e) {
      if (e.tooLarge) {
        throw tooLarge();
      } else if (e.undecoded) {
        throw new SfException(
            ErrorCode.TYPE_UNSUPPORTED,
            "a statement that is too long for a URL can return only numbers, strings, timestamps"
                + " and booleans. Cast the other columns to VARCHAR, or read the rows with"
                + " spark.read and the option query.");
      }
      boolean isLate = (client.context().clock().nanoTime() - began) / 1_000_000 >= answerMillis;
      throw new SentFailure(isLate && e.isUnanswered() ? late() : e);
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  private QwpStatement statement(ConnectSettings with) {
    return new QwpStatement(host, with, client.context(), "a long SQL statement");
  }

  private ConnectSettings patient() {
    return settings.within(answerMillis).answeredWithin(answerMillis);
  }

  /** Decides before the rows are parsed, since millions of short rows would fill the heap. */
  private static void refuseIfTooLarge(byte[] body) {
    int tail = Math.min(body.length, TAIL_BYTES);
    Matcher count =
        COUNT.matcher(new String(body, body.length - tail, tail, StandardCharsets.ISO_8859_1));
    if (body.length >= SqlExchange.MAX_BODY_BYTES
        || count.find() && Long.parseLong(count.group(1)) > MAX_ROWS) {
      throw tooLarge();
    }
  }

  private SqlResult whole(Page page) {
    if (page.result().rows().size() < page.total()) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "the result has %s rows, but %s returns only %s (http.security.max.response.rows).%s"
              .formatted(page.total(), host, page.result().rows().size(), USE_A_READ));
    }
    return page.result();
  }

  private static SfException tooLarge() {
    return new SfException(
        ErrorCode.LIMIT_EXCEEDED,
        "the result exceeds the limit of %s rows or %s MiB.%s"
            .formatted(MAX_ROWS, SqlExchange.MAX_BODY_BYTES >> 20, USE_A_READ));
  }

  private SqlFailure late() {
    String message = "no complete response from %s within %s ms (ack_timeout_millis)";
    return new SqlFailure(0, message.formatted(host, answerMillis), null);
  }

  private static SentFailure interrupted() {
    Thread.currentThread().interrupt();
    return new SentFailure(null);
  }
}
