package org.questdbsf.config;

import static java.util.Map.entry;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.UserText;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Parses connect strings: {@code ws::key=value;key=value;} or {@code wss::…}. {@code ;;} escapes a
 * semicolon in a value, and the last semicolon is optional. Keys are in lower case, and control
 * characters in values are refused. Blanks and line ends may surround the string and follow a
 * semicolon. Values remain text; {@link SenderConfig} converts them.
 */
public final class ConnectString {
  private static final Logger LOG = EscapingLogger.of(ConnectString.class);
  private static final String FORM = "use ws::addr=HOST:PORT;key=value; or wss::… for TLS";
  public static final int MAX_KEY_LENGTH = 128;
  private static final String LAZY_CONNECT = "lazy_connect";

  /** Keys of other clients, accepted with a warning so that their connect strings still work. */
  static final Set<String> IGNORED =
      Set.of(
          "auth",
          "buffer_pool_size",
          "compression",
          "compression_level",
          "connection_listener_inbox_capacity",
          "initial_credit",
          "in_flight_window",
          "keepalive_interval_millis",
          "max_batch_rows",
          "max_schemas_per_connection",
          "max_version",
          "path",
          "acquire_timeout_ms",
          "idle_timeout_ms",
          "max_lifetime_ms",
          "housekeeper_interval_ms",
          "pool_reap",
          "query_close_timeout_ms",
          "query_timeout_ms",
          "replay_exec",
          "schema_ttl_millis",
          "schema_wait_millis",
          "server_info_timeout_ms",
          "symbol_dict_reset",
          "symbol_dict_reset_max_wait_millis",
          "symbol_dict_reset_threshold",
          "target",
          "zone");

  private static final Set<String> IGNORED_PREFIXES =
      Set.of("failover", "sender_pool_", "query_pool_");

  /** The values of {@link #REMOVED} keys that ask for what this client does anyway. */
  private static final Map<String, String> ALWAYS_SO =
      Map.of(
          "transaction", "off",
          "protocol_version", "auto",
          "qwp_ws_progress", "background",
          "schema_mode", "auto");

  private static final String TOKEN_IN_FILE =
      "keep a current token in a file, and use token=${file:/path}, which is read at each connect";

  /** Keys refused with advice, because ignoring them would change the requested behaviour. */
  static final Map<String, String> REMOVED =
      Map.ofEntries(
          entry("host", "use addr=HOST:PORT"),
          entry("port", "use addr=HOST:PORT"),
          entry("url", "use addr=HOST:PORT"),
          entry("max_in_flight", "remove it: sf_max_total_bytes limits the data in flight"),
          entry("store_and_forward", "set sf_dir to enable it"),
          entry("sf_fsync", "use sf_durability=flush"),
          entry(
              "sf_fsync_interval_millis", "use sf_durability=periodic and sf_sync_interval_millis"),
          entry(
              "catchup_cap_gap_min_escalation_window_millis",
              "use catch_up_cap_gap_min_escalation_window_millis"),
          entry("token_x", "it applies only to TCP; use token, or username and password"),
          entry("token_y", "it applies only to TCP; use token, or username and password"),
          entry("token_provider", TOKEN_IN_FILE),
          entry("azure_client_id", TOKEN_IN_FILE),
          entry("azure_credential", TOKEN_IN_FILE),
          entry("azure_resource", TOKEN_IN_FILE),
          entry("max_datagram_size", "remove it: it applies only to UDP"),
          entry("multicast_ttl", "remove it: it applies only to UDP"),
          entry("protocol_version", "remove it: the version is negotiated"),
          entry("max_backoff", "use reconnect_max_backoff_millis"),
          entry("max_backoff_millis", "use reconnect_max_backoff_millis"),
          entry("retry_timeout", "use reconnect_max_duration_millis"),
          entry("retry_max_backoff", "use reconnect_max_backoff_millis"),
          entry("request_timeout", "use ack_timeout_millis"),
          entry("request_min_throughput", "remove it: it applies only to HTTP"),
          entry("qwp_ws_progress", "remove it: frames are always sent in the background"),
          entry(
              "schema_mode", "remove it: values are checked whenever SQL can look up their table"),
          entry("transaction", "remove it: this client does not write deferred groups"));

  private final Map<ConnectKey, String> values = new EnumMap<>(ConnectKey.class);
  private final Map<String, String> extras = new LinkedHashMap<>();
  private final Set<String> ignored = new LinkedHashSet<>();
  private final List<SfException> refusals = new ArrayList<>();
  private boolean lazy;

  private ConnectString() {}

  /**
   * Reads a connect string.
   *
   * @return the keys that it sets; {@code tls} is always included, derived from the scheme
   * @throws SfException CONFIG_UNKNOWN_KEY, CONFIG_INVALID_VALUE or CONFIG_CONFLICT
   */
  public static Map<ConnectKey, String> parse(String text) {
    return of(text, Set.of()).values();
  }

  /**
   * Reads a connect string that may contain extra keys, such as the options of a sink.
   *
   * @param extraKeys names outside {@link ConnectKey} that are passed through unchanged
   */
  public static ConnectString of(String text, Set<String> extraKeys) {
    ConnectString result = withoutWarnings(text, extraKeys);
    for (String key : result.ignored) {
      WarningLog.warn(
          LOG,
          WarningCode.OPTION_IGNORED,
          "Connect-string key {} has no effect in this client and is ignored.",
          key);
    }
    return result;
  }

  /**
   * The text in {@code QDB_CLIENT_CONF}.
   *
   * @throws SfException CONFIG_MISSING or CONFIG_INVALID_VALUE
   */
  public static String inEnvironment() {
    String text;
    try {
      text = UserText.variable(SenderConfig.ENVIRONMENT_VARIABLE);
    } catch (IOException e) {
      throw ConfigRules.invalid(
          "environment variable " + SenderConfig.ENVIRONMENT_VARIABLE + " " + e.getMessage() + ".");
    }
    if (text == null || text.isBlank()) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "environment variable %s is not set; set it to a connect string like ws::addr=host:9000;"
              .formatted(SenderConfig.ENVIRONMENT_VARIABLE));
    }
    return text;
  }

  /** Parses a string that is read again for each request. */
  static ConnectString withoutWarnings(String text, Set<String> extraKeys) {
    ConnectString result = new ConnectString();
    SecretRef.checkLength("the connect string", text);
    int scheme = text.indexOf("::");
    String name = UserText.withoutMark(text.substring(0, Math.max(0, scheme))).stripLeading();
    if (name.startsWith("\"") || name.startsWith("'")) {
      throw malformed("the connect string begins with a quotation mark; remove the quotes");
    }
    if (!name.matches("[A-Za-z]{1,8}")) { // other text before a :: may hold a secret
      throw malformed("the connect string has no scheme; " + FORM);
    }
    if (name.matches("(http|tcp)s?")) {
      result.refusals.add(wrongScheme(name)); // the keys of these clients are checked too
    } else if (!name.matches("wss?")) {
      throw wrongScheme(name);
    }
    try {
      result.readPairs(text, scheme + 2, extraKeys);
    } catch (SfException e) {
      result.refusals.add(e);
    }
    result.throwRefusals();
    result.addTls(name.equals("wss"));
    if (result.lazy) {
      result.values.putIfAbsent(ConnectKey.INITIAL_CONNECT_RETRY, "async");
    }

    return result;
  }

  private static SfException wrongScheme(String name) {
    String port = name.startsWith("tcp") ? ", with QuestDB's HTTP port, usually 9000" : "";
    return malformed(
        "the connect string has scheme %s, but only ws and wss are supported; %s%s"
            .formatted(printable(name), FORM, port));
  }

  /** Names all problems in one error, which has the code of the first. */
  private void throwRefusals() {
    if (!refusals.isEmpty()) {
      List<String> problems = refusals.stream().map(SfException::detail).distinct().toList();
      throw new SfException(refusals.get(0).code(), String.join(" Also, ", problems));
    }
  }

  /** The keys that are set, by their canonical name. */
  public Map<ConnectKey, String> values() {
    return Collections.unmodifiableMap(values);
  }

  /** The extra keys that are set, with their raw values. */
  public Map<String, String> extras() {
    return Collections.unmodifiableMap(extras);
  }

  /** Keys that were accepted without effect; each caused one warning. */
  List<String> ignored() {
    return List.copyOf(ignored);
  }

  /** Writes a connect string that {@link #parse} reads back to the same values. */
  static String format(Map<ConnectKey, String> values) {
    boolean tls = values.getOrDefault(ConnectKey.TLS, "off").matches("(?i)on|true");
    StringBuilder out = new StringBuilder(tls ? "wss::" : "ws::");
    values.forEach((key, value) -> {
      if (key != ConnectKey.TLS) {
        out.append(key.key()).append('=').append(value.replace(";", ";;")).append(';');
      }
    });
    return out.toString();
  }

  private void readPairs(String whole, int start, Set<String> extraKeys) {
    String text = whole.stripTrailing();
    int at = start;
    ConnectKey previous = null;
    while (at < text.length()) {
      while (Character.isWhitespace(text.charAt(at))) {
        at++;
      }
      int eq = text.indexOf('=', at);
      int stop = text.indexOf(';', at);
      if (eq < 0 || (stop >= 0 && stop < eq)) {
        throw malformed(
            "the connect string has no '=' after the key at position " + at + "; " + FORM);
      }
      String key = text.substring(at, eq);
      if (previous != null && previous.isSecret() && !isKnown(key, extraKeys)) {
        throw afterSecret(previous, key, at, extraKeys);
      }
      if (!refusals.isEmpty() && !isKnown(key, extraKeys)) {
        return; // it may be the rest of a secret whose key is mistyped
      }
      checkKey(key, at);
      StringBuilder value = new StringBuilder();
      at = readValue(text, eq + 1, key, value);
      accept(key, value.toString(), extraKeys);
      previous = ConnectKey.named(key).orElse(null);
      if (at > text.length() && !whole.substring(text.length()).matches("\\p{Cntrl}*+")) {
        checkFinalBlank(previous, value.toString());
      }
    }
  }

  /** Without a last semicolon, a blank may be the end of a secret or path, or an accident. */
  private static void checkFinalBlank(ConnectKey key, String value) {
    boolean literal = key != null && key.isSecret() && !value.startsWith("${");
    if (literal || (key != null && key.type().kind() == ValueType.Kind.PATH)) {
      throw malformed(
          "the connect string ends with a blank after the value of %s; remove the blank, or add a ; to keep it"
              .formatted(key.key()));
    }
  }

  private static boolean isKnown(String key, Set<String> extraKeys) {
    return ConnectKey.named(key).isPresent()
        || extraKeys.contains(key)
        || key.equals(LAZY_CONNECT)
        || isIgnored(key)
        || replacement(key).isPresent();
  }

  /** Whether the key is accepted without effect. */
  private static boolean isIgnored(String key) {
    return IGNORED.contains(key) || IGNORED_PREFIXES.stream().anyMatch(key::startsWith);
  }

  /** The keys that are rejected with advice, in alphabetical order. */
  public static Map<String, String> unsupported() {
    return new TreeMap<>(REMOVED);
  }

  /** Returns advice on replacing a refused key. */
  public static Optional<String> replacement(String key) {
    String advice = REMOVED.get(key);
    if (advice == null && key.startsWith("sf_fsync")) {
      advice = REMOVED.get("sf_fsync");
    }
    if (advice == null && key.startsWith("catchup_")) {
      advice = "use catch_up_" + key.substring("catchup_".length());
    }
    return Optional.ofNullable(advice);
  }

  /** Hide the text after a secret: it may be the rest of the secret, cut by a semicolon. */
  private static SfException afterSecret(
      ConnectKey secret, String key, int at, Set<String> extraKeys) {
    return new SfException(
        ErrorCode.CONFIG_UNKNOWN_KEY,
        ("the text after %s at position %s is not a known key%s; if it is part of the value,"
                + " write ;; for each semicolon in it.")
            .formatted(secret.key(), at, nearest(key, extraKeys)));
  }

  /** Returns the position after the value's semicolon, counting one that was left out. */
  private static int readValue(String text, int start, String key, StringBuilder value) {
    int at = start;
    while (at < text.length()) {
      char c = text.charAt(at);
      if (c == ';') {
        if (at + 1 >= text.length() || text.charAt(at + 1) != ';') {
          return at + 1;
        }
        at++;
      } else if (Character.isISOControl(c)) {
        throw malformed(
            String.format(
                "the value of %s has a control character (U+%04X) at position %s; remove it",
                key, (int) c, at));
      }
      value.append(c);
      at++;
    }
    return at + 1;
  }

  private static void checkKey(String key, int at) {
    if (key.isEmpty()) {
      throw malformed("the connect string has an empty key at position " + at + "; " + FORM);
    }
    if (!key.matches("[a-z0-9_]+")) {
      throw malformed(
          "key %s at position %s may contain only lower-case letters, digits and _"
              .formatted(printable(key), at));
    }
  }

  private void accept(String name, String value, Set<String> extraKeys) {
    ConnectKey key = ConnectKey.named(name).orElse(null);
    if (key == null) {
      acceptOther(name, value, extraKeys);
    } else if (value.isEmpty()) {
      key.type().parse(name, value);
    } else if (key == ConnectKey.ADDR && values.containsKey(key)) {
      values.merge(key, value, (first, next) -> first + "," + next);
    } else if (values.putIfAbsent(key, value) != null) {
      throw setTwice(key.key().equals(name) ? name : key.key() + " (also as " + name + ")");
    }
  }

  private void acceptOther(String name, String value, Set<String> extraKeys) {
    if (extraKeys.contains(name)) {
      if (extras.putIfAbsent(name, value) != null) {
        throw setTwice(name);
      }
    } else if (name.equals(LAZY_CONNECT) && value.matches("(?i)on|true|off|false")) {
      lazy = (Boolean) ValueType.bool().parse(name, value);
    } else if (name.equals(LAZY_CONNECT) || isIgnored(name)) {
      ignored.add(name);
    } else if (!value.equalsIgnoreCase(ALWAYS_SO.get(name))) {
      refusals.add(unknown(name, extraKeys));
    }
  }

  /** Creates the error for an unknown key, suggesting its replacement or the closest name. */
  public static SfException unknown(String name, Set<String> extraKeys) {
    if (name.length() > MAX_KEY_LENGTH) {
      return new SfException(
          ErrorCode.CONFIG_UNKNOWN_KEY,
          "%s is not a known key; a key has at most %s characters."
              .formatted(printable(name), MAX_KEY_LENGTH));
    }
    String advice =
        replacement(name)
            .map(text -> " is not supported by this client; " + text + ".")
            .orElseGet(() -> " is not a known key" + nearest(name, extraKeys) + ".");
    return new SfException(ErrorCode.CONFIG_UNKNOWN_KEY, printable(name) + advice);
  }

  private static String nearest(String name, Set<String> extraKeys) {
    List<String> names = new ArrayList<>(extraKeys);
    for (ConnectKey key : ConnectKey.values()) {
      names.add(key.key());
      names.addAll(key.aliases());
    }
    return EditDistance.nearest(name, names)
        .map(near -> "; did you mean " + near)
        .orElse("; `questdb-sf manual options` lists them");
  }

  private void addTls(boolean tls) {
    String given = values.get(ConnectKey.TLS);
    if (given != null && (Boolean) ConnectKey.TLS.type().parse("tls", given) != tls) {
      throw ConfigRules.conflict(
          "tls=%s contradicts the scheme %s; %s."
              .formatted(given, tls ? "wss" : "ws", tls ? "remove the key" : "use wss:: for TLS"));
    }
    values.put(ConnectKey.TLS, tls ? "on" : "off");
  }

  private static String printable(String text) {
    String cut = text.length() > 60 ? text.substring(0, 60) + "…" : text;
    return "'" + cut.replaceAll("\\p{Cntrl}", "?") + "'";
  }

  private static SfException malformed(String message) {
    return new SfException(ErrorCode.CONFIG_INVALID_VALUE, message + ".");
  }

  private static SfException setTwice(String key) {
    return ConfigRules.conflict(key + " is set twice in the connect string; keep one.");
  }
}
