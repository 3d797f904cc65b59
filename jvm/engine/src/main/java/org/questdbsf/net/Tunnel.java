package org.questdbsf.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.proxy.HttpProxyHandler;
import io.netty.util.concurrent.Future;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.net.ConnectFailure.Kind;

/**
 * The way through a forward proxy, by HTTP CONNECT. The proxy resolves the server's name.
 *
 * @param authorization the value of Proxy-Authorization, or null
 */
public record Tunnel(Endpoint proxy, String authorization) {
  private static final Pattern STATUS = Pattern.compile("status: ((\\d+).{0,200})");

  /** Chooses the way to a server, at each connect. */
  public interface Route {
    /** No proxy. */
    Route DIRECT = (server, tls) -> Optional.empty();

    /**
     * Returns empty for a direct connection. Throws SfException if a setting cannot be resolved.
     */
    Optional<Tunnel> to(Endpoint server, boolean tls);
  }

  ChannelHandler handler(InetSocketAddress address, int millis) {
    HttpHeaders headers = new DefaultHttpHeaders();
    if (authorization != null) {
      headers.set(HttpHeaderNames.PROXY_AUTHORIZATION, authorization);
    }
    HttpProxyHandler handler = new HttpProxyHandler(address, headers);
    handler.setConnectTimeoutMillis(millis);
    return handler;
  }

  /** Completes when the proxy has answered to a {@link #handler}. */
  static Future<Channel> opened(ChannelHandler handler) {
    return ((HttpProxyHandler) handler).connectFuture();
  }

  /**
   * Explains why no tunnel was opened. Netty's exception is left out, because it has the proxy's
   * raw text.
   */
  ConnectFailure failure(Endpoint server, Throwable cause, boolean hasWorked) {
    String text = ResponseSanitizer.of(authorization).clean(Channels.describe(cause));
    Matcher answer = STATUS.matcher(text);
    String status = answer.find() ? answer.group(2) : "";
    String advice =
        switch (status) {
          case "" -> "check that proxy names a running HTTP proxy";
          case "401", "407" -> "check proxy_username and proxy_password";
          default ->
              "check that the proxy allows CONNECT to this host and port, and can reach them";
        };
    String why =
        status.isEmpty()
            ? text.replaceFirst("^http, \\w+, \\S+ => \\S+, ", "")
            : "it answered HTTP " + answer.group(1);
    boolean lasting = !hasWorked && status.matches("40[0-7]");
    return new ConnectFailure(
            lasting ? Kind.MISCONFIGURED : Kind.TRANSPORT,
            server,
            0,
            "cannot connect to %s through %s: %s; %s".formatted(server, this, why, advice),
            new ConnectException(why))
        .ofProxy();
  }

  /** Omits the credentials. */
  @Override
  public String toString() {
    return "the proxy " + proxy;
  }
}
