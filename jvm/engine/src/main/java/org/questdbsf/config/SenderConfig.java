package org.questdbsf.config;

import java.io.Serializable;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.Stable;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ClientCertificate;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Owner;
import org.questdbsf.net.TlsSettings;
import org.questdbsf.net.Tunnel;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.RingSettings.Durability;

/**
 * The validated, typed settings of a sender. A {@link ConfigPreset} supplies the default for each
 * unset {@link ConnectKey}. Immutable and serializable, so the sink parses it once on the driver.
 * {@link #toString} hides secrets. Secret references are resolved at each connect, not here.
 */
@Stable(only = {"parse", "fromEnvironment"})
public final class SenderConfig implements Serializable {
  /** Environment variable with a connect string, as in the other clients. */
  public static final String ENVIRONMENT_VARIABLE = "QDB_CLIENT_CONF";

  private static final long serialVersionUID = 1L;
  private static final long MEMORY_TOTAL_BYTES = 128L << 20;
  private static final long DISK_TOTAL_BYTES = 10L << 30;

  /** As good as for ever, yet a deadline of ten times this fits a long of nanoseconds. */
  private static final long LONGEST_MILLIS = TimeUnit.DAYS.toMillis(3650);

  private final ConfigPreset preset;
  private final EnumMap<ConnectKey, Setting> set = new EnumMap<>(ConnectKey.class);
  private final List<Endpoint> endpoints;

  /** Validates the settings. Parses {@code addr} only if {@code endpoints} is null. */
  private SenderConfig(
      Map<ConnectKey, Setting> set, ConfigPreset preset, List<Endpoint> endpoints) {
    this.preset = preset;
    this.set.putAll(set);
    this.set.values().removeIf(Objects::isNull);
    if (!isSet(ConnectKey.ADDR)) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "addr is not set; set it to the server, for example addr=host:9000.");
    }
    this.endpoints = endpoints != null ? endpoints : Addresses.parse(strings(ConnectKey.ADDR));
    strings(ConnectKey.ADDR).forEach(entry -> Addresses.tls(entry).ifPresent(this::takeScheme));
    ConfigRules.check(this);
  }

  /** A URL in {@code addr} decides on TLS, unless that is decided otherwise. */
  private void takeScheme(boolean tls) {
    set.putIfAbsent(ConnectKey.TLS, ConnectKey.TLS.parse(tls ? "on" : "off"));
    if (tls != bool(ConnectKey.TLS)) {
      throw ConfigRules.conflict(
          tls
              ? "addr has a URL with TLS, but TLS is off; use wss:: or tls=on, for all servers."
              : "addr has a URL without TLS, but TLS is on; use host:port without a scheme.");
    }
  }

  /** Parses the settings of a plain sender from a connect string. */
  public static SenderConfig parse(String connectString) {
    return of(ConnectString.parse(connectString));
  }

  /**
   * Parses the settings of a plain sender from the connect string in {@value
   * #ENVIRONMENT_VARIABLE}.
   *
   * @throws SfException CONFIG_MISSING if the variable is not set
   */
  public static SenderConfig fromEnvironment() {
    return parse(ConnectString.inEnvironment());
  }

  /** Creates the settings of a plain sender from keys. */
  public static SenderConfig of(Map<ConnectKey, String> values) {
    return of(values, ConfigPreset.ENGINE);
  }

  /**
   * Creates settings from keys, with the defaults of a preset.
   *
   * @throws SfException CONFIG_MISSING, CONFIG_INVALID_VALUE or CONFIG_CONFLICT
   */
  public static SenderConfig of(Map<ConnectKey, String> values, ConfigPreset preset) {
    Map<ConnectKey, Setting> parsed = new EnumMap<>(ConnectKey.class);
    new TreeMap<>(values).forEach((key, text) -> parsed.put(key, key.parse(text)));
    return ofParsed(parsed, preset);
  }

  /** As {@link #of(Map, ConfigPreset)}, for values that are already parsed. */
  public static SenderConfig ofParsed(Map<ConnectKey, Setting> values, ConfigPreset preset) {
    return new SenderConfig(values, preset, null);
  }

  /** Returns a validated copy with one key changed. A null value unsets the key. */
  public SenderConfig with(ConnectKey key, String value) {
    return with(Collections.singletonMap(key, key.parse(value)));
  }

  /** Returns a validated copy with several keys changed. */
  public SenderConfig with(Map<ConnectKey, Setting> changes) {
    Map<ConnectKey, Setting> copy = new EnumMap<>(set);
    copy.putAll(changes);
    return new SenderConfig(copy, preset, changes.containsKey(ConnectKey.ADDR) ? null : endpoints);
  }

  public ConfigPreset preset() {
    return preset;
  }

  /** The keys that were set, as text, secrets included. */
  public Map<ConnectKey, String> asMap() {
    return texts(Setting::text);
  }

  private Map<ConnectKey, String> texts(Function<Setting, String> format) {
    Map<ConnectKey, String> texts = new EnumMap<>(ConnectKey.class);
    set.forEach((key, setting) -> texts.put(key, format.apply(setting)));
    return texts;
  }

  /** Whether a key was set rather than taken from the defaults. */
  public boolean isSet(ConnectKey key) {
    return set.containsKey(key);
  }

  // Servers, TLS and authentication

  /** Servers in the order given. */
  public List<Endpoint> endpoints() {
    return endpoints;
  }

  public boolean tls() {
    return bool(ConnectKey.TLS);
  }

  public boolean tlsVerify() {
    return string(ConnectKey.TLS_VERIFY).equals("on");
  }

  /** Whether {@code tls_ca} asks for the roots of the operating system. */
  public boolean trustsSystemRoots() {
    return optional(ConnectKey.TLS_CA).filter(ca -> ca.endsWith("os_roots")).isPresent();
  }

  /** The user for basic authentication; empty with a token or without authentication. */
  public Optional<String> username() {
    return optional(ConnectKey.USERNAME);
  }

  /** Credentials that resolve their references at each call. */
  public Credentials credentials() {
    Supplier<String> token = secret(ConnectKey.TOKEN);
    if (token != null) {
      return new HeaderCredentials(null, token);
    }
    Supplier<String> password = secret(ConnectKey.PASSWORD);
    return username()
        .<Credentials>map(user -> new HeaderCredentials(user, password))
        .orElse(Credentials.NONE);
  }

  /** How to verify the server's certificate; ignored without {@link #tls}. */
  public TlsSettings tlsSettings() {
    SecretRef password = (SecretRef) value(ConnectKey.TLS_ROOTS_PASSWORD);
    Optional<Path> roots =
        trustsSystemRoots() ? SystemRoots.find() : optional(ConnectKey.TLS_ROOTS).map(Path::of);
    return new TlsSettings(
        tlsVerify(),
        roots.orElse(null),
        () -> password == null ? null : password.resolve().toCharArray(),
        optional(ConnectKey.CLIENT_CERT).map(this::clientCertificate).orElse(null));
  }

  private ClientCertificate clientCertificate(String chain) {
    return new ClientCertificate(
        Path.of(chain),
        Path.of(optional(ConnectKey.CLIENT_KEY).orElse(chain)),
        (SecretRef) value(ConnectKey.CLIENT_KEY_PASSWORD));
  }

  Tunnel.Route route() {
    SecretRef proxy = (SecretRef) value(ConnectKey.PROXY);
    return proxy == null || proxy.text().equalsIgnoreCase(ProxyRoute.DISABLE)
        ? Tunnel.Route.DIRECT
        : new ProxyRoute(
            proxy, string(ConnectKey.PROXY_USERNAME), (SecretRef) value(ConnectKey.PROXY_PASSWORD));
  }

  /** The settings for a connection. */
  public ConnectSettings connectSettings() {
    return new ConnectSettings(
        endpoints,
        tls(),
        tlsSettings(),
        credentials(),
        connectTimeoutMillis(),
        authTimeoutMillis(),
        value(ConnectKey.REQUEST_DURABLE_ACK).toString(),
        string(ConnectKey.CLIENT_ID),
        string(ConnectKey.SQL_PATH),
        route(),
        optional(ConnectKey.OWNED_BY).map(Owner::new));
  }

  // Connection

  public int connectTimeoutMillis() {
    return (int) Math.min(Integer.MAX_VALUE, number(ConnectKey.CONNECT_TIMEOUT));
  }

  public int authTimeoutMillis() {
    return (int) Math.min(Integer.MAX_VALUE, number(ConnectKey.AUTH_TIMEOUT_MS));
  }

  public long ackTimeoutMillis() {
    return millis(ConnectKey.ACK_TIMEOUT_MILLIS);
  }

  /** The first delay. The default is at most the maximum delay. */
  public long reconnectInitialBackoffMillis() {
    return capDefault(
        ConnectKey.RECONNECT_INITIAL_BACKOFF_MILLIS,
        millis(ConnectKey.RECONNECT_INITIAL_BACKOFF_MILLIS),
        reconnectMaxBackoffMillis());
  }

  /** The maximum delay. The default is at least the first delay. */
  public long reconnectMaxBackoffMillis() {
    long max = millis(ConnectKey.RECONNECT_MAX_BACKOFF_MILLIS);
    return isSet(ConnectKey.RECONNECT_MAX_BACKOFF_MILLIS)
        ? max
        : Math.max(max, millis(ConnectKey.RECONNECT_INITIAL_BACKOFF_MILLIS));
  }

  /** The maximum duration of one outage; 0 means no limit. */
  public long reconnectMaxDurationMillis() {
    return millis(ConnectKey.RECONNECT_MAX_DURATION_MILLIS);
  }

  /** As in the other clients, any {@code reconnect_} key turns the default from off to on. */
  public InitialConnect initialConnect() {
    InitialConnect mode = InitialConnect.valueOf(upper(ConnectKey.INITIAL_CONNECT_RETRY));
    boolean implied =
        !isSet(ConnectKey.INITIAL_CONNECT_RETRY)
            && set.keySet().stream().anyMatch(key -> key.key().startsWith("reconnect_"));
    return mode == InitialConnect.OFF && implied ? InitialConnect.ON : mode;
  }

  public boolean requestDurableAck() {
    return !value(ConnectKey.REQUEST_DURABLE_ACK).equals(false);
  }

  /** The PING interval while durable acks are pending; 0 or less disables it. */
  public long durableAckKeepaliveIntervalMillis() {
    return millis(ConnectKey.DURABLE_ACK_KEEPALIVE_INTERVAL_MILLIS);
  }

  // Flushing

  public boolean autoFlush() {
    return bool(ConnectKey.AUTO_FLUSH);
  }

  /** Whether the lengths and dates that Spark has recorded for a table apply to the rows. */
  public boolean recordTypes() {
    return bool(ConnectKey.RECORD_TYPES);
  }

  /**
   * The rules that a plain sender may break.
   *
   * @throws SfException CONFIG_INVALID_VALUE
   */
  public Allowed allowed() {
    return isSet(ConnectKey.ALLOW) ? Allowed.of(strings(ConnectKey.ALLOW)) : Allowed.NONE;
  }

  /** The types whose missing values a plain sender may store as false or 0. */
  public Set<QwpType> zeroForNull() {
    return Stream.of(QwpType.BOOLEAN, QwpType.BYTE, QwpType.SHORT)
        .filter(type -> string(ConnectKey.valueOf("NULLS_" + type)).equals("zero"))
        .collect(Collectors.toSet());
  }

  /** The zone of Python's datetimes that have none. */
  public Optional<String> ntzZone() {
    return optional(ConnectKey.NTZ_ZONE);
  }

  /** The row count that triggers a flush; 0 disables it. */
  public int autoFlushRows() {
    return (int) number(ConnectKey.AUTO_FLUSH_ROWS);
  }

  /** The buffered size that triggers a flush; 0 disables it. */
  public long autoFlushBytes() {
    return number(ConnectKey.AUTO_FLUSH_BYTES);
  }

  /** The age of the oldest buffered row that triggers a flush; 0 disables it. */
  public long autoFlushIntervalMillis() {
    return millis(ConnectKey.AUTO_FLUSH_INTERVAL);
  }

  public long initBufSize() {
    return capDefault(ConnectKey.INIT_BUF_SIZE, number(ConnectKey.INIT_BUF_SIZE), maxBufSize());
  }

  public long maxBufSize() {
    return number(ConnectKey.MAX_BUF_SIZE);
  }

  /** {@code max_name_len}, or the most that QWP allows if that is less. */
  public int maxNameLen() {
    return SafeMaximum.MAX_NAME_LEN.clamp(this);
  }

  /** {@code frame_rows}, or the most that is safe if that is less. */
  public int frameRows() {
    return SafeMaximum.FRAME_ROWS.clamp(this);
  }

  public long frameBytes() {
    return number(ConnectKey.FRAME_BYTES);
  }

  public int maxSymbolsPerSlot() {
    return (Integer) value(ConnectKey.MAX_SYMBOLS_PER_SLOT);
  }

  /** How long close() waits for acknowledgements; 0 or less means no wait. */
  public long closeFlushTimeoutMillis() {
    return millis(ConnectKey.CLOSE_FLUSH_TIMEOUT_MILLIS);
  }

  // Store and forward

  /** Directory of slots; empty in memory mode. */
  public Optional<Path> sfDir() {
    return optional(ConnectKey.SF_DIR).map(Path::of);
  }

  public String senderId() {
    return string(ConnectKey.SENDER_ID);
  }

  public Optional<String> targetId() {
    return optional(ConnectKey.TARGET_ID);
  }

  public long segmentBytes() {
    return number(ConnectKey.SF_MAX_SEGMENT_BYTES);
  }

  /** {@code sf_max_total_bytes}. The default grows to hold two segments. */
  public long totalBytes() {
    Long total = (Long) value(ConnectKey.SF_MAX_TOTAL_BYTES);
    long byDefault = isSet(ConnectKey.SF_DIR) ? DISK_TOTAL_BYTES : MEMORY_TOTAL_BYTES;
    return total != null ? total : Math.max(byDefault, 2 * segmentBytes());
  }

  public long minFreeBytes() {
    return number(ConnectKey.SF_MIN_FREE_BYTES);
  }

  public Durability durability() {
    return Durability.valueOf(upper(ConnectKey.SF_DURABILITY));
  }

  /** The settings for a ring. */
  public RingSettings ringSettings() {
    return new RingSettings(
        segmentBytes(),
        durability(),
        syncIntervalMillis(),
        minFreeBytes(),
        Integer.parseInt((String) value(ConnectKey.SF_FORMAT)));
  }

  public long syncIntervalMillis() {
    return millis(ConnectKey.SF_SYNC_INTERVAL_MILLIS);
  }

  public long appendDeadlineMillis() {
    return millis(ConnectKey.SF_APPEND_DEADLINE_MILLIS);
  }

  public DrainOrphans drainOrphans() {
    return DrainOrphans.valueOf(upper(ConnectKey.DRAIN_ORPHANS));
  }

  public int maxBackgroundDrainers() {
    return (int) number(ConnectKey.MAX_BACKGROUND_DRAINERS);
  }

  // Refusals

  /** The policy set by one of the {@code on_*_error} keys; empty when unset or auto. */
  public Optional<Policy> errorPolicy(ConnectKey key) {
    return switch (string(key)) {
      case "halt" -> Optional.of(Policy.HALT);
      case "drop" -> Optional.of(Policy.DROP);
      case "retry" -> Optional.of(Policy.RETRY);
      case "retriable_other" -> Optional.of(Policy.RETRY_OTHER);
      default -> Optional.empty();
    };
  }

  public int errorInboxCapacity() {
    return (int) number(ConnectKey.ERROR_INBOX_CAPACITY);
  }

  public int maxFrameRejections() {
    return (int) number(ConnectKey.MAX_FRAME_REJECTIONS);
  }

  public long poisonMinEscalationWindowMillis() {
    return millis(ConnectKey.POISON_MIN_ESCALATION_WINDOW_MILLIS);
  }

  public long catchUpCapGapMinEscalationWindowMillis() {
    return millis(ConnectKey.CATCH_UP_CAP_GAP_MIN_ESCALATION_WINDOW_MILLIS);
  }

  Object value(ConnectKey key) {
    Setting setting = set.getOrDefault(key, key.byDefault(preset));
    return setting == null ? null : setting.value();
  }

  private boolean bool(ConnectKey key) {
    return (Boolean) value(key);
  }

  private long number(ConnectKey key) {
    return ((Number) value(key)).longValue();
  }

  private long millis(ConnectKey key) {
    return Math.min(LONGEST_MILLIS, number(key));
  }

  /** A default yields to the maximum that another key sets; a value that was set does not. */
  private long capDefault(ConnectKey key, long value, long max) {
    return isSet(key) ? value : Math.min(value, max);
  }

  private String string(ConnectKey key) {
    return (String) value(key);
  }

  private String upper(ConnectKey key) {
    return string(key).toUpperCase(Locale.ROOT);
  }

  private Optional<String> optional(ConnectKey key) {
    return Optional.ofNullable(string(key));
  }

  @SuppressWarnings("unchecked")
  private Supplier<String> secret(ConnectKey key) {
    return (Supplier<String>) value(key);
  }

  @SuppressWarnings("unchecked")
  private List<String> strings(ConnectKey key) {
    return (List<String>) value(key);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SenderConfig config
        && config.preset == preset
        && config.set.equals(set);
  }

  @Override
  public int hashCode() {
    return set.hashCode() * 31 + preset.hashCode();
  }

  /** The explicit settings, as a connect string without secrets. */
  @Override
  public String toString() {
    return ConnectString.format(texts(Setting::toString));
  }

  /**
   * Basic or bearer authentication whose secret is looked up at each connect.
   *
   * @param username user of basic authentication, or null for a bearer token
   */
  private record HeaderCredentials(String username, Supplier<String> secret)
      implements Credentials {
    @Override
    public boolean rotates() {
      return secret instanceof RotatingSecret;
    }

    @Override
    public String authorization() {
      String resolved = secret.get();
      for (int i = 0; i < resolved.length(); i++) {
        if (Character.isISOControl(resolved.charAt(i))) {
          throw new SfException(
              ErrorCode.SECRET_UNRESOLVED,
              "%s (%s) has a control character at position %s; remove it."
                  .formatted(username == null ? "token" : "password", secret, i));
        }
      }
      return username == null
          ? Credentials.bearer(resolved)
          : Credentials.basic(username, resolved);
    }
  }

  /** The values of {@code initial_connect_retry}. */
  public enum InitialConnect {
    /** Fail after one round over all servers. */
    OFF,
    /** Block and retry within the outage budget. */
    ON,
    /** Return at once and connect in the background. */
    ASYNC
  }

  /** The values of {@code drain_orphans}, which selects the slots to adopt. */
  public enum DrainOrphans {
    /** Adopts no slots. */
    OFF,
    /** Slots named after this sender_id, either exactly or followed by a hyphen. */
    OWN,
    /** All slots in sf_dir. */
    ALL
  }
}
