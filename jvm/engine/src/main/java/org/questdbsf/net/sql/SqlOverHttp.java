package org.questdbsf.net.sql;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.questdbsf.net.Authorization;
import org.questdbsf.net.Channels;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ForeignText;
import org.questdbsf.net.HttpExchange;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;
import org.questdbsf.runtime.EngineContext;

/**
 * SQL over {@code GET /exec} on the same port as the WebSocket, with the same TLS, credentials and
 * time-outs; uses no proxy and follows no redirects. Blocking, interruptible, one connection per
 * query. Thread-safe.
 */
public final class SqlOverHttp {
  private final ConnectSettings settings;
  private final EngineContext context;

  /** Uses the TLS, credentials and time-outs of these settings, and the network of this process. */
  public SqlOverHttp(ConnectSettings settings) {
    this(settings, EngineContext.shared());
  }

  /** Uses these settings and the network of the given context. */
  public SqlOverHttp(ConnectSettings settings, EngineContext context) {
    this.settings = Objects.requireNonNull(settings, "settings");
    this.context = Objects.requireNonNull(context, "context");
  }

  /** The context that provides the network. */
  public EngineContext context() {
    return context;
  }

  /**
   * Runs one statement. The answer must come within the auth time-out and have at most 16 MiB.
   *
   * @throws SqlFailure when it cannot be sent, is refused, or the answer cannot be read
   * @throws InterruptedException when interrupted; whether the statement ran is then unknown
   */
  public SqlResult query(Endpoint endpoint, String sql) throws SqlFailure, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    String authorization = authorization(endpoint);
    ForeignText foreign = ForeignText.of(authorization);
    return read(endpoint, dial(endpoint, sql, authorization, foreign, false), foreign);
  }

  /**
   * Returns a session that reuses its connection to one server.
   *
   * @see SqlSession
   */
  public SqlSession session(Endpoint endpoint) {
    return new SqlSession(this, settings, endpoint);
  }

  /**
   * Returns a key that is equal for clients with the same endpoint, TLS settings, secret and
   * timeouts. Contains the secret; never display it.
   *
   * @throws SqlFailure when the secret cannot be resolved
   */
  public Object login(Endpoint endpoint) throws SqlFailure {
    return new Login(
        endpoint,
        settings.tls(),
        settings.tlsSettings().verify(),
        settings.tlsSettings().roots(),
        authorization(endpoint),
        settings.connectTimeoutMillis(),
        settings.authTimeoutMillis());
  }

  private record Login(
      Endpoint endpoint,
      boolean tls,
      boolean verify,
      Path roots,
      String authorization,
      int connectTimeoutMillis,
      int authTimeoutMillis) {}

  /** Waits for the response and parses it. */
  static SqlResult read(Endpoint endpoint, SqlExchange exchange, ForeignText foreign)
      throws SqlFailure, InterruptedException {
    HttpExchange.Answer answer = await(endpoint, exchange);
    int status = answer.status().code();
    if (status != 200) {
      throw refused(endpoint, answer, foreign);
    }
    if (!answer.complete()) {
      throw unreadable(
          endpoint,
          answer.body().length >= SqlExchange.MAX_BODY_BYTES
              ? "it is larger than " + SqlExchange.MAX_BODY_BYTES + " bytes"
              : "it ends after " + answer.body().length + " bytes",
          null);
    }
    try {
      return result(text(answer.body()));
    } catch (MalformedJsonException | CharacterCodingException e) {
      throw unreadable(endpoint, Channels.describe(e), e);
    }
  }

  String authorization(Endpoint endpoint) throws SqlFailure {
    try {
      return Authorization.resolve(endpoint, settings.credentials());
    } catch (ConnectFailure e) {
      throw new SqlFailure(0, null, null, -1, e.getMessage(), e);
    }
  }

  /** Begins an exchange on a fresh connection. */
  SqlExchange dial(
      Endpoint endpoint, String sql, String authorization, ForeignText foreign, boolean keep)
      throws SqlFailure, InterruptedException {
    try {
      return Dialer.of(context)
          .dial(
              endpoint,
              settings,
              () -> new SqlExchange(endpoint, settings, authorization, sql, foreign, keep));
    } catch (ConnectFailure e) {
      throw new SqlFailure(0, null, null, -1, e.getMessage(), e);
    }
  }

  private static HttpExchange.Answer await(Endpoint endpoint, SqlExchange exchange)
      throws SqlFailure, InterruptedException {
    try {
      return exchange.await();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SqlFailure failure) {
        throw failure;
      }
      throw new SqlFailure(
          0,
          null,
          null,
          -1,
          "cannot ask " + endpoint + " by SQL: " + Channels.describe(e),
          e.getCause());
    }
  }

  private static SqlFailure refused(
      Endpoint endpoint, HttpExchange.Answer answer, ForeignText foreign) {
    String words = null;
    String said = null;
    int position = -1;
    try {
      if (JsonReader.read(text(answer.body())) instanceof Map<?, ?> body) {
        words = body.get("error") instanceof String error ? error : null;
        said = foreign.clean(words);
        position = body.get("position") instanceof Long p ? Math.toIntExact(p) : -1;
      }
    } catch (MalformedJsonException | CharacterCodingException | ArithmeticException e) {
      words = said = null; // perhaps a proxy's page: fall back to the excerpt
    }
    String excerpt = HttpExchange.excerpt(answer, foreign);
    if (said == null && !excerpt.isEmpty()) {
      words = said = excerpt;
    }
    return new SqlFailure(
        answer.status().code(),
        words,
        said,
        position,
        "%s refused the SQL with HTTP %s%s%s"
            .formatted(
                endpoint,
                foreign.clean(answer.status().toString()),
                said == null ? "" : ": " + said,
                position < 0 ? "" : " (at character " + position + ")"),
        null);
  }

  private static SqlFailure unreadable(Endpoint endpoint, String why, Throwable cause) {
    return new SqlFailure(
        200, null, null, -1, "the answer of " + endpoint + " to SQL cannot be read: " + why, cause);
  }

  private static String text(byte[] utf8) throws CharacterCodingException {
    return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
  }

  private static SqlResult result(String json) throws MalformedJsonException {
    if (!(JsonReader.read(json) instanceof Map<?, ?> body)) {
      throw new MalformedJsonException("no object");
    }
    if (!body.containsKey("columns") && !body.containsKey("dataset")) {
      return new SqlResult(List.of(), List.of(), List.of()); // such as {"ddl":"OK"}
    }
    List<String> names = new ArrayList<>();
    List<String> types = new ArrayList<>();
    for (Object column : list(body, "columns")) {
      if (!(column instanceof Map<?, ?> c)
          || !(c.get("name") instanceof String name)
          || !(c.get("type") instanceof String type)) {
        throw new MalformedJsonException("a column without name and type");
      }
      names.add(name);
      types.add(type);
    }
    List<List<Object>> rows = new ArrayList<>();
    for (Object row : list(body, "dataset")) {
      if (!(row instanceof List<?> values) || values.size() != names.size()) {
        throw new MalformedJsonException(
            "row " + rows.size() + " has not " + names.size() + " values");
      }
      rows.add(Collections.unmodifiableList(new ArrayList<Object>(values)));
    }
    return new SqlResult(List.copyOf(names), List.copyOf(types), List.copyOf(rows));
  }

  private static List<?> list(Map<?, ?> body, String name) throws MalformedJsonException {
    if (body.get(name) instanceof List<?> list) {
      return list;
    }
    throw new MalformedJsonException("no list " + name);
  }
}
