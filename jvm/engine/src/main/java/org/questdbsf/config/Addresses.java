package org.questdbsf.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;

/**
 * Reads the entries of {@code addr}: host, host:port, [IPv6] or [IPv6]:port, also as a URL or with
 * a path prefix.
 */
public final class Addresses {
  static final int DEFAULT_PORT = 9000;

  /** An address as it is copied from a browser that shows the web console. */
  private static final Pattern URL =
      Pattern.compile(
          "(?i)(?<scheme>(?:http|ws)(?<tls>s?)://)?(?<address>[^/]*+)(?<prefix>/[\\w.~%/-]{0,1000}?)??(?:/++(?:index\\.html)?)?");

  /** QuestDB's own paths, and what a URL cannot hold as it is. */
  private static final Pattern NO_PREFIX =
      Pattern.compile("/(exec|imp|write/v4|read/v1)$|//|/\\.\\.?(/|$)|%(?!\\p{XDigit}{2})");

  private Addresses() {}

  /** Parses the entries into endpoints, preserving their order. */
  public static List<Endpoint> parse(List<String> entries) {
    if (entries.stream().anyMatch(entry -> entry.contains("@"))) {
      // No entry is shown, because a comma may have split the password.
      throw ConfigRules.invalid(
          "addr has credentials before an @; use host:port, and set username and password.");
    }
    List<Endpoint> endpoints = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (String entry : entries) {
      Endpoint endpoint = endpoint(entry);
      String identity =
          endpoint.host().toLowerCase(Locale.ROOT) + " " + endpoint.port() + endpoint.prefix();
      if (!seen.add(identity)) {
        throw ConfigRules.conflict("addr lists " + endpoint + " twice; list each server once.");
      }
      endpoints.add(endpoint);
    }
    return List.copyOf(endpoints);
  }

  /** Whether the entry is a URL with TLS; empty if it is not a URL. */
  static Optional<Boolean> tls(String entry) {
    Matcher url = URL.matcher(entry);
    return Optional.ofNullable(url.matches() ? url.group("tls") : null).map(s -> !s.isEmpty());
  }

  private static Endpoint endpoint(String entry) {
    Matcher url = URL.matcher(entry);
    String prefix = url.matches() ? Objects.toString(url.group("prefix"), "") : null;
    if (prefix == null || NO_PREFIX.matcher(prefix).find()) {
      throw invalid(
          entry,
          "has an unknown scheme, or a path that is no prefix; use host:port of QuestDB's HTTP"
              + " port, or host:port/prefix of a proxy");
    }
    String address = url.group("address");
    String host;
    String rest;
    if (address.startsWith("[")) {
      int close = address.indexOf(']');
      host = close < 0 ? "" : address.substring(1, close);
      if (!host.contains(":") || !host.matches("[0-9A-Fa-f:.%a-zA-Z_-]+")) {
        throw invalid(entry, "is not a bracketed IPv6 address; use the form [::1]:9000");
      }
      rest = address.substring(close + 1);
      if (!rest.isEmpty() && !rest.startsWith(":")) {
        throw invalid(entry, "has text after the bracket; use the form [::1]:9000");
      }
    } else {
      int colon = address.indexOf(':');
      if (colon != address.lastIndexOf(':')) {
        throw invalid(entry, "has more than one colon; put IPv6 in brackets, as in [::1]:9000");
      }
      host = colon < 0 ? address : address.substring(0, colon);
      if (!host.matches("[A-Za-z0-9._-]{1,255}")) {
        throw invalid(entry, "has an invalid host name; use host:port");
      }
      rest = address.substring(host.length());
    }
    if (rest.isEmpty() && (url.group("scheme") != null || !prefix.isEmpty())) {
      throw invalid(
          entry,
          "is a URL without a port; use host:port, usually with port 9000, or 80 or 443 for a"
              + " proxy");
    }
    return new Endpoint(
        host, rest.isEmpty() ? DEFAULT_PORT : port(entry, rest.substring(1)), prefix);
  }

  private static int port(String entry, String text) {
    int port = text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
    if (port < 1 || port > 65535) {
      throw invalid(entry, "has an invalid port; use a number from 1 to 65535 (default 9000)");
    }
    return port;
  }

  private static SfException invalid(String entry, String what) {
    // Hide a URL's query, and any key that ';;' merged into the value.
    String shown = Escaping.value(entry.replaceFirst("(?s)[;=?].*", "…"));
    return ConfigRules.invalid("addr entry '" + shown + "' " + what + ".");
  }
}
