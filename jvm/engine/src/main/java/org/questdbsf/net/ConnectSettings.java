package org.questdbsf.net;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Connection settings shared by all endpoints.
 *
 * @param endpoints the servers, in the user's order; at least one
 * @param tls true for {@code wss}
 * @param tlsSettings used when {@code tls}
 * @param credentials the Authorization header
 * @param connectTimeoutMillis for the look-up of the name and the TCP connect together; above 0
 * @param authTimeoutMillis for the TLS handshake and the upgrade together, and for the answer to an
 *     SQL request; above 0
 * @param tiers the durable acknowledgements to ask for, as the header spells them, or "false"
 * @param clientId value of {@code X-QWP-Client-Id}: language/version
 * @param sqlPath where the server takes SQL, or {@link #SQL_OFF}
 * @param route chooses a forward proxy
 * @param owner the value of {@code owned_by}
 */
public record ConnectSettings(
    List<Endpoint> endpoints,
    boolean tls,
    TlsSettings tlsSettings,
    Credentials credentials,
    int connectTimeoutMillis,
    int authTimeoutMillis,
    String tiers,
    String clientId,
    String sqlPath,
    Tunnel.Route route,
    Optional<Owner> owner) {
  public static final String DEFAULT_SQL_PATH = "/exec";
  public static final String SQL_OFF = "off";

  /**
   * Validates the settings and copies the endpoints.
   *
   * @throws IllegalArgumentException when there is no endpoint or a time-out is not above 0
   */
  public ConnectSettings {
    endpoints = List.copyOf(endpoints);
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("no endpoint");
    }
    Objects.requireNonNull(tlsSettings, "tlsSettings");
    Objects.requireNonNull(credentials, "credentials");
    Objects.requireNonNull(clientId, "clientId");
    if (connectTimeoutMillis <= 0 || authTimeoutMillis <= 0) {
      throw new IllegalArgumentException(
          "timeouts must be above 0 ms: connect %s, auth %s"
              .formatted(connectTimeoutMillis, authTimeoutMillis));
    }
  }

  /** Settings with the default path for SQL. */
  public ConnectSettings(
      List<Endpoint> endpoints,
      boolean tls,
      TlsSettings tlsSettings,
      Credentials credentials,
      int connectTimeoutMillis,
      int authTimeoutMillis,
      boolean requestDurableAck,
      String clientId) {
    this(
        endpoints,
        tls,
        tlsSettings,
        credentials,
        connectTimeoutMillis,
        authTimeoutMillis,
        String.valueOf(requestDurableAck),
        clientId,
        DEFAULT_SQL_PATH,
        Tunnel.Route.DIRECT,
        Optional.empty());
  }

  public boolean requestDurableAck() {
    return !tiers.equals("false");
  }

  /** Returns a copy with timeouts capped at {@code millis}, which must be at least 1. */
  public ConnectSettings within(long millis) {
    int connect = (int) Math.min(millis, connectTimeoutMillis);
    int auth = (int) Math.min(millis, authTimeoutMillis);
    return new ConnectSettings(
        endpoints,
        tls,
        tlsSettings,
        credentials,
        connect,
        auth,
        tiers,
        clientId,
        sqlPath,
        route,
        owner);
  }

  /** Returns a copy that waits at least this long for an answer. */
  public ConnectSettings answeredWithin(int millis) {
    return new ConnectSettings(
        endpoints,
        tls,
        tlsSettings,
        credentials,
        connectTimeoutMillis,
        Math.max(millis, authTimeoutMillis),
        tiers,
        clientId,
        sqlPath,
        route,
        owner);
  }

  /** Returns these settings for one of their endpoints. */
  public ConnectSettings on(Endpoint host) {
    return new ConnectSettings(
        List.of(host),
        tls,
        tlsSettings,
        credentials,
        connectTimeoutMillis,
        authTimeoutMillis,
        tiers,
        clientId,
        sqlPath,
        route,
        owner);
  }

  /** Returns a copy for probing: TLS switched, no verification, and therefore no credentials. */
  public ConnectSettings withOtherScheme() {
    return new ConnectSettings(
        endpoints,
        !tls,
        new TlsSettings(false, null, () -> null),
        Credentials.NONE,
        connectTimeoutMillis,
        authTimeoutMillis,
        tiers,
        clientId,
        sqlPath,
        route,
        owner);
  }

  /** Omits the credentials. */
  @Override
  public String toString() {
    String scheme = tls ? "wss " + endpoints + ", " + tlsSettings : "ws " + endpoints;
    return "ConnectSettings[%s, connectTimeoutMillis=%s, authTimeoutMillis=%s, tiers=%s, %s]"
        .formatted(scheme, connectTimeoutMillis, authTimeoutMillis, tiers, clientId);
  }
}
