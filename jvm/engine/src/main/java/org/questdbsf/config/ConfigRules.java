package org.questdbsf.config;

import java.util.regex.Pattern;
import org.questdbsf.config.SenderConfig.DrainOrphans;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Owner;

/** Validation rules that involve several keys or go beyond a range check. */
final class ConfigRules {
  private static final int MAX_SENDER_ID = 200;
  private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|::1|127(\\.\\d{1,3}){3}");

  private ConfigRules() {}

  static void check(SenderConfig c) {
    authentication(c);
    owner(c);
    clientId(c);
    sqlPath(c);
    tls(c);
    proxies(c);
    slot(c);
    budget(c);
    durability(c);
    timing(c);
    clearCredentials(c);
  }

  private static void authentication(SenderConfig c) {
    boolean user = c.isSet(ConnectKey.USERNAME);
    boolean password = c.isSet(ConnectKey.PASSWORD);
    if (c.isSet(ConnectKey.TOKEN) && (user || password)) {
      throw conflict(
          "token and username or password are both set; keep one authentication method.");
    }
    if (user != password) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          user
              ? "username is set without password; set both, or use a token."
              : "password is set without username; set both, or use a token.");
    }
    String name = c.username().orElse("");
    if (name.contains(":")) {
      throw invalid(
          "username=%s contains a colon, which basic auth forbids; use another user or a token."
              .formatted(name));
    }
  }

  private static void owner(SenderConfig c) {
    if (c.isSet(ConnectKey.OWNED_BY) && !Owner.isValid((String) c.value(ConnectKey.OWNED_BY))) {
      throw invalid(
          "owned_by is blank, or has a control character or both kinds of quotation marks; give the"
              + " name of a group, user or service account.");
    }
  }

  /** Netty would refuse such a header at every connect, which would look like an outage. */
  private static void clientId(SenderConfig c) {
    String id = (String) c.value(ConnectKey.CLIENT_ID);
    if (!id.matches("[!-~][ -~]*")) {
      throw invalid(
          "client_id='%s' is not a valid HTTP header value; use printable ASCII without a leading space."
              .formatted(id));
    }
  }

  private static void sqlPath(SenderConfig c) {
    if (!((String) c.value(ConnectKey.SQL_PATH)).matches("off|/[A-Za-z0-9._~%/-]*")) {
      throw invalid("sql_path is not a plain URL path; use one such as /qdb/exec, or off.");
    }
  }

  private static void tls(SenderConfig c) {
    ConnectKey[] keys = {
      ConnectKey.TLS_VERIFY,
      ConnectKey.TLS_CA,
      ConnectKey.TLS_ROOTS,
      ConnectKey.TLS_ROOTS_PASSWORD,
      ConnectKey.CLIENT_CERT
    };
    for (ConnectKey key : keys) {
      if (c.isSet(key) && !c.tls()) {
        throw conflict(key.key() + " is set without TLS; use wss:: or tls=on, or remove the key.");
      }
    }
    if (c.isSet(ConnectKey.TLS_ROOTS) && !c.tlsVerify()) {
      throw conflict("tls_roots has no effect with tls_verify=unsafe_off; remove one of them.");
    }
    Object ca = c.value(ConnectKey.TLS_CA);
    if (ca != null && ca.equals("pem_file") != c.isSet(ConnectKey.TLS_ROOTS)) {
      throw conflict(
          ca.equals("pem_file")
              ? "tls_ca=pem_file is set without tls_roots; add the file as tls_roots."
              : "tls_ca=" + ca + " and tls_roots both set the trusted certificates; keep one.");
    }
    if (c.isSet(ConnectKey.TLS_ROOTS_PASSWORD) && !c.isSet(ConnectKey.TLS_ROOTS)) {
      throw conflict("tls_roots_password is set without tls_roots; set the trust store too.");
    }
  }

  /** A scheme, of the connect string or of an address, sets {@code tls} too. */
  private static void clearCredentials(SenderConfig c) {
    if (c.isSet(ConnectKey.TLS) || !(c.isSet(ConnectKey.PASSWORD) || c.isSet(ConnectKey.TOKEN))) {
      return;
    }
    for (Endpoint server : c.endpoints()) {
      if (!LOOPBACK.matcher(server.host()).matches()) {
        throw new SfException(
            ErrorCode.CONFIG_MISSING,
            ("tls is not set, so the %s would be sent to %s unencrypted. Set tls=on. If the server"
                    + " has no TLS and you trust the network, set tls=off.")
                .formatted(c.isSet(ConnectKey.TOKEN) ? "token" : "password", server));
      }
    }
  }

  private static void proxies(SenderConfig c) {
    needs(c, ConnectKey.CLIENT_KEY, ConnectKey.CLIENT_CERT);
    needs(c, ConnectKey.CLIENT_KEY_PASSWORD, ConnectKey.CLIENT_CERT);
    needs(c, ConnectKey.PROXY_USERNAME, ConnectKey.PROXY);
    needs(c, ConnectKey.PROXY_USERNAME, ConnectKey.PROXY_PASSWORD);
    needs(c, ConnectKey.PROXY_PASSWORD, ConnectKey.PROXY_USERNAME);
    if (c.route() instanceof ProxyRoute route) {
      route.check();
    }
  }

  private static void needs(SenderConfig c, ConnectKey key, ConnectKey other) {
    if (c.isSet(key) && !c.isSet(other)) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "%s is set without %s; set both.".formatted(key.key(), other.key()));
    }
  }

  private static void slot(SenderConfig c) {
    String id = c.senderId();
    if (!id.matches("[A-Za-z0-9_-]{1," + MAX_SENDER_ID + "}")) {
      throw invalid(
          "sender_id=%s is not a valid slot name; use 1 to %s letters, digits, _ or -."
              .formatted(id, MAX_SENDER_ID));
    }
    boolean disk = c.sfDir().isPresent();
    if (!disk && c.isSet(ConnectKey.DRAIN_ORPHANS) && c.drainOrphans() != DrainOrphans.OFF) {
      throw conflict("drain_orphans is on without sf_dir; set the directory to scan.");
    }
  }

  private static void budget(SenderConfig c) {
    long segment = c.segmentBytes();
    long total = c.totalBytes();
    if (total / 2 < segment) {
      throw conflict(
          ("sf_max_total_bytes=%s holds %s segments of sf_max_segment_bytes=%s, but 2 are needed;"
                  + " raise the total to at least %s or lower the segment size to at most %s.")
              .formatted(total, total / segment, segment, 2 * segment, total / 2));
    }
    if (c.initBufSize() > c.maxBufSize()) {
      throw conflict(
          "init_buf_size=" + c.initBufSize() + " exceeds max_buf_size=" + c.maxBufSize() + ".");
    }
  }

  private static void durability(SenderConfig c) {
    String durability = (String) c.value(ConnectKey.SF_DURABILITY);
    if (durability.equals("append")) {
      throw invalid(
          "sf_durability=append is not supported; use flush, which syncs at each flush or commit.");
    }
    boolean syncs = c.isSet(ConnectKey.SF_DURABILITY) && !durability.equals("memory");
    if (syncs && c.sfDir().isEmpty()) {
      throw conflict("sf_durability=" + durability + " needs sf_dir.");
    }
    if (c.isSet(ConnectKey.SF_SYNC_INTERVAL_MILLIS) && !durability.equals("periodic")) {
      throw conflict(
          "sf_sync_interval_millis needs sf_durability=periodic, not " + durability + ".");
    }
  }

  private static void timing(SenderConfig c) {
    if (c.reconnectMaxBackoffMillis() < c.reconnectInitialBackoffMillis()) {
      throw conflict(
          ("reconnect_max_backoff_millis=%s is below reconnect_initial_backoff_millis=%s;"
                  + " raise the first or lower the second.")
              .formatted(c.reconnectMaxBackoffMillis(), c.reconnectInitialBackoffMillis()));
    }
  }

  static SfException conflict(String message) {
    return new SfException(ErrorCode.CONFIG_CONFLICT, message);
  }

  static SfException invalid(String message) {
    return new SfException(ErrorCode.CONFIG_INVALID_VALUE, message);
  }
}
