package org.questdbsf.net;

import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Settings for verifying the server's certificate, and for presenting one.
 *
 * @param verify true: the chain must lead to a trusted root and the certificate must name the host;
 *     false ({@code tls_verify=unsafe_off}): any certificate is accepted
 * @param roots file with the trusted roots, read at each connect: PEM certificates, or a PKCS12 or
 *     JKS store (detected by content); null: the roots of the JVM
 * @param rootsPassword password of the store, asked for at each connect; may return null for none
 * @param client null if no certificate is presented
 */
public record TlsSettings(
    boolean verify, Path roots, Supplier<char[]> rootsPassword, ClientCertificate client) {

  /** The JVM's roots, with verification. */
  public static final TlsSettings SYSTEM = new TlsSettings(true, null, () -> null);

  /** Requires a password supplier. */
  public TlsSettings {
    Objects.requireNonNull(rootsPassword, "rootsPassword");
  }

  /** Settings without a client certificate. */
  public TlsSettings(boolean verify, Path roots, Supplier<char[]> rootsPassword) {
    this(verify, roots, rootsPassword, null);
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return "TlsSettings[verify=" + verify + ", roots=" + (roots == null ? "system" : roots) + "]";
  }
}
