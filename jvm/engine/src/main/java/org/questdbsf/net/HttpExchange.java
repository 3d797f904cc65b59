package org.questdbsf.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;
import org.questdbsf.net.ConnectFailure.Kind;

/**
 * One HTTP request and its response under a single timeout, on a reused connection or a new one
 * (including its TLS handshake). Runs on the event loop; the dialing thread calls {@link #await}.
 *
 * @param <T> the result type
 * @param <E> the failure type
 */
public abstract class HttpExchange<T, E extends Exception>
    extends SimpleChannelInboundHandler<HttpObject> {

  /** A response, whose body may be truncated. */
  public record Response(
      HttpResponseStatus status, HttpHeaders headers, byte[] body, boolean complete) {}

  private static final int MAX_EXCERPT_LENGTH = 300;
  private static final String HOST_NAME_REJECTED = "host name rejected";

  /** Ends before the first word with an entity, in which the sanitizer would not know a secret. */
  private static final Pattern TITLE = Pattern.compile("(?i)<(?:title|h1)[^<>]*+>([^<&]+)[< ]");

  protected final Endpoint endpoint;
  protected final ConnectSettings settings;
  protected final ResponseSanitizer sanitizer;
  private final String authorization;
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private final int maxBodyBytes;
  private final String path;
  private Server server;
  private long sentAt;
  private ChannelHandlerContext context;
  private ScheduledFuture<?> timer;
  private boolean secured;
  private boolean reused;
  private HttpResponse head;
  private volatile boolean timedOut;

  protected HttpExchange(
      Endpoint endpoint,
      ConnectSettings settings,
      String authorization,
      String path,
      int maxBodyBytes) {
    this.path = path;
    this.endpoint = endpoint;
    this.settings = settings;
    this.sanitizer = ResponseSanitizer.of(authorization);
    this.authorization = authorization;
    this.maxBodyBytes = maxBodyBytes;
  }

  /** Names the server whose history this exchange uses and adds to. Comes before its start. */
  protected final void belongTo(Server known) {
    server = known;
  }

  /** Records that the response is QuestDB's own. */
  protected final void served() {
    servedAt(path);
  }

  /** Records the same of a path that has stood in for the configured one. */
  protected final void servedAt(String actualPath) {
    server.host(endpoint).served(actualPath, sentAt);
  }

  /**
   * Whether a status may pass by itself: a timeout, a rate limit, or a server that is down behind a
   * proxy. Some proxies withdraw the route of such a server.
   */
  protected final boolean mayPass(int status) {
    return switch (status) {
      case 404 -> hasServed();
      case 408, 421, 425, 429 -> true;
      case 501, 505 -> false;
      default -> status >= 500;
    };
  }

  /**
   * The failure if the response is QuestDB's refusal of a host name that {@code http.allowed.hosts}
   * does not list. Its status is 403, but it says nothing about the login or the path. At an
   * address that has worked, the server has been upgraded or set up anew, so the refusal is an
   * outage.
   */
  protected final Optional<ConnectFailure> refusedHostName(Response response) {
    int status = response.status().code();
    if (status != 403 || !excerpt(response).startsWith(HOST_NAME_REJECTED)) {
      return Optional.empty();
    }
    Kind kind = server.host(endpoint).hasWorked() ? Kind.TRANSPORT : Kind.MISCONFIGURED;
    String message =
        ("cannot use %s: the server answered HTTP 403: %s; add the host name to the server's"
                + " http.allowed.hosts, or use its IP address in addr")
            .formatted(endpoint, excerpt(response));
    return Optional.of(new ConnectFailure(kind, endpoint, status, message, null).ofHostName());
  }

  /** Whether QuestDB has ever answered at this address and path. */
  protected final boolean hasServed() {
    return server.host(endpoint).hasServed(path);
  }

  /** Adds its own headers to Host and Authorization, and sends the request. */
  protected abstract ChannelFuture sendRequest(ChannelHandlerContext ctx, HttpHeaders headers);

  /** Whether the status and headers alone decide the result. */
  protected abstract boolean decidedByHead(HttpResponse response);

  /** Handles the response. Must call {@link #succeed} or {@link #fail}. */
  protected abstract void onResponse(ChannelHandlerContext ctx, Response response);

  /** Creates the exception for {@link #await}'s caller; {@code what} is part of its message. */
  protected abstract E failure(String what, Throwable cause);

  /** Like {@link #failure}, for errors that need a change of the settings or the server. */
  protected E misconfigured(String what, Throwable cause) {
    return failure(what, cause);
  }

  /**
   * Waits for the result, at most until the timeout.
   *
   * @throws E if the exchange fails
   * @throws InterruptedException if interrupted before there is a result; the connection is then
   *     reset
   */
  public final T await() throws E, InterruptedException {
    try {
      return outcome();
    } catch (InterruptedException e) {
      if (abandon()) {
        Channels.reset(context.channel());
        throw e;
      }
      // The exchange completed first, so its result or failure wins.
      try {
        return outcome();
      } finally {
        Thread.currentThread().interrupt();
      }
    }
  }

  @SuppressWarnings("unchecked") // every failure is an E; get() does not wrap a cancellation
  private T outcome() throws E, InterruptedException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw (E) e.getCause();
    }
  }

  /** Cancels the exchange after an interrupt. Returns false if it has already completed. */
  final boolean abandon() {
    return result.completeExceptionally(new CancellationException("interrupted"));
  }

  /** Offers the result; false when the caller has given up. */
  protected final boolean succeed(T value) {
    cancelTimer();
    return result.complete(value);
  }

  /** Ends the exchange without a result and closes the connection. */
  protected final void fail(E failure) {
    cancelTimer();
    result.completeExceptionally(failure);
    context.close();
  }

  /** The connection that {@link Dialer#dial} made. */
  public final Channel channel() {
    return context.channel();
  }

  /** Whether the exchange timed out, as opposed to losing its connection. */
  public final boolean timedOut() {
    return timedOut;
  }

  /** Whether TLS still holds the request back, because its handshake has not succeeded. */
  protected final boolean isUnsent() {
    return settings.tls() && !secured;
  }

  /** Whether the connection can be reused after this response. */
  protected final boolean keepsAlive() {
    return head != null && HttpUtil.isKeepAlive(head);
  }

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    if (ctx.channel().isActive()) { // a reused connection
      reused = true;
      secured = settings.tls();
      start(ctx);
    }
  }

  @Override
  public final void channelActive(ChannelHandlerContext ctx) {
    start(ctx);
    ctx.fireChannelActive();
  }

  private void start(ChannelHandlerContext ctx) {
    sentAt = server.clock.nanoTime();
    int timeout = settings.authTimeoutMillis();
    timer = ctx.executor().schedule(this::onTimeout, timeout, TimeUnit.MILLISECONDS);
    HttpHeaders headers = new DefaultHttpHeaders().set(HttpHeaderNames.HOST, endpoint.authority());
    if (authorization != null) {
      headers.set(HttpHeaderNames.AUTHORIZATION, authorization);
    }
    sendRequest(ctx, headers)
        .addListener(sent -> {
          if (!sent.isSuccess() && !result.isDone()) {
            failWithCause(sent.cause());
          }
        });
  }

  @Override
  protected final void channelRead0(ChannelHandlerContext ctx, HttpObject message) {
    if (result.isDone()) {
      return;
    }
    if (message.decoderResult().isFailure()) {
      Throwable cause = message.decoderResult().cause();
      String what = "the response is not HTTP" + tlsHint() + ": ";
      // Omit the cause: its message contains unsanitized server text.
      fail(misconfigured(what + sanitizer.clean(Channels.describe(cause)), null));
      return;
    }
    if (message instanceof HttpResponse response && !isInterim(response)) {
      head = response;
      if (decidedByHead(response)) {
        finish(false);
        return;
      }
    }
    if (head != null && message instanceof HttpContent content) {
      ByteBuf chunk = content.content();
      int bytes = Math.min(chunk.readableBytes(), maxBodyBytes - body.size());
      body.writeBytes(ByteBufUtil.getBytes(chunk, chunk.readerIndex(), bytes));
      if (message instanceof LastHttpContent) {
        finish(true);
      } else if (body.size() >= maxBodyBytes) {
        finish(false);
      }
    }
  }

  /** The start of a body as one line for display. Of an HTML page, the title or the first lines. */
  protected final String excerpt(Response response) {
    String text = sanitizer.clean(new String(response.body(), StandardCharsets.UTF_8));
    text = text.replaceAll("\\s+", " ").strip();
    if (text.startsWith("<")) {
      Matcher title = TITLE.matcher(text.replace("</h1>", " ") + " ");
      if (!title.find()) {
        return "an HTML page, probably from a web server or a proxy";
      }
      text = "an HTML page that says '" + title.group(1).replace("  ", " ").strip() + "'";
    }
    return text.length() <= MAX_EXCERPT_LENGTH
        ? text
        : text.substring(0, MAX_EXCERPT_LENGTH).strip() + "...";
  }

  private static boolean isInterim(HttpResponse response) {
    int code = response.status().code();
    return code >= 100 && code < 200 && code != HttpResponseStatus.SWITCHING_PROTOCOLS.code();
  }

  private void finish(boolean complete) {
    onResponse(context, new Response(head.status(), head.headers(), body.toByteArray(), complete));
  }

  private void onTimeout() {
    if (result.isDone()) {
      return;
    }
    timedOut = true;
    if (head != null) {
      finish(false); // the status is known, only the end of the body is missing
    } else {
      String what = settings.tls() && !secured ? "no TLS handshake" : "no response";
      what += " within " + settings.authTimeoutMillis() + " ms (auth_timeout_ms)";
      result.completeExceptionally(failure(reused ? what : ConnectionLimit.explain(what), null));
      Channels.reset(context.channel()); // an unresponsive peer may stall a graceful close
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  @Override
  public final void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake && !result.isDone()) {
      secured = handshake.isSuccess();
      if (!secured) {
        failWithCause(handshake.cause());
      }
    }
    ctx.fireUserEventTriggered(event);
  }

  @Override
  public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    // After completion the channel is just closing, so ignore errors.
    if (!result.isDone() && head != null) {
      finish(false); // the status is known; a later reset does not change it
    } else if (!result.isDone()) {
      failWithCause(cause);
    }
  }

  @Override
  public final void channelInactive(ChannelHandlerContext ctx) {
    cancelTimer();
    if (result.isDone()) {
      return;
    }
    if (head != null) {
      finish(false);
    } else {
      String when = settings.tls() && !secured ? "the TLS handshake" : "responding" + tlsHint();
      fail(failure("the server closed the connection before " + when, null));
    }
  }

  /**
   * A TLS server answers plain text with an alert, or not at all. So does a dead server's proxy.
   */
  private String tlsHint() {
    boolean schemeIsRight = settings.tls() || server.host(endpoint).hasWorked();
    return schemeIsRight ? "" : "; if this port speaks TLS, use wss:: (tls=on)";
  }

  /** Fails the exchange after a socket, TLS or codec error. */
  private void failWithCause(Throwable cause) {
    Throwable root = Channels.root(cause);
    if (root instanceof NotSslRecordException) { // its message is a dump of the input
      String advice =
          settings.credentials() == Credentials.NONE
              ? "use ws:: (tls=off), or the TLS port"
              : "use the TLS port, or enable TLS on the server, so that the credentials stay"
                  + " encrypted";
      fail(misconfigured("the server does not speak TLS at this port; " + advice, root));
    } else if (ProxyRefusal.isOfCertificate(root)) {
      fail(
          misconfigured(
              "TLS handshake failed: "
                  + Channels.describe(root)
                  + "; "
                  + ProxyRefusal.certificateAdvice(settings),
              root));
    } else if (root instanceof SSLHandshakeException) {
      String reason = sanitizer.clean(TlsContexts.describe(root));
      fail(misconfigured("TLS handshake failed: " + reason, root));
    } else {
      String when = settings.tls() && !secured ? "TLS handshake failed: " : "connection failed: ";
      fail(failure(when + sanitizer.clean(Channels.describe(cause)), root));
    }
  }
}
