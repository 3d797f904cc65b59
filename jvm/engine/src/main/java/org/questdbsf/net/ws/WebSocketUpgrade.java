package org.questdbsf.net.ws;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.websocketx.WebSocketClientHandshaker;
import io.netty.handler.codec.http.websocketx.WebSocketClientHandshakerFactory;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.codec.http.websocketx.WebSocketVersion;
import java.net.URI;
import java.util.Optional;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HttpExchange;
import org.questdbsf.net.ProxyRefusal;
import org.questdbsf.net.WriteDenial;

/**
 * Performs the WebSocket upgrade to a QWP path and interprets the response
 * (docs/internals/protocol.md, "Upgrade").
 *
 * @param <T> the connection that speaks the path's protocol
 */
public abstract class WebSocketUpgrade<T> extends HttpExchange<T, ConnectFailure> {
  private static final int VERSION = 1;
  private static final int MAX_BODY_BYTES = 4096;

  private final URI path;
  private final int maxMessageBytes;
  private WebSocketClientHandshaker handshaker;

  protected WebSocketUpgrade(
      Endpoint endpoint,
      ConnectSettings settings,
      String authorization,
      String path,
      int maxMessageBytes) {
    super(endpoint, settings, authorization, path, MAX_BODY_BYTES);
    // The host is a placeholder, because names that java.net.URI refuses must work too.
    this.path = URI.create("ws://host" + endpoint.prefix() + path);
    this.maxMessageBytes = maxMessageBytes;
  }

  /** Continues after a valid upgrade. Must call {@link #handOver} or {@link #fail}. */
  protected abstract void onUpgraded(ChannelHandlerContext ctx, HttpHeaders headers);

  /** Gives the channel to a handler of whole messages, and the connection to the caller. */
  protected final void handOver(ChannelHandlerContext ctx, T connection, ChannelHandler frames) {
    // Install the handlers before the caller can send, because its messages must pass through them.
    ctx.pipeline()
        .addBefore(ctx.name(), "fragments", new WebSocketFrameAggregator(maxMessageBytes))
        .addBefore(ctx.name(), "frames", frames);
    ctx.pipeline().remove(succeed(connection) ? this : frames);
  }

  @Override
  protected ChannelFuture sendRequest(ChannelHandlerContext ctx, HttpHeaders headers) {
    headers.set("X-QWP-Max-Version", VERSION);
    headers.set("X-QWP-Client-Id", settings.clientId());
    // This overload can omit the Origin header. A server answers 400 to an unknown origin.
    handshaker =
        WebSocketClientHandshakerFactory.newHandshaker(
            path,
            WebSocketVersion.V13,
            null,
            false,
            headers,
            maxMessageBytes,
            true,
            false,
            10_000,
            false,
            false);
    return handshaker.handshake(ctx.channel());
  }

  @Override
  protected boolean decidedByHead(HttpResponse response) {
    // Without the accept header, Netty's codec would wait for the body of a pre-standard handshake.
    return response.status().code() == 101
        && !response.headers().contains(HttpHeaderNames.SEC_WEBSOCKET_ACCEPT);
  }

  @Override
  protected void onResponse(ChannelHandlerContext ctx, Response response) {
    if (response.status().code() == 101) {
      upgraded(ctx, response);
    } else {
      fail(refusedHostName(response).orElseGet(() -> refused(response)));
    }
  }

  private void upgraded(ChannelHandlerContext ctx, Response response) {
    HttpHeaders headers = response.headers();
    String version = headers.get("X-QWP-Version", "1");
    try {
      FullHttpResponse full = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, response.status());
      full.headers().set(headers);
      handshaker.finishHandshake(ctx.channel(), full);
    } catch (WebSocketHandshakeException e) {
      String reason = sanitizer.clean(e.getMessage());
      fail(misconfigured("the 101 response is not a WebSocket upgrade: " + reason, null));
      return;
    }
    if (number(version) != VERSION) {
      String what =
          "the server uses QWP version %s; this client supports only version 1"
              .formatted(sanitizer.clean(version));
      fail(failure(Kind.VERSION, 101, what, null));
    } else {
      served();
      onUpgraded(ctx, headers);
    }
  }

  /** Parses a numeric header. Returns 0, meaning unknown, if it is unreadable or negative. */
  static int number(String header) {
    try {
      return (int) Math.max(0, Math.min(Integer.MAX_VALUE, Long.parseLong(header.trim())));
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  final String role(HttpHeaders headers) {
    return sanitizer.clean(headers.get("X-QuestDB-Role", "")).trim();
  }

  private ConnectFailure refused(Response response) {
    int status = response.status().code();
    String role = role(response.headers());
    String text = excerpt(response);
    if (text.equalsIgnoreCase(response.status().reasonPhrase())) {
      text = "";
    }
    String message =
        "the server rejected the WebSocket upgrade with HTTP %s%s%s"
            .formatted(
                sanitizer.clean(response.status().toString()),
                role.isEmpty() ? "" : ", role " + role,
                text.isEmpty() ? "" : ": " + text);
    if (WriteDenial.of(text).equals(Optional.of(WriteDenial.OWNER_REJECTED))) {
      return ownerRejected(status, message);
    }
    Optional<String> advice =
        mayPass(status) ? Optional.empty() : ProxyRefusal.advice(response, endpoint, settings);
    if (status == 401 || status == 403) {
      String hint =
          advice.orElse("check username and password, or token, including any trailing whitespace");
      String owner = status == 403 && settings.owner().isPresent() ? ", and check owned_by" : "";
      return failure(Kind.AUTH, status, message + "; " + hint + owner, null);
    }
    if (advice.isPresent()) {
      return failure(Kind.MISCONFIGURED, status, message + "; " + advice.get(), null).ofProxy();
    }
    if (status == 421 && !role.isEmpty()) {
      Kind kind =
          role.equalsIgnoreCase("PRIMARY_CATCHUP") ? Kind.ROLE_TRANSIENT : Kind.ROLE_TOPOLOGY;
      return failure(kind, status, message, null);
    }
    if (status == 404) {
      message +=
          mayPass(status)
              ? "; this address has worked, so a proxy may have lost its route to QuestDB 10 or"
                  + " newer"
              : "; use the HTTP port of QuestDB 10 or newer, which speaks QWP";
    }
    return failure(mayPass(status) ? Kind.TRANSPORT : Kind.MISCONFIGURED, status, message, null);
  }

  /** A sender that has worked before waits, as for an older server after a failover. */
  final ConnectFailure ownerRejected(int status, String what) {
    String message = what + ". " + WriteDenial.OWNER_REJECTED.fix();
    return failure(Kind.MISCONFIGURED, status, message, null).ofOwner();
  }

  final ConnectFailure failure(Kind kind, int status, String what, Throwable cause) {
    return new ConnectFailure(
        kind, endpoint, status, "cannot use " + endpoint + ": " + what, cause);
  }

  @Override
  protected ConnectFailure failure(String what, Throwable cause) {
    ConnectFailure failure = failure(Kind.TRANSPORT, 0, what, cause);
    return timedOut() ? failure : ConnectFailure.hangUp(endpoint, failure.getMessage(), cause);
  }

  @Override
  protected ConnectFailure misconfigured(String what, Throwable cause) {
    ConnectFailure failure = failure(Kind.MISCONFIGURED, 0, what, cause);
    return ProxyRefusal.isOfCertificate(cause) ? failure.ofProxy() : failure;
  }
}
