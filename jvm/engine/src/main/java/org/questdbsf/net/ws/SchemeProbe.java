package org.questdbsf.net.ws;

import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ProxyRefusal;

/**
 * With TLS on one side only, a server may close the connection silently, as a stopping server does.
 * Only a try with the other scheme distinguishes them. That try sends no credentials.
 */
public final class SchemeProbe {
  private static final long CLOSE_MILLIS = 100;

  private SchemeProbe() {}

  /** Whether the port answers with TLS where the settings have none, or the other way round. */
  public static boolean speaksOther(Endpoint endpoint, ConnectSettings settings)
      throws InterruptedException {
    try (QwpConnection connection =
        QwpConnection.open(endpoint, settings.withOtherScheme(), ConnectionEvents.IGNORED)) {
      connection.close(CLOSE_MILLIS);
      return true;
    } catch (ConnectFailure e) {
      // TLS proxies answer plain requests with 400, so that status proves nothing.
      return settings.tls()
          ? e.kind() == ConnectFailure.Kind.AUTH
          : e.httpStatus() > 0 || ProxyRefusal.isOfCertificate(e.getCause());
    }
  }
}
