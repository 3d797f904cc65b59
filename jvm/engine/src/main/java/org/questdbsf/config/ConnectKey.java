package org.questdbsf.config;

import static org.questdbsf.config.ValueType.Kind.INT_OR_OFF;
import static org.questdbsf.config.ValueType.Kind.LIST;
import static org.questdbsf.config.ValueType.Kind.MILLIS_OR_OFF;
import static org.questdbsf.config.ValueType.Kind.PATH;
import static org.questdbsf.config.ValueType.Kind.SECRET;
import static org.questdbsf.config.ValueType.Kind.SIZE_OR_OFF;
import static org.questdbsf.config.ValueType.Kind.STRING;
import static org.questdbsf.config.ValueType.bool;
import static org.questdbsf.config.ValueType.ints;
import static org.questdbsf.config.ValueType.millis;
import static org.questdbsf.config.ValueType.of;
import static org.questdbsf.config.ValueType.oneOf;
import static org.questdbsf.config.ValueType.orOff;
import static org.questdbsf.config.ValueType.size;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The table of connect-string keys (docs/options.md): aliases, type, range, default and doc. The
 * key is the constant's name in lower case. {@link ConnectString} covers other known keys. A
 * default may differ between the plain sender and the Spark sink; a default of null means that
 * there is none, or that it depends on other keys as documented.
 */
public enum ConnectKey {
  // Servers, TLS and authentication
  ADDR(
      of(LIST),
      none(),
      "Servers as host[:port] or URLs. The default port is 9000. Put IPv6 in brackets. A proxy's"
          + " path prefix follows the port."),
  TLS(bool(), is("off"), "Whether to use TLS. The wss scheme also turns it on."),
  TLS_VERIFY(
      oneOf("on", "unsafe_off"),
      is("on"),
      "Whether to verify the server's certificate and host name."),
  TLS_CA(
      oneOf("webpki_roots", "os_roots", "webpki_and_os_roots", "pem_file"),
      none(),
      "Which certificate authorities to trust. webpki_roots: those of the JVM. os_roots and"
          + " webpki_and_os_roots: those in the system's bundle (SSL_CERT_FILE, or the one in"
          + " /etc), or the JVM's if there is no bundle. pem_file: those in the file tls_roots."),
  TLS_ROOTS(
      of(PATH),
      none(),
      "File of trusted certificates: PEM, PKCS12 or JKS, up to 4 MiB. Default: the JVM's trust"
          + " store."),
  TLS_ROOTS_PASSWORD(of(SECRET), none(), "Password for the tls_roots file, up to 64 KiB."),
  CLIENT_CERT(
      of(PATH),
      none(),
      "The client certificate with its chain, for a proxy that asks for one: a PEM, PKCS12 or JKS"
          + " file of up to 4 MiB. Each process reads it at each connect."),
  CLIENT_KEY(
      of(PATH),
      none(),
      "The PEM file with the private key of client_cert, unless that file has the key too."),
  CLIENT_KEY_PASSWORD(
      of(SECRET), none(), "Password of an encrypted client_key, or of the store in client_cert."),
  PROXY(
      of(SECRET),
      none(),
      "A forward proxy, as http://HOST:PORT. system: the one in the JVM's settings, or else in the"
          + " environment. disable, the default: connect directly."),
  PROXY_USERNAME(
      of(STRING), none(), "User for basic authentication at the proxy. Requires proxy_password."),
  PROXY_PASSWORD(
      of(SECRET),
      none(),
      "Password for basic authentication at the proxy. Requires proxy_username."),
  USERNAME(of(STRING), none(), "User for HTTP basic authentication. Requires password.", "user"),
  PASSWORD(
      of(SECRET),
      none(),
      "Password for HTTP basic authentication, up to 64 KiB. Requires username.",
      "pass"),
  TOKEN(
      of(SECRET),
      none(),
      "Bearer token, up to 64 KiB. Cannot be combined with username and password."),
  CLIENT_ID(of(STRING), is("questdb-sf"), "Client name, sent in the X-QWP-Client-Id header."),
  SQL_PATH(
      of(STRING),
      is("/exec"),
      "Where the server takes SQL over HTTP, after any prefix in addr. If /exec answers 404,"
          + " /api/v1/sql/execute is used instead. off: run no SQL, and so check no table; the"
          + " server may then round values and discard rows unnoticed."),
  RECORD_TYPES(
      bool(),
      is("on"),
      "Whether the CHAR(n), VARCHAR(n) and DATE that Spark has recorded for a table apply. off:"
          + " pad no text, and take longer texts and times of day. slots drain and dlq replay take"
          + " it too."),

  // Connection
  CONNECT_TIMEOUT(millis(1), is("5000"), "Timeout for opening a TCP connection."),
  AUTH_TIMEOUT_MS(
      millis(1),
      is("15000"),
      "Timeout for the TLS handshake and WebSocket upgrade, and for each lookup of a table. Raise"
          + " it if the server answers SQL slowly.",
      "auth_timeout"),
  ACK_TIMEOUT_MILLIS(
      millis(1),
      is("30000"),
      "How long to wait for an acknowledgement before reconnecting, even if the server still"
          + " answers pings. A durable acknowledgement may take ten times as long."),
  RECONNECT_INITIAL_BACKOFF_MILLIS(
      millis(1),
      is("100"),
      "The first pause before connecting again, after every server has failed."),
  RECONNECT_MAX_BACKOFF_MILLIS(
      millis(1),
      is("5000"),
      "The pause before connecting again, after every server has failed, grows up to this. A random"
          + " part then makes it up to twice as long."),
  RECONNECT_MAX_DURATION_MILLIS(
      millis(0),
      is("300000", "0"),
      "How long to retry during an outage or a transient refusal before failing. 0 means no"
          + " limit."),
  INITIAL_CONNECT_RETRY(
      oneOf("off", "false=off", "on", "sync=on", "true=on", "async"),
      is("off", "async"),
      "How to make the first connection. off: try each server once. on: block and retry. async:"
          + " connect in the background. If it is not set, lazy_connect=on means async, and any"
          + " reconnect_ key means on."),
  REQUEST_DURABLE_ACK(
      bool("local", "replicated", "local,replicated", "replicated,local=local,replicated"),
      is("off"),
      "Keep frames until they are on the server's disk (local) or replicated (on, replicated)."),
  DURABLE_ACK_KEEPALIVE_INTERVAL_MILLIS(
      millis(Integer.MIN_VALUE),
      is("200"),
      "Interval between pings while durable acknowledgements are pending. 0 disables them."),

  // Flushing (plain sender)
  AUTO_FLUSH(bool(), is("on"), "Whether to flush rows automatically, without a call to flush()."),
  AUTO_FLUSH_ROWS(orOff(INT_OR_OFF), is("1000"), "Flush when this many rows are buffered."),
  AUTO_FLUSH_BYTES(orOff(SIZE_OR_OFF), is("off"), "Flush when this many bytes are buffered."),
  AUTO_FLUSH_INTERVAL(
      orOff(MILLIS_OR_OFF), is("100"), "Flush when the oldest row is this old; checked per row."),
  INIT_BUF_SIZE(size(1), is("64k"), "Initial capacity of the encode buffer."),
  MAX_BUF_SIZE(size(1), is("100m"), "Maximum capacity of the encode buffer."),
  MAX_NAME_LEN(
      ints(16, Integer.MAX_VALUE),
      is("127"),
      "Maximum length of table and column names in UTF-8 bytes." + SafeMaximum.MAX_NAME_LEN.doc()),
  FRAME_ROWS(
      ints(1, 1_000_000),
      is("65536"),
      "Maximum number of rows per frame." + SafeMaximum.FRAME_ROWS.doc()),
  FRAME_BYTES(
      size(1024),
      is("1m"),
      "Maximum frame size, capped at 90% of the server's limit, or at 120k until that is known."),
  MAX_SYMBOLS_PER_SLOT(
      ints(1, 1_000_000),
      is("200000"),
      "Number of distinct symbol values after which a writer starts a new dictionary of them."
          + SafeMaximum.MAX_SYMBOLS_PER_SLOT.doc()),
  CLOSE_FLUSH_TIMEOUT_MILLIS(
      millis(Integer.MIN_VALUE),
      is("5000"),
      "How long close() waits for acknowledgements. If rows are then left in memory, it raises"
          + " ROWS_ABANDONED. 0 or -1 means no wait and no such error."),

  // Store and forward
  SF_DIR(of(PATH), none(), "Directory for slots. If unset, frames are buffered in memory."),
  SENDER_ID(of(STRING), is("default"), "Name of the slot in sf_dir: letters, digits, _ and -."),
  TARGET_ID(
      of(STRING),
      none(),
      "Identifies the database, so that its slots are drained even if its addresses have changed."),
  SF_MAX_SEGMENT_BYTES(size(4096, 1 << 30), is("4m"), "Size of a segment.", "sf_max_bytes"),
  SF_MAX_TOTAL_BYTES(
      size(8192), none(), "Maximum size of all segments. Default: 128m in memory, 10g on disk."),
  SF_MIN_FREE_BYTES(size(0), is("1g"), "Minimum free disk space for creating a new segment."),
  SF_DURABILITY(
      oneOf("memory", "periodic", "flush", "append"),
      is("memory", "flush"),
      "When to sync frames to disk. memory: never, so a power cut can lose them. periodic: every"
          + " sf_sync_interval_millis. flush: on every flush. append is not supported."),
  SF_SYNC_INTERVAL_MILLIS(millis(1), is("5000"), "Sync interval for sf_durability=periodic."),
  SF_FORMAT(
      oneOf("1", "2"),
      is("2"),
      "Format of new slots. QuestDB's own clients use 2. Version 0.1.0 of this connector reads only"
          + " 1, which repeats all symbols in each frame. A slot keeps its format until it is"
          + " empty."),
  SF_APPEND_DEADLINE_MILLIS(
      millis(1), is("30000"), "How long a call waits for room when sf_max_total_bytes is used up."),
  DRAIN_ORPHANS(
      oneOf("off", "false=off", "own", "all", "on=all", "true=all"),
      is("off", "own"),
      "Which slots left by stopped processes to drain. off: none. own: those with this sender_id,"
          + " with or without a number after it. all or on: every slot in sf_dir."),
  MAX_BACKGROUND_DRAINERS(
      ints(0, 1024),
      is("4"),
      "Maximum number of slots to drain at once. Those that wait for an earlier batch do not"
          + " count."),

  // Refusals
  ON_SERVER_ERROR(
      policy(),
      is("auto"),
      "What to do about each kind of refusal whose own option is not set, or is auto."
          + " halt or terminal: fail with the server's message. drop: save the frame as a dead"
          + " letter and continue. retry or retriable: resend it with backoff while it may"
          + " succeed. retriable_other: retry on another server. Unless you set a policy, a"
          + " refusal that is known to be permanent is not retried."),
  ON_SCHEMA_ERROR(policy(), is("auto"), refusal("whose rows do not fit the table")),
  ON_PARSE_ERROR(policy(), is("auto"), refusal("that the server cannot parse")),
  ON_SECURITY_ERROR(policy(), is("auto"), refusal("that the user may not write")),
  ON_WRITE_ERROR(policy(), is("auto"), refusal("whose write to the table has failed")),
  ON_INTERNAL_ERROR(policy(), is("auto"), refusal("that meets an internal error of the server")),
  ON_UNKNOWN_ERROR(policy(), is("auto"), refusal("that is refused with an unknown status")),
  ERROR_INBOX_CAPACITY(
      ints(16, 1 << 20), is("256"), "Size of the error queue. If full, it drops the oldest error."),
  MAX_FRAME_REJECTIONS(
      ints(1, Integer.MAX_VALUE),
      is("4"),
      "How often the server must refuse a frame before the retries end with POISON_FRAME."
          + " poison_min_escalation_window_millis must also have passed."),
  POISON_MIN_ESCALATION_WINDOW_MILLIS(
      millis(0),
      is("5000", "300000"),
      "How long the server must keep refusing a frame before the retries end with POISON_FRAME."
          + " max_frame_rejections must also be reached."),
  CATCH_UP_CAP_GAP_MIN_ESCALATION_WINDOW_MILLIS(
      millis(0),
      is("300000"),
      "How long to retry when the next frame exceeds every server's batch size limit.");

  private final String key;
  private final ValueType type;
  private final Setting engineDefault;
  private final Setting sinkDefault;
  private final String doc;
  private final List<String> aliases;

  ConnectKey(ValueType type, Default byDefault, String doc, String... aliases) {
    this.key = name().toLowerCase(Locale.ROOT);
    this.type = type;
    this.engineDefault = parse(byDefault.engine);
    this.sinkDefault = parse(byDefault.sink);
    this.doc = doc;
    this.aliases = List.of(aliases);
  }

  /** Defaults of the plain sender and of the sink. */
  private record Default(String engine, String sink) {}

  private static Default is(String both) {
    return new Default(both, both);
  }

  private static Default is(String engine, String sink) {
    return new Default(engine, sink);
  }

  private static Default none() {
    return new Default(null, null);
  }

  private static ValueType policy() {
    return oneOf(
        "auto", "halt", "terminal=halt", "drop", "retry", "retriable=retry", "retriable_other");
  }

  private static String refusal(String kind) {
    return "Like on_server_error, for a frame " + kind + ".";
  }

  /** The key as written in a connect string. */
  public String key() {
    return key;
  }

  /** Alternative names of the key. */
  public List<String> aliases() {
    return aliases;
  }

  public ValueType type() {
    return type;
  }

  /** The default value for a preset, or null if there is none. */
  public String defaultText(ConfigPreset preset) {
    return Objects.toString(byDefault(preset), null);
  }

  Setting byDefault(ConfigPreset preset) {
    return preset == ConfigPreset.SINK ? sinkDefault : engineDefault;
  }

  /** Parses a value of this key; null stays null. */
  public Setting parse(String text) {
    return text == null ? null : new Setting(text, type.parse(key, text));
  }

  public String doc() {
    return doc;
  }

  /** Whether the value must never be shown. */
  public boolean isSecret() {
    return type.isSecret();
  }

  /** Looks up a key by name or alias. */
  public static Optional<ConnectKey> named(String name) {
    return Stream.of(values())
        .filter(k -> k.key.equals(name) || k.aliases.contains(name))
        .findAny();
  }
}
