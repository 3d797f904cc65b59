package org.questdbsf.net;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.questdbsf.error.CauseKind;

/** Supplies the value of the {@code Authorization} header. */
public interface Credentials {

  /** No header. */
  Credentials NONE = () -> null;

  /**
   * The header's value, or null for no header. Called at each connect, so that a rotated token or
   * password needs no restart. Called on the connecting thread; may read a small file.
   *
   * @throws RuntimeException when it cannot be resolved; the connect attempt then fails with this
   *     as its cause and is tried again like any other
   */
  String authorization();

  /** Whether a refusal may pass because the secret is being replaced; see {@link Login}. */
  default boolean rotates() {
    return false;
  }

  /** Resolves the header for one connect. Fails if it is unavailable or invalid in a header. */
  default String resolve(Endpoint endpoint) throws ConnectFailure {
    String prefix = "cannot authenticate to " + endpoint + ": ";
    String value;
    try {
      value = authorization();
    } catch (RuntimeException e) {
      throw ConnectFailure.misconfigured(endpoint, prefix + Channels.describe(e), e)
          .causedBy(CauseKind.LOGIN);
    }
    // checked here, because Netty's own message would show the value
    for (int i = 0; value != null && i < value.length(); i++) {
      if (value.charAt(i) < ' ' || value.charAt(i) > '~') {
        String problem = "the Authorization header has an invalid character at index " + i;
        throw ConnectFailure.misconfigured(
                endpoint,
                prefix + problem + "; check the token file for a trailing line break",
                null)
            .causedBy(CauseKind.LOGIN);
      }
    }
    return value;
  }

  /** The header's value for a user and a password (RFC 7617, UTF-8). */
  static String basic(String username, String password) {
    byte[] pair = (username + ":" + password).getBytes(StandardCharsets.UTF_8);
    return "Basic " + Base64.getEncoder().encodeToString(pair);
  }

  /** The header's value for a token (RFC 6750). */
  static String bearer(String token) {
    return "Bearer " + token;
  }
}
