package org.questdbsf.testserver;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * Startup options for a {@link TestServer}. Immutable; each {@code with} method returns a copy.
 *
 * @param root database root, created if missing; null for a temporary root, deleted on close
 * @param host address to listen on
 * @param ports ports to listen on, 0 for any free port; each has its own script
 * @param user user name for basic authentication, or null; requires a password
 * @param password password for basic authentication, or null
 * @param token bearer token, accepted in addition to user and password, or null
 * @param tls certificate and key, or null for plain text
 * @param like the release that each port imitates until its script says otherwise
 */
public record TestServerOptions(
    Path root,
    String host,
    List<Integer> ports,
    String user,
    String password,
    String token,
    TlsFiles tls,
    Release like) {

  /** Validates the ports, and that user and password are set together. */
  public TestServerOptions {
    Objects.requireNonNull(host, "host");
    ports = List.copyOf(ports);
    if (ports.isEmpty()) {
      throw new IllegalArgumentException("ports: at least one is needed");
    }
    for (int port : ports) {
      if (port < 0 || port > 65535) {
        throw new IllegalArgumentException("port " + port + ": not within 0 to 65535");
      }
    }
    if ((user == null) != (password == null)) {
      throw new IllegalArgumentException("user and password: give both or none");
    }
  }

  /** A temporary root, one free port on 127.0.0.1, no credentials, no TLS. */
  public static TestServerOptions defaults() {
    return new TestServerOptions(
        null, "127.0.0.1", List.of(0), null, null, null, null, Release.fromEnvironment());
  }

  /** Stores the database in this directory and keeps it after close. */
  public TestServerOptions withRoot(Path newRoot) {
    return new TestServerOptions(newRoot, host, ports, user, password, token, tls, like);
  }

  /** Listens on these ports. 0 picks a free port. */
  public TestServerOptions withPorts(Integer... newPorts) {
    return new TestServerOptions(root, host, List.of(newPorts), user, password, token, tls, like);
  }

  /** Requires basic authentication. */
  public TestServerOptions withUser(String newUser, String newPassword) {
    return new TestServerOptions(root, host, ports, newUser, newPassword, token, tls, like);
  }

  /** Requires a bearer token. */
  public TestServerOptions withToken(String newToken) {
    return new TestServerOptions(root, host, ports, user, password, newToken, tls, like);
  }

  /** Enables TLS on every port. */
  public TestServerOptions withTls(TlsFiles newTls) {
    return new TestServerOptions(root, host, ports, user, password, token, newTls, like);
  }

  /** Never prints the secrets. */
  @Override
  public String toString() {
    return "TestServerOptions[root="
        + root
        + ", host="
        + host
        + ", ports="
        + ports
        + ", user="
        + user
        + ", password="
        + (password == null ? "none" : "***")
        + ", token="
        + (token == null ? "none" : "***")
        + ", tls="
        + (tls != null)
        + ", like="
        + like
        + "]";
  }
}
