package org.questdbsf.net;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.questdbsf.net.HttpExchange.Response;

/** Recognizes the usual mistakes with a reverse proxy by its answer. */
public final class ProxyRefusal {
  private static final Pattern CERTIFICATE =
      Pattern.compile("(?i)(ssl|tls|client) cert|certificate (is )?required");
  private static final Pattern ALERT =
      Pattern.compile(
          "Received fatal alert: (\\w*certificate|unknown_ca|handshake_failure|decrypt_error)");
  private static final Pattern PLAIN_ON_TLS =
      Pattern.compile("(?i)plain HTTP|HTTP request to an HTTPS");
  private static final Pattern NO_UPGRADE =
      Pattern.compile(
          "(?i)(missing|invalid)[^.]{0,30}(upgrade|connection|websocket)|connection header|upgrade"
              + " required");

  private ProxyRefusal() {}

  /** What to do about an answer that will not pass by itself; empty if no proxy is to blame. */
  public static Optional<String> advice(
      Response response, Endpoint endpoint, ConnectSettings settings) {
    int status = response.status().code();
    if (isOfCertificate(response)) {
      return Optional.of(certificateAdvice(settings));
    }
    if (!settings.tls() && says(response, PLAIN_ON_TLS)) {
      return Optional.of("this port speaks TLS, so use wss:: (tls=on)");
    }
    if (says(response, NO_UPGRADE)) {
      return Optional.of(
          "a proxy has dropped the WebSocket upgrade, so let it use HTTP/1.1 and pass on the"
              + " headers Upgrade and Connection");
    }
    if (status < 400
        || (status == 404 && !(endpoint.prefix().isEmpty() && mayBeQuestDb(response)))) {
      String prefix =
          endpoint.prefix().isEmpty()
              ? "if a proxy serves QuestDB under a path prefix, add it to addr, as in %s/questdb"
                  .formatted(endpoint)
              : "check the path prefix %s in addr, and that the proxy removes it"
                  .formatted(endpoint.prefix());
      return Optional.of(
          prefix + (settings.tls() ? "" : "; if the proxy has TLS, use wss:: (tls=on)"));
    }
    return Optional.empty();
  }

  /** A proxy puts its own name into the header, or has a page of its own. */
  private static boolean mayBeQuestDb(Response response) {
    String server = response.headers().get("Server");
    return server == null
        ? !text(response).matches("(?s)\\s*(<|404 page).*")
        : server.toLowerCase(Locale.ROOT).startsWith("questdb");
  }

  /** Whether a proxy wants a client certificate, or another one. */
  public static boolean isOfCertificate(Response response) {
    return says(response, CERTIFICATE);
  }

  /** The same for a proxy that ends the TLS handshake instead of answering. */
  public static boolean isOfCertificate(Throwable failure) {
    return failure instanceof SSLException && ALERT.matcher(Channels.describe(failure)).find();
  }

  static String certificateAdvice(ConnectSettings settings) {
    return settings.tlsSettings().client() == null
        ? "to present a client certificate, set client_cert and client_key"
        : "check that the client certificate in client_cert is valid now, has its chain, and is"
            + " signed by an authority that the proxy accepts";
  }

  private static boolean says(Response response, Pattern words) {
    return response.status().code() / 100 == 4
        && words.matcher(response.status() + " " + text(response)).find();
  }

  private static String text(Response response) {
    return new String(response.body(), StandardCharsets.UTF_8);
  }
}
