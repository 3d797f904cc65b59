package org.questdbsf.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the operating system's trusted certificates, which a JVM need not share. */
final class SystemRoots {
  private SystemRoots() {}

  /** The PEM bundle of this host, if it has one. A file that the user names is never skipped. */
  static Optional<Path> find() {
    String named = System.getenv("SSL_CERT_FILE");
    if (named != null && !named.isBlank()) {
      return Optional.of(Path.of(named));
    }
    return Stream.of(
            "/etc/ssl/certs/ca-certificates.crt", // Debian, Alpine
            "/etc/pki/tls/certs/ca-bundle.crt", // Red Hat
            "/etc/ssl/ca-bundle.pem", // SUSE
            "/etc/ssl/cert.pem") // macOS
        .map(Path::of)
        .filter(Files::isReadable)
        .findFirst();
  }
}
