package org.questdbsf.net.sql;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.Channels;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HttpExchange;
import org.questdbsf.net.HttpExchange.Response;
import org.questdbsf.net.PortProbe;
import org.questdbsf.net.ProxyRefusal;
import org.questdbsf.net.Server;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;
import org.questdbsf.net.sql.SqlFailure.Source;

/** One request of {@link SqlOverHttp}, and the parsing of its response. */
final class SqlExchange extends HttpExchange<HttpExchange.Response, SqlFailure> {
  private static final int MAX_DIMENSIONS = 32;

  /** Ample for the expected responses: lists of tables and columns. */
  static final int MAX_BODY_BYTES = 16 << 20;

  /**
   * A statement and the part of its result to fetch.
   *
   * @param limit the first and last row as {@code first,last}, from 1; null for all
   * @param costly whether it may keep the server busy, and so must not be repeated if it did
   * @param path where to send it; null until {@link SqlPaths} has chosen
   */
  record Request(String sql, String limit, boolean costly, String path) {
    Request(String sql, String limit, boolean costly) {
      this(sql, limit, costly, null);
    }
  }

  /**
   * Rows of a result.
   *
   * @param total how many the whole result has
   */
  record Page(SqlResult result, long total) {}

  private final Request request;

  /** If the server keeps the connection, an {@link IdleHandler} replaces this one afterwards. */
  SqlExchange(Endpoint endpoint, ConnectSettings settings, String authorization, Request request) {
    super(endpoint, settings, authorization, settings.sqlPath(), MAX_BODY_BYTES);
    this.request = request;
  }

  @Override
  protected ChannelFuture sendRequest(ChannelHandlerContext ctx, HttpHeaders headers) {
    headers.set(HttpHeaderNames.CONNECTION, "keep-alive");
    headers.set(HttpHeaderNames.ACCEPT, "application/json");
    headers.set(HttpHeaderNames.USER_AGENT, settings.clientId());
    // The count includes the rows that the server cuts off.
    String uri =
        endpoint.prefix()
            + request.path()
            + "?query="
            + URLEncoder.encode(request.sql(), StandardCharsets.UTF_8)
            + "&count=true";
    uri +=
        request.limit() == null
            ? ""
            : "&limit=" + URLEncoder.encode(request.limit(), StandardCharsets.UTF_8);
    FullHttpRequest get = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, uri);
    get.headers().set(headers);
    return ctx.writeAndFlush(get);
  }

  @Override
  protected boolean decidedByHead(HttpResponse response) {
    return response.status().code() == 101;
  }

  @Override
  protected void onResponse(ChannelHandlerContext ctx, Response response) {
    if (response.complete() && keepsAlive()) {
      ctx.pipeline().replace(this, IdleHandler.NAME, new IdleHandler());
      succeed(response);
    } else {
      succeed(response);
      ctx.close();
    }
  }

  @Override
  protected SqlFailure failure(String what, Throwable cause) {
    String message = "cannot run SQL on " + endpoint + ": " + PortProbe.withHint(endpoint, what);
    SqlFailure failure = new SqlFailure(0, message, cause);
    failure.hungUp = !timedOut();
    failure.unsent = isUnsent();
    return failure.finalIf(request.costly() && timedOut());
  }

  /** Starts this exchange on an idle connection. Returns false if it is no longer usable. */
  boolean startOn(Channel channel, Server server) {
    belongTo(server);
    return channel.eventLoop().submit(() -> replaceIdle(channel)).syncUninterruptibly().getNow();
  }

  private boolean replaceIdle(Channel channel) {
    boolean usable = channel.isActive() && channel.pipeline().get(IdleHandler.NAME) != null;
    if (usable) {
      channel.pipeline().replace(IdleHandler.NAME, "exchange", this);
    }
    return usable;
  }

  /** Waits for the response and parses it. */
  Page read() throws SqlFailure, InterruptedException {
    Response response = await();
    if (response.status().code() != 200) {
      throw refusedHostName(response)
          .map(SqlFailure::ofHostName)
          .orElseGet(() -> refused(response));
    }
    if (!response.complete()) {
      int size = response.body().length;
      String problem = size >= MAX_BODY_BYTES ? "it is larger than " : "it ends after ";
      throw unreadable(problem + size + " bytes", null).finalIf(size >= MAX_BODY_BYTES);
    }
    Object json;
    try {
      json = JsonReader.readResponse(text(response.body()));
    } catch (MalformedJsonException | CharacterCodingException e) {
      // QuestDB answers with a JSON object, so a body that starts like one is a damaged answer. Any
      // other body comes from another service.
      boolean object = response.body().length > 0 && response.body()[0] == '{';
      throw object ? unreadable(Channels.describe(e), e) : foreign(response);
    }
    if (!(json instanceof Map<?, ?> body)) {
      throw foreign(response);
    }
    if (body.containsKey("error")) { // the statement failed after the status was sent
      throw refused(response);
    }
    if (!body.containsKey("columns") && !body.containsKey("dataset")) {
      if (request.sql().startsWith("SELECT") && !body.containsKey("ddl")) {
        throw foreign(response);
      }
      long updated = body.get("updated") instanceof Long n ? n : 0; // absent from {"ddl":"OK"}
      return new Page(new SqlResult(List.of(), List.of(), List.of(), updated), 0);
    }
    try {
      SqlResult result = parse(body);
      served();
      servedAt(request.path());
      return new Page(result, body.get("count") instanceof Long n ? n : result.rows().size());
    } catch (MalformedJsonException e) {
      throw unreadable(Channels.describe(e), e);
    }
  }

  private SqlFailure foreign(Response response) {
    String message =
        "the SQL response from %s cannot be read: it is not QuestDB's (%s)"
            .formatted(endpoint, response.body().length == 0 ? "empty" : excerpt(response));
    return new SqlFailure(Source.NO_SQL, 200, message, null, null);
  }

  /**
   * Classifies a refusal.
   *
   * @param own whether its body has the form of QuestDB's errors
   */
  private Source source(Response response, boolean own) {
    int status = response.status().code();
    if (!own && ProxyRefusal.isOfCertificate(response) && hasServed()) {
      return Source.TRANSPORT; // rows must not go unchecked while an expired one is renewed
    }
    if (status == 200 || status == 400) {
      return own ? Source.QUESTDB : response.complete() ? Source.NO_SQL : Source.TRANSPORT;
    }
    return mayPass(status) ? Source.TRANSPORT : Source.NO_SQL;
  }

  private SqlFailure refused(Response response) {
    String raw = null;
    int position = -1;
    boolean own = false;
    try {
      if (JsonReader.readResponse(text(response.body())) instanceof Map<?, ?> body) {
        position = body.get("position") instanceof Long p ? Math.toIntExact(p) : -1;
        raw = body.get("error") instanceof String error ? error : null;
        own = raw != null && (position >= 0 || body.containsKey("query"));
      }
    } catch (MalformedJsonException | CharacterCodingException | ArithmeticException e) {
      // perhaps a proxy's page: fall back to the excerpt
    }
    String clean = sanitizer.clean(raw);
    String excerpt = excerpt(response);
    if (raw == null && !excerpt.isEmpty()) {
      raw = clean = excerpt;
    }
    String message =
        "%s rejected the SQL with HTTP %s%s%s"
            .formatted(
                endpoint,
                sanitizer.clean(response.status().toString()),
                clean == null ? "" : ": " + clean,
                position < 0 ? hint(response, own) : " (at character " + position + ")");
    int status = response.status().code();
    SqlFailure failure = new SqlFailure(source(response, own), status, message, raw, clean);
    failure.afterSuccess = hasServed();
    failure.position = own ? position : -1;
    return failure.finalIf(own && !failure.isTurnedAway() && (request.costly() || status == 500));
  }

  private String hint(Response response, boolean own) {
    return own || mayPass(response.status().code())
        ? ""
        : ProxyRefusal.advice(response, endpoint, settings).map(advice -> "; " + advice).orElse("");
  }

  private SqlFailure unreadable(String reason, Throwable cause) {
    return new SqlFailure(
        200, "the SQL response from " + endpoint + " cannot be read: " + reason, cause);
  }

  private static String text(byte[] utf8) throws CharacterCodingException {
    return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
  }

  private static SqlResult parse(Map<?, ?> body) throws MalformedJsonException {
    List<String> names = new ArrayList<>();
    List<String> types = new ArrayList<>();
    for (Object column : list(body, "columns")) {
      if (!(column instanceof Map<?, ?> c)
          || !(c.get("name") instanceof String name)
          || !(c.get("type") instanceof String type)) {
        throw new MalformedJsonException("a column lacks its name or type");
      }
      names.add(name);
      boolean array = c.get("dim") instanceof Long n && n > 0 && n <= MAX_DIMENSIONS;
      types.add(array ? c.get("elemType") + "[]".repeat(((Long) c.get("dim")).intValue()) : type);
    }
    List<List<Object>> rows = new ArrayList<>();
    for (Object row : list(body, "dataset")) {
      if (!(row instanceof List<?> values) || values.size() != names.size()) {
        throw new MalformedJsonException(
            "row " + rows.size() + " does not have " + names.size() + " values");
      }
      rows.add(Collections.unmodifiableList(new ArrayList<Object>(values)));
    }
    return new SqlResult(List.copyOf(names), List.copyOf(types), List.copyOf(rows));
  }

  private static List<?> list(Map<?, ?> body, String name) throws MalformedJsonException {
    if (body.get(name) instanceof List<?> list) {
      return list;
    }
    throw new MalformedJsonException("missing array " + name);
  }

  /** Watches a kept connection between exchanges, and closes it after an idle timeout. */
  private static final class IdleHandler extends ChannelInboundHandlerAdapter {
    static final String NAME = "idle";

    private static final long IDLE_SECONDS = 10;

    private ScheduledFuture<?> idle;

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      idle = ctx.executor().schedule((Runnable) ctx::close, IDLE_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
      idle.cancel(false);
    }

    /** Unsolicited data must not be mistaken for the next response. */
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ReferenceCountUtil.release(message);
      ctx.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      ctx.close();
    }
  }
}
