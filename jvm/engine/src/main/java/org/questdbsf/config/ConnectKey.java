package org.questdbsf.config;

import static org.questdbsf.config.Use.EVERYWHERE;
import static org.questdbsf.config.Use.EVERY_WRITE;
import static org.questdbsf.config.Use.REPAIR;
import static org.questdbsf.config.Use.REPAIR_COPY;
import static org.questdbsf.config.Use.SENDER_ONLY;
import static org.questdbsf.config.Use.WRITE;
import static org.questdbsf.config.Use.in;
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
import java.util.Set;
import java.util.stream.Stream;

/**
 * The table of connect-string keys (docs/options.md): type, default, uses in Spark, doc and
 * aliases. The plain sender takes every key. The key is the constant's name in lower case. {@link
 * ConnectString} covers other known keys. A default may differ between the plain sender and the
 * Spark sink; a default of null means that there is none, or that it depends on other keys as
 * documented.
 */
public enum ConnectKey implements Option {
  // Servers, TLS and authentication
  ADDR(
      of(LIST),
      none(),
      EVERYWHERE,
      "Server addresses, as host[:port] or URLs. The default port is 9000. Enclose an"
          + " IPv6 address in brackets. For a reverse proxy, add its path prefix after the"
          + " port."),
  TLS(
      bool(),
      is("off"),
      EVERYWHERE,
      "Whether to use TLS. A scheme, such as wss or ws, also sets it. Required with a password or"
          + " token, unless all servers have loopback addresses."),
  TLS_VERIFY(
      oneOf("on", "unsafe_off"),
      is("on"),
      EVERYWHERE,
      "Whether to verify the server's certificate and host name."),
  TLS_CA(
      oneOf("webpki_roots", "os_roots", "webpki_and_os_roots", "pem_file"),
      none(),
      EVERYWHERE,
      "Which certificate authorities to trust. webpki_roots: the JVM's trust store."
          + " os_roots and webpki_and_os_roots: the system's CA bundle (SSL_CERT_FILE, or"
          + " the bundle in /etc), or the JVM's trust store if there is no bundle."
          + " pem_file: the certificates in tls_roots."),
  TLS_ROOTS(
      of(PATH),
      none(),
      EVERYWHERE,
      "File of trusted certificates: PEM, PKCS12 or JKS, up to 4 MiB. Default: the JVM's trust"
          + " store."),
  TLS_ROOTS_PASSWORD(
      of(SECRET), none(), EVERYWHERE, "Password for the tls_roots file, up to 64 KiB."),
  CLIENT_CERT(
      of(PATH),
      none(),
      EVERYWHERE,
      "Client certificate and its chain, for a proxy that requires mutual TLS: a PEM,"
          + " PKCS12 or JKS file of up to 4 MiB. Each process reads the file whenever it"
          + " connects."),
  CLIENT_KEY(
      of(PATH),
      none(),
      EVERYWHERE,
      "PEM file with the private key for client_cert. Not needed if client_cert"
          + " contains the key."),
  CLIENT_KEY_PASSWORD(
      of(SECRET),
      none(),
      EVERYWHERE,
      "Password for an encrypted client_key, or for the key store in client_cert."),
  PROXY(
      of(SECRET),
      none(),
      EVERYWHERE,
      "Forward proxy, as http://HOST:PORT. system: use the proxy from the JVM's"
          + " settings, or else from the environment. disable (the default): connect"
          + " directly."),
  PROXY_USERNAME(
      of(STRING),
      none(),
      EVERYWHERE,
      "User for basic authentication at the proxy. Requires proxy_password."),
  PROXY_PASSWORD(
      of(SECRET),
      none(),
      EVERYWHERE,
      "Password for basic authentication at the proxy. Requires proxy_username."),
  USERNAME(
      of(STRING),
      none(),
      EVERYWHERE,
      "User for HTTP basic authentication. Requires password.",
      "user"),
  PASSWORD(
      of(SECRET),
      none(),
      EVERYWHERE,
      "Password for HTTP basic authentication, up to 64 KiB. Requires username.",
      "pass"),
  TOKEN(
      of(SECRET),
      none(),
      EVERYWHERE,
      "Bearer token, up to 64 KiB. Cannot be combined with username and password."),
  OWNED_BY(
      of(STRING),
      none(),
      EVERYWHERE,
      "Group, user or service account that gets the permissions on each table, view and column that"
          + " the connector creates. A user who logs in through OIDC must name one of their groups."
          + " Requires QuestDB Enterprise 4.2.2 or later."),
  CLIENT_ID(
      of(STRING), is("questdb-sf"), EVERYWHERE, "Client name, sent in the X-QWP-Client-Id header."),
  SQL_PATH(
      of(STRING),
      is("/exec"),
      EVERYWHERE,
      "Path of the server's HTTP endpoint for SQL, after any prefix in addr. If /exec"
          + " returns 404, the connector uses /api/v1/sql/execute. off: run no SQL, which"
          + " disables all table checks. The server can then silently round values and"
          + " discard rows. Required for a write if SQL is blocked."),
  RECORD_TYPES(
      bool(),
      is("on"),
      SENDER_ONLY,
      "Whether to enforce the CHAR(n), VARCHAR(n) and DATE types that Spark has"
          + " recorded for a table. off: do not pad strings, and accept longer strings and"
          + " dates with a time of day. Also applies to slots drain and dlq replay."),

  // Values (plain sender)
  ALLOW(
      of(LIST),
      none(),
      SENDER_ONLY,
      "Error codes of the rules to lift. COLUMNS_OMITTED lets an upsert erase the columns that it"
          + " lacks, NULL_DEDUP_KEY stores a null sf_row_id, and VIEW_HISTORY_LOST lets a new"
          + " column cost a live view its history."),
  NULLS_BOOLEAN(oneOf("error", "zero"), is("error"), SENDER_ONLY, nullsDoc("BOOLEAN", "false")),
  NULLS_BYTE(oneOf("error", "zero"), is("error"), SENDER_ONLY, nullsDoc("BYTE", "0")),
  NULLS_SHORT(oneOf("error", "zero"), is("error"), SENDER_ONLY, nullsDoc("SHORT", "0")),
  NTZ_ZONE(
      of(STRING),
      none(),
      SENDER_ONLY,
      "UTC: read timestamps without a time zone as UTC. If unset, a process in another time zone"
          + " rejects them. Sender takes no other zone."),

  // Connection
  CONNECT_TIMEOUT(millis(1), is("5000"), EVERYWHERE, "Timeout for opening a TCP connection."),
  AUTH_TIMEOUT_MS(
      millis(1),
      is("15000"),
      EVERYWHERE,
      "Timeout for the TLS handshake and WebSocket upgrade, and for each table"
          + " lookup. Increase it if the server responds slowly to SQL.",
      "auth_timeout"),
  ACK_TIMEOUT_MILLIS(
      millis(1),
      is("30000"),
      EVERYWHERE,
      "How long to wait for an acknowledgement before reconnecting, even if the"
          + " server still responds to pings. The timeout for a durable acknowledgement is"
          + " ten times as long."),
  RECONNECT_INITIAL_BACKOFF_MILLIS(
      millis(1),
      is("100"),
      EVERYWHERE,
      "Initial backoff before reconnecting, after all servers have failed."),
  RECONNECT_MAX_BACKOFF_MILLIS(
      millis(1),
      is("5000"),
      EVERYWHERE,
      "Maximum backoff before reconnecting, after all servers have failed. Random"
          + " jitter can make the actual delay up to twice as long."),
  RECONNECT_MAX_DURATION_MILLIS(
      millis(0),
      is("300000", "0"),
      EVERYWHERE,
      "How long to retry during an outage or a transient server error before failing."
          + " 0 means no limit."),
  INITIAL_CONNECT_RETRY(
      oneOf("off", "false=off", "on", "sync=on", "true=on", "async"),
      is("off", "async"),
      SENDER_ONLY,
      "How to make the first connection. off: try each server once. on: block and"
          + " retry. async: connect in the background. If unset, lazy_connect=on implies"
          + " async, and any reconnect_ key implies on."),
  REQUEST_DURABLE_ACK(
      bool("local", "replicated", "local,replicated", "replicated,local=local,replicated"),
      is("off"),
      EVERY_WRITE,
      "Keep frames until the server has written them to its disk (local) or has"
          + " replicated them (on, replicated)."),
  DURABLE_ACK_KEEPALIVE_INTERVAL_MILLIS(
      millis(Integer.MIN_VALUE),
      is("200"),
      EVERY_WRITE,
      "Interval between pings while durable acknowledgements are pending. 0 disables"
          + " the pings."),

  // Flushing (plain sender)
  AUTO_FLUSH(
      bool(),
      is("on"),
      SENDER_ONLY,
      "Whether to flush rows automatically, without a call to flush()."),
  AUTO_FLUSH_ROWS(
      orOff(INT_OR_OFF), is("1000"), SENDER_ONLY, "Flush when this many rows are buffered."),
  AUTO_FLUSH_BYTES(
      orOff(SIZE_OR_OFF), is("off"), SENDER_ONLY, "Flush when this many bytes are buffered."),
  AUTO_FLUSH_INTERVAL(
      orOff(MILLIS_OR_OFF),
      is("100"),
      SENDER_ONLY,
      "Flush when the oldest buffered row reaches this age. The age is checked"
          + " whenever a row is added."),
  INIT_BUF_SIZE(size(1), is("64k"), EVERY_WRITE, "Initial capacity of the encode buffer."),
  MAX_BUF_SIZE(size(1), is("100m"), EVERY_WRITE, "Maximum capacity of the encode buffer."),
  MAX_NAME_LEN(
      ints(16, Integer.MAX_VALUE),
      is("127"),
      EVERY_WRITE,
      "Maximum length of table and column names in UTF-8 bytes." + SafeMaximum.MAX_NAME_LEN.doc()),
  FRAME_ROWS(
      ints(1, 1_000_000),
      is("65536"),
      EVERY_WRITE,
      "Maximum number of rows per frame." + SafeMaximum.FRAME_ROWS.doc()),
  FRAME_BYTES(
      size(1024),
      is("1m"),
      EVERY_WRITE,
      "Maximum frame size. Capped at 90% of the server's limit, or at 120k until that"
          + " limit is known."),
  MAX_SYMBOLS_PER_SLOT(
      ints(1, 1_000_000),
      is("200000"),
      EVERY_WRITE,
      "Number of distinct symbol values after which a writer starts a new symbol dictionary."),
  CLOSE_FLUSH_TIMEOUT_MILLIS(
      millis(Integer.MIN_VALUE),
      is("5000"),
      SENDER_ONLY,
      "How long close() waits for acknowledgements. If rows remain in memory after"
          + " the timeout, close() raises ROWS_ABANDONED. 0 or -1 disables both the wait"
          + " and the error."),

  // Store and forward
  SF_DIR(
      of(PATH), none(), in(WRITE), "Directory for slots. If unset, frames are buffered in memory."),
  SENDER_ID(
      of(STRING),
      is("default"),
      in(WRITE),
      "Name of the slot in sf_dir: letters, digits, _ and -."),
  TARGET_ID(
      of(STRING),
      none(),
      in(WRITE),
      "Stable identifier of the database, which lets its slots be drained even after"
          + " its addresses have changed."),
  SF_MAX_SEGMENT_BYTES(
      size(4096, 1 << 30), is("4m"), EVERY_WRITE, "Size of a buffer segment.", "sf_max_bytes"),
  SF_MAX_TOTAL_BYTES(
      size(8192),
      none(),
      EVERY_WRITE,
      "Maximum size of all segments. Default: 128m in memory, 10g on disk."),
  SF_MIN_FREE_BYTES(
      size(0),
      is("1g"),
      in(WRITE),
      "Minimum free disk space that is required to create a new segment."),
  SF_DURABILITY(
      oneOf("memory", "periodic", "flush", "append"),
      is("memory", "flush"),
      in(WRITE),
      "When to sync frames to disk. memory: never, so a power failure can lose"
          + " frames. periodic: every sf_sync_interval_millis. flush: on every flush."
          + " append is not supported."),
  SF_SYNC_INTERVAL_MILLIS(
      millis(1), is("5000"), in(WRITE), "Sync interval for sf_durability=periodic."),
  SF_FORMAT(
      oneOf("1", "2"),
      is("2"),
      in(WRITE),
      "File format of new slots. QuestDB's own clients use format 2. Format 1 repeats all"
          + " symbols in each frame."
          + " A slot keeps its format until it is empty."),
  SF_APPEND_DEADLINE_MILLIS(
      millis(1),
      is("30000"),
      SENDER_ONLY,
      "How long a call blocks for buffer space when sf_max_total_bytes is reached."),
  DRAIN_ORPHANS(
      oneOf("off", "false=off", "own", "all", "on=all", "true=all"),
      is("off", "own"),
      in(WRITE),
      "Which orphaned slots (slots of stopped processes) to drain. off: none. own:"
          + " slots with this sender_id, with or without a numeric suffix. all or on: every"
          + " slot in sf_dir."),
  MAX_BACKGROUND_DRAINERS(
      ints(0, 1024),
      is("4"),
      EVERY_WRITE,
      "Maximum number of slots to drain concurrently. Slots that wait for an earlier"
          + " batch do not count."),

  // Server errors
  ON_SERVER_ERROR(
      policy(),
      is("auto"),
      in(WRITE, REPAIR, REPAIR_COPY),
      "Policy for frames that the server rejects. Applies to each error category"
          + " whose own option is unset or auto. halt or terminal: fail with the server's"
          + " message. drop: save the frame in the dead-letter queue and continue. retry or"
          + " retriable: resend the frame with backoff while it can still succeed."
          + " retriable_other: retry on another server. Unless you set a policy, errors"
          + " that are known to be permanent are not retried."),
  ON_SCHEMA_ERROR(
      policy(),
      is("auto"),
      in(WRITE, REPAIR, REPAIR_COPY),
      policyDoc("whose rows do not match the table's schema")),
  ON_PARSE_ERROR(
      policy(),
      is("auto"),
      in(WRITE, REPAIR, REPAIR_COPY),
      policyDoc("that the server cannot parse")),
  ON_SECURITY_ERROR(
      policy(),
      is("auto"),
      in(WRITE, REPAIR, REPAIR_COPY),
      policyDoc("that the user has no permission to write")),
  ON_WRITE_ERROR(
      policy(),
      is("auto"),
      in(WRITE, REPAIR, REPAIR_COPY),
      policyDoc("that the server fails to write to the table")),
  ON_INTERNAL_ERROR(
      policy(),
      is("auto"),
      in(WRITE, REPAIR, REPAIR_COPY),
      policyDoc("that fails with an internal server error")),
  ON_UNKNOWN_ERROR(
      policy(),
      is("auto"),
      in(WRITE, REPAIR, REPAIR_COPY),
      policyDoc("that the server rejects with an unknown status")),
  ERROR_INBOX_CAPACITY(
      ints(16, 1 << 20),
      is("256"),
      EVERY_WRITE,
      "Capacity of the error queue. A full queue drops its oldest error."),
  MAX_FRAME_REJECTIONS(
      ints(1, Integer.MAX_VALUE),
      is("4"),
      EVERY_WRITE,
      "Number of times that the server must reject a frame before retries stop with"
          + " POISON_FRAME. poison_min_escalation_window_millis must also have elapsed."),
  POISON_MIN_ESCALATION_WINDOW_MILLIS(
      millis(0),
      is("5000", "300000"),
      EVERY_WRITE,
      "How long the server must keep rejecting a frame before retries stop with"
          + " POISON_FRAME. max_frame_rejections must also be reached."),
  CATCH_UP_CAP_GAP_MIN_ESCALATION_WINDOW_MILLIS(
      millis(0),
      is("300000"),
      EVERY_WRITE,
      "How long to retry when the next frame exceeds every server's batch size limit.");

  private final String key;
  private final ValueType type;
  private final Setting engineDefault;
  private final Setting sinkDefault;
  private final Set<Use> uses;
  private final String doc;
  private final List<String> aliases;

  ConnectKey(ValueType type, Default byDefault, Set<Use> uses, String doc, String... aliases) {
    this.key = name().toLowerCase(Locale.ROOT);
    this.type = type;
    this.engineDefault = parse(byDefault.engine);
    this.sinkDefault = parse(byDefault.sink);
    this.uses = uses;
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

  private static String nullsDoc(String type, String zero) {
    return ("How to handle a row without a value for a %s column, and such a column that is added"
            + " to a table with rows. error: reject the row. zero: store %s.")
        .formatted(type, zero);
  }

  private static String policyDoc(String kind) {
    return "Overrides on_server_error for a frame " + kind + ".";
  }

  @Override
  public String key() {
    return key;
  }

  @Override
  public List<String> aliases() {
    return aliases;
  }

  @Override
  public ValueType type() {
    return type;
  }

  /** The default of the plain sender. */
  @Override
  public String defaultValue() {
    return defaultText(ConfigPreset.ENGINE);
  }

  @Override
  public Set<Use> uses() {
    return uses;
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

  @Override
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
