package org.questdbsf.net;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Builds TLS contexts and handlers from {@link TlsSettings}, using the JDK provider. */
final class TlsContexts {
  private static final int JKS_MAGIC = 0xfeedfeed;

  private TlsContexts() {}

  /** Builds a context. Blocks while it reads the trusted roots. */
  static SslContext build(TlsSettings settings) throws IOException, GeneralSecurityException {
    SslContextBuilder builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
    if (!settings.verify()) {
      builder.trustManager(new TrustAll());
    } else if (settings.roots() != null) {
      trust(builder, settings);
    }
    return builder.build();
  }

  /** Creates a handler that sends the host name (SNI) and, if {@code verify}, checks it. */
  static SslHandler newHandler(
      SslContext context, ByteBufAllocator alloc, Endpoint endpoint, boolean verify) {
    SslHandler handler = context.newHandler(alloc, endpoint.host(), endpoint.port());
    // the exchange that follows has one time-out for TLS and HTTP together
    handler.setHandshakeTimeoutMillis(0);
    if (verify) {
      // Never left to Netty's default: 4.1 does not check names, and Spark 4.2 switches it off by
      // a system property.
      SSLEngine engine = handler.engine();
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      engine.setSSLParameters(parameters);
    }
    return handler;
  }

  /** Describes a handshake failure for display. */
  static String describe(Throwable failure) {
    Throwable certificate = null;
    Throwable last = failure;
    for (Throwable t = failure; t != null; t = t.getCause()) {
      certificate = t instanceof CertificateException ? t : certificate;
      last = t;
    }
    return certificate == null
        ? Channels.describe(failure)
        : "the server's certificate is not trusted ("
            + Channels.describe(last)
            + "); add its root to tls_roots and use one of its host names in addr,"
            + " or disable the check with tls_verify=unsafe_off";
  }

  private static void trust(SslContextBuilder builder, TlsSettings settings)
      throws IOException, GeneralSecurityException {
    byte[] content;
    // Avoid FileChannel: an interrupt of the connecting thread would close it mid-read.
    try (FileInputStream in = new FileInputStream(settings.roots().toFile())) {
      content = in.readAllBytes();
    }
    if (new String(content, StandardCharsets.ISO_8859_1).contains("-----BEGIN CERTIFICATE")) {
      builder.trustManager(new ByteArrayInputStream(content));
      return;
    }
    char[] password = settings.rootsPassword().get();
    try {
      boolean jks = content.length > 4 && ByteBuffer.wrap(content).getInt() == JKS_MAGIC;
      KeyStore store = KeyStore.getInstance(jks ? "JKS" : "PKCS12");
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
