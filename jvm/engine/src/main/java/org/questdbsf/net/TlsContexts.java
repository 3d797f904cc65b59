package org.questdbsf.net;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.questdbsf.runtime.UserText;

/** Builds TLS contexts and handlers from {@link TlsSettings}, using the JDK provider. */
public final class TlsContexts {
  private static final int JKS_MAGIC = 0xfeedfeed;
  private static final byte DER_SEQUENCE = 0x30;
  private static final int MAX_FILE_BYTES = 4 << 20;
  private static final Pattern LABEL = Pattern.compile("(?i)(?!-)[a-z0-9-]{1,63}(?<!-)");
  private static final Pattern PEM = Pattern.compile("-BEGIN (?:X509 )?CERTIFICATE-++([^-]*+)");

  private TlsContexts() {}

  /** Builds a context. Blocks while it reads the trusted roots. The key may be null. */
  static SslContext build(TlsSettings settings, KeyStore.PrivateKeyEntry key)
      throws IOException, GeneralSecurityException {
    SslContextBuilder builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
    if (!settings.verify()) {
      builder.trustManager(new TrustAll());
    } else if (settings.roots() != null) {
      trust(builder, settings);
    }
    if (key != null) {
      builder.keyManager(key.getPrivateKey(), (X509Certificate[]) key.getCertificateChain());
    }
    return builder.build();
  }

  /** Creates a handler that sends the host name (SNI) and, if {@code verify}, checks it. */
  static SslHandler newHandler(
      SslContext context, ByteBufAllocator alloc, Endpoint endpoint, boolean verify) {
    SslHandler handler = context.newHandler(alloc, endpoint.host(), endpoint.port());
    // Disable the handshake's timeout, because the exchange has one for TLS and HTTP together.
    handler.setHandshakeTimeoutMillis(0);
    SSLEngine engine = handler.engine();
    SSLParameters parameters = engine.getSSLParameters();
    if (LABEL.matcher(endpoint.host()).matches()) { // the JDK sends only names with a dot
      parameters.setServerNames(List.of(new SNIHostName(endpoint.host())));
    }
    if (verify) {
      // Enable the host name check explicitly. Netty 4.1 has it off by default, and Spark 4.2
      // switches it off by a system property.
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
    }
    engine.setSSLParameters(parameters);
    return handler;
  }

  /** Whether a handshake has failed because a certificate has expired, or is not valid yet. */
  public static boolean isOutOfDate(Throwable failure) {
    for (Throwable t = failure; t != null; t = t.getCause()) {
      if (t instanceof CertificateExpiredException
          || t instanceof CertificateNotYetValidException) {
        return true;
      }
    }
    return false;
  }

  /** Describes a handshake failure for display. */
  static String describe(Throwable failure) {
    Throwable certificate = null;
    Throwable last = failure;
    for (Throwable t = failure; t != null; t = t.getCause()) {
      certificate = t instanceof CertificateException ? t : certificate;
      last = t;
    }
    if (isOutOfDate(failure)) {
      return "the server's certificate has expired or is not valid yet ("
          + Channels.describe(last)
          + "); renew it, or correct this host's clock";
    }
    return certificate == null
        ? Channels.describe(failure)
        : "the server's certificate is not trusted ("
            + Channels.describe(last)
            + "); add its root to tls_roots and use one of its host names in addr";
  }

  private static void trust(SslContextBuilder builder, TlsSettings settings)
      throws IOException, GeneralSecurityException {
    byte[] content = read(settings.roots());
    List<X509Certificate> certificates = pem(content);
    if (!certificates.isEmpty()) {
      builder.trustManager(certificates);
      return;
    }
    KeyStore store = storeFor(content);
    char[] password = settings.rootsPassword().get();
    try {
      store.load(new ByteArrayInputStream(content), password);
      if (store.size() == 0) {
        throw new GeneralSecurityException(
            "the file contains no readable certificate; is tls_roots_password missing?");
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      builder.trustManager(factory);
    } finally {
      if (password != null) {
        Arrays.fill(password, '\0');
      }
    }
  }

  static byte[] read(Path file) throws IOException {
    try {
      return UserText.bytes(file, MAX_FILE_BYTES);
    } catch (IOException e) {
      throw new IOException("the file " + e.getMessage(), e);
    }
  }

  /** An empty store of the type that can load this file. */
  static KeyStore storeFor(byte[] content) throws GeneralSecurityException {
    boolean jks = content.length > 4 && ByteBuffer.wrap(content).getInt() == JKS_MAGIC;
    if (!jks && (content.length == 0 || content[0] != DER_SEQUENCE)) {
      throw new GeneralSecurityException(
          "the file has no line BEGIN CERTIFICATE, and is not a PKCS12 or JKS store; if it is a"
              + " PEM file, save it as UTF-8");
    }
    return KeyStore.getInstance(jks ? "JKS" : "PKCS12");
  }

  /** The certificates of a PEM file. The text between them may be in any code page. */
  static List<X509Certificate> pem(byte[] content) throws CertificateException {
    List<X509Certificate> certificates = new ArrayList<>();
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    Matcher block = PEM.matcher(new String(content, StandardCharsets.UTF_8));
    while (block.find()) {
      try {
        var der = new ByteArrayInputStream(Base64.getMimeDecoder().decode(block.group(1)));
        certificates.add((X509Certificate) factory.generateCertificate(der));
      } catch (CertificateException | IllegalArgumentException e) {
        throw new CertificateException(
            "certificate " + (certificates.size() + 1) + " is damaged; export it again", e);
      }
    }
    return certificates;
  }

  /**
   * For {@code tls_verify=unsafe_off}. Must be the extended class, because the JDK wraps a plain
   * X509TrustManager in its own checks.
   */
  private static final class TrustAll extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
