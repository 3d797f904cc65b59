package org.questdbsf.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;

/** Reads the entries of {@code addr}: host, host:port, [IPv6] or [IPv6]:port. */
public final class Addresses {
  static final int DEFAULT_PORT = 9000;

  private Addresses() {}

  /** Parses the entries into endpoints, preserving their order. */
  public static List<Endpoint> parse(List<String> entries) {
    List<Endpoint> endpoints = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (String entry : entries) {
      Endpoint endpoint = endpoint(entry);
      String identity = endpoint.host().toLowerCase(Locale.ROOT) + " " + endpoint.port();
      if (!seen.add(identity)) {
        throw ConfigRules.conflict("addr lists " + endpoint + " twice; list each server once.");
      }
      endpoints.add(endpoint);
    }
    return List.copyOf(endpoints);
  }

  private static Endpoint endpoint(String entry) {
    if (entry.contains("://")) {
      throw invalid(entry, "is a URL; use host:port without a scheme, and tls=on for TLS");
    }
    if (entry.startsWith("[")) {
      int close = entry.indexOf(']');
      String host = close < 0 ? "" : entry.substring(1, close);
      if (!host.contains(":") || !host.matches("[0-9A-Fa-f:.%a-zA-Z_-]+")) {
        throw invalid(entry, "is not a bracketed IPv6 address; use the form [::1]:9000");
      }
      String rest = entry.substring(close + 1);
      if (!rest.isEmpty() && !rest.startsWith(":")) {
        throw invalid(entry, "has text after the bracket; use the form [::1]:9000");
      }
      return new Endpoint(host, rest.isEmpty() ? DEFAULT_PORT : port(entry, rest.substring(1)));
    }
    int colon = entry.indexOf(':');
    if (colon >= 0 && entry.indexOf(':', colon + 1) >= 0) {
      throw invalid(entry, "has more than one colon; put IPv6 in brackets, as in [::1]:9000");
    }
    String host = colon < 0 ? entry : entry.substring(0, colon);
    if (!host.matches("[A-Za-z0-9._-]+")) {
      throw invalid(entry, "has an invalid host name; use host:port");
    }
    return new Endpoint(host, colon < 0 ? DEFAULT_PORT : port(entry, entry.substring(colon + 1)));
  }

  private static int port(String entry, String text) {
    int port = text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
    if (port < 1 || port > 65535) {
      throw invalid(entry, "has an invalid port; use a number from 1 to 65535 (default 9000)");
    }
    return port;
  }

  private static SfException invalid(String entry, String what) {
    // Hide a URL's credentials and any key that ';;' merged into the value.
    String shown = entry.replaceAll("^.*@", "…@").replaceAll("[;=].*$", "…");
    return ConfigRules.invalid("addr entry '" + shown + "' " + what + ".");
  }
}
