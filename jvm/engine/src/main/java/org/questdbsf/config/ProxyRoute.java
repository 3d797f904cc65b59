package org.questdbsf.config;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Tunnel;

/**
 * The keys {@code proxy}, {@code proxy_username} and {@code proxy_password}. The last two may be
 * null.
 */
record ProxyRoute(SecretRef proxy, String username, SecretRef password) implements Tunnel.Route {
  static final String DISABLE = "disable";
  private static final String SYSTEM = "system";
  private static final Pattern URL =
      Pattern.compile(
          "(?i)(?<scheme>http://)?+(?:(?<user>[^:/]*+)(?::(?!//)(?<password>.*))?@)?(?<host>[\\w.-]{1,255}|\\[[\\p{XDigit}:.]++])(?::(?<port>\\d{1,5}))?/?");

  /** Refuses a malformed value now, unless it depends on the process that connects. */
  void check() {
    String text = proxy.text().strip();
    if (!text.startsWith("${") && !text.equalsIgnoreCase(SYSTEM)) {
      tunnel(text, "proxy");
    }
  }

  @Override
  public Optional<Tunnel> to(Endpoint server, boolean tls) {
    String text = proxy.resolve().strip();
    if (text.equalsIgnoreCase(DISABLE)) {
      return Optional.empty();
    }
    Optional<Tunnel> found =
        text.equalsIgnoreCase(SYSTEM)
            ? ofSystem(server, tls ? "https" : "http", System.getenv())
            : Optional.of(tunnel(text, "proxy"));
    return found.map(it ->
        username == null
            ? it
            : new Tunnel(it.proxy(), Credentials.basic(username, password.resolve())));
  }

  /** The JVM's proxy if it has one for the scheme, and otherwise that of the environment. */
  static Optional<Tunnel> ofSystem(
      Endpoint server, String scheme, Map<String, String> environment) {
    if (!System.getProperty(scheme + ".proxyHost", "").isEmpty()) {
      return ProxySelector.getDefault()
          .select(URI.create(scheme + "://" + server.authority()))
          .stream()
          .filter(it -> it.type() == Proxy.Type.HTTP)
          .map(it -> (InetSocketAddress) it.address())
          .map(it -> new Tunnel(new Endpoint(it.getHostString(), it.getPort()), null))
          .findFirst();
    }
    String name = scheme + "_proxy";
    String url = variable(environment, name);
    boolean exempt =
        Stream.of(variable(environment, "no_proxy").split("[,\\s]+"))
            .anyMatch(entry -> !entry.isEmpty() && exempts(entry, server));
    return url.isEmpty() || exempt
        ? Optional.empty()
        : Optional.of(tunnel(url, "environment variable " + name));
  }

  private static String variable(Map<String, String> environment, String name) {
    return environment
        .getOrDefault(name, environment.getOrDefault(name.toUpperCase(Locale.ROOT), ""))
        .strip();
  }

  private static boolean exempts(String entry, Endpoint server) {
    String domain = entry.toLowerCase(Locale.ROOT).replaceFirst("^\\*?\\.?", ".");
    return entry.equals("*")
        || server.isInSubnet(entry)
        || Stream.of(server.host(), server.authority())
            .anyMatch(name -> ("." + name.toLowerCase(Locale.ROOT)).endsWith(domain));
  }

  /** The error shows nothing of the text, which may hold a password. */
  private static Tunnel tunnel(String text, String source) {
    String invalid =
        source
            + " is not the URL of an HTTP proxy; use http://HOST:PORT, with proxy_username and"
            + " proxy_password if it needs them.";
    Matcher url = URL.matcher(text);
    if (!url.matches() || (url.group("port") == null && url.group("scheme") == null)) {
      throw ConfigRules.invalid(invalid);
    }
    try {
      return new Tunnel(
          new Endpoint(
              url.group("host"), Integer.parseInt(Objects.toString(url.group("port"), "80"))),
          url.group("user") == null
              ? null
              : Credentials.basic(decoded(url.group("user")), decoded(url.group("password"))));
    } catch (IllegalArgumentException ignored) {
      throw ConfigRules.invalid(invalid);
    }
  }

  private static String decoded(String part) {
    return part == null ? "" : URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
  }
}
