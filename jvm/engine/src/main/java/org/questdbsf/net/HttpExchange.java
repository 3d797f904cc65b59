package org.questdbsf.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;

/**
 * One HTTP request and its response under a single timeout, on a reused connection or a new one
 * (including its TLS handshake). Runs on the event loop; the dialing thread calls {@link #await}.
 *
 * @param <T> the result type
 */
public abstract class HttpExchange<T> extends SimpleChannelInboundHandler<HttpObject> {

  /** A response, whose body may be truncated. */
  public record Answer(
      HttpResponseStatus status, HttpHeaders headers, byte[] body, boolean complete) {}

  private static final int EXCERPT = 300;

  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private final boolean tls;
  private final int timeoutMillis;
  private final int maxBodyBytes;
  private final ForeignText foreign;
  private ChannelHandlerContext context;
  private ScheduledFuture<?> timer;
  private boolean secured;
  private HttpResponse head;
  private volatile boolean timedOut;

  public HttpExchange(boolean tls, int timeoutMillis, int maxBodyBytes, ForeignText foreign) {
    this.tls = tls;
    this.timeoutMillis = timeoutMillis;
    this.maxBodyBytes = maxBodyBytes;
    this.foreign = foreign;
  }

  /** Sends the request. */
  protected abstract void begin(ChannelHandlerContext ctx);

  /** Whether the status and headers alone decide the result. */
  protected abstract boolean decidedByHead(HttpResponse response);

  /** Handles the response. Must call {@link #succeed} or {@link #fail}. */
  protected abstract void answered(ChannelHandlerContext ctx, Answer answer);

  /** Creates the exception for {@link #await}'s caller; {@code what} is part of its message. */
  protected abstract Exception failure(String what, Throwable cause);

  /** Like {@link #failure}, for errors that need a change of the settings or the server. */
  protected Exception misconfigured(String what, Throwable cause) {
    return failure(what, cause);
  }

  /**
   * Waits for the result, at most until the timeout.
   *
   * @throws ExecutionException with the exception that {@link #failure} made
   * @throws InterruptedException if interrupted before there is a result; the connection is then
   *     reset
   */
  public final T await() throws ExecutionException, InterruptedException {
    try {
      return result.get();
    } catch (InterruptedException e) {
      if (abandon()) {
        Channels.reset(context.channel());
        throw e;
      }
      // The exchange completed first, so its result or failure wins.
      try {
        return result.get();
      } finally {
        Thread.currentThread().interrupt();
      }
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
  protected final void fail(Exception failure) {
    cancelTimer();
    result.completeExceptionally(failure);
    context.close();
  }

  protected final boolean isOver() {
    return result.isDone();
  }

  /** The connection that {@link Dialer#dial} made. */
  public final Channel channel() {
    return context.channel();
  }

  /** Whether the exchange timed out, as opposed to losing its connection. */
  public final boolean timedOut() {
    return timedOut;
  }

  /** Whether the connection can be reused after this response. */
  protected final boolean keepsAlive() {
    return head != null && HttpUtil.isKeepAlive(head);
  }

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    if (ctx.channel().isActive()) { // a reused connection
      secured = tls;
      start(ctx);
    }
  }

  @Override
  public final void channelActive(ChannelHandlerContext ctx) {
    start(ctx);
    ctx.fireChannelActive();
  }

  private void start(ChannelHandlerContext ctx) {
    timer = ctx.executor().schedule(this::onTimeout, timeoutMillis, TimeUnit.MILLISECONDS);
    begin(ctx);
  }

  @Override
  protected final void channelRead0(ChannelHandlerContext ctx, HttpObject message) {
    if (isOver()) {
      return;
    }
    if (message.decoderResult().isFailure()) {
      Throwable cause = message.decoderResult().cause();
      String what = "the answer is not HTTP" + orTls() + ": ";
      // Omit the cause: its message contains unsanitized server text.
      fail(misconfigured(what + clean(Channels.describe(cause)), null));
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
      keep(content.content());
      if (message instanceof LastHttpContent) {
        finish(true);
      } else if (body.size() >= maxBodyBytes) {
        finish(false);
      }
    }
  }

  /** The server's text, sanitized for display. */
  protected final String clean(String said) {
    return foreign.clean(said);
  }

  /** The start of the body as one line for display; empty if there is none. */
  protected final String excerpt(Answer answer) {
    return excerpt(answer, foreign);
  }

  /** The start of a body as one line for display. An HTML page is only identified as such. */
  public static String excerpt(Answer answer, ForeignText foreign) {
    String text = foreign.clean(new String(answer.body(), StandardCharsets.UTF_8));
    text = text.replaceAll("\\s+", " ").strip();
    if (text.startsWith("<")) {
      return "an HTML page, so a web server or a proxy answers there";
    }
    return text.length() <= EXCERPT ? text : text.substring(0, EXCERPT).strip() + "...";
  }

  private static boolean isInterim(HttpResponse response) {
    int code = response.status().code();
    return code >= 100 && code < 200 && code != HttpResponseStatus.SWITCHING_PROTOCOLS.code();
  }

  private void keep(ByteBuf content) {
    int bytes = Math.min(content.readableBytes(), maxBodyBytes - body.size());
    try {
      content.readBytes(body, bytes);
    } catch (IOException e) {
      throw new IllegalStateException("a ByteArrayOutputStream does not throw", e);
    }
  }

  private void finish(boolean complete) {
    answered(context, new Answer(head.status(), head.headers(), body.toByteArray(), complete));
  }

  private void onTimeout() {
    if (isOver()) {
      return;
    }
    timedOut = true;
    if (head != null) {
      finish(false); // the status is known, only the end of the body is missing
    } else {
      String what = tls && !secured ? "no TLS handshake" : "no answer";
      result.completeExceptionally(
          failure(what + " within " + timeoutMillis + " ms (auth_timeout_ms)", null));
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
    if (event instanceof SslHandshakeCompletionEvent handshake && !isOver()) {
      secured = handshake.isSuccess();
      if (!secured) {
        failBy(handshake.cause());
      }
    }
    ctx.fireUserEventTriggered(event);
  }

  @Override
  public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    // After completion the channel is just closing, so ignore errors.
    if (!isOver() && head != null) {
      finish(false); // the status is known; a later reset does not change it
    } else if (!isOver()) {
      failBy(cause);
    }
  }

  @Override
  public final void channelInactive(ChannelHandlerContext ctx) {
    cancelTimer();
    if (isOver()) {
      return;
    }
    if (head != null) {
      finish(false);
    } else {
      String when = tls && !secured ? "the TLS handshake" : "an answer" + orTls();
      fail(failure("the server closed the connection before " + when, null));
    }
  }

  /** A TLS server answers plain text with an alert, or not at all. */
  private String orTls() {
    return tls ? "" : "; if this port speaks TLS, use wss:: (tls=on)";
  }

  /** Fails the exchange after a socket, TLS or codec error. */
  protected final void failBy(Throwable cause) {
    Throwable root = Channels.root(cause);
    if (root instanceof NotSslRecordException) { // its message is a dump of the input
      String what =
          "the server does not speak TLS at this port; use ws:: (tls=off), or the TLS port";
      fail(misconfigured(what, root));
      return;
    }
    if (root instanceof SSLHandshakeException) {
      fail(misconfigured("TLS handshake failed: " + clean(TlsContexts.describe(root)), root));
      return;
    }
    String when = tls && !secured ? "TLS handshake failed: " : "connection failed: ";
    fail(failure(when + clean(Channels.describe(cause)), root));
  }
}
