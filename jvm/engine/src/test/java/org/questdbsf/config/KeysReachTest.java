package org.questdbsf.config;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** In every preset, each connect key either changes the sender's settings or is refused. */
class KeysReachTest {
  /** A value of each key that is nobody's default. */
  private static final Map<ConnectKey, String> OTHER = new EnumMap<>(ConnectKey.class);

  /** What else must be set for it. */
  private static final Map<ConnectKey, String> WITH = new EnumMap<>(ConnectKey.class);

  static {
    other("addr", "other:1");
    other("tls", "on");
    other("tls_verify", "unsafe_off", "tls=on;");
    other("tls_ca", "os_roots", "tls=on;");
    other("tls_roots", "/roots.pem", "tls=on;");
    other("tls_roots_password", "secret", "tls=on;tls_roots=/roots.pem;");
    other("username", "me", "password=p;");
    other("password", "p", "username=me;");
    other("token", "t");
    other("client_cert", "/c.pem", "tls=on;");
    other("client_key", "/c.key", "tls=on;client_cert=/c.pem;");
    other("client_key_password", "p", "tls=on;client_cert=/c.pem;");
    other("proxy", "http://p:1");
    other("proxy_username", "me", "proxy=p:1;proxy_password=p;");
    other("proxy_password", "p", "proxy=p:1;proxy_username=me;");
    other("owned_by", "ops");
    other("client_id", "me");
    other("sql_path", "/qdb/exec");
    for (String size : List.of("init_buf_size", "frame_bytes", "sf_min_free_bytes")) {
      other(size, "12345");
    }
    other("max_buf_size", "200m");
    other("auto_flush_bytes", "12345");
    other("sf_max_segment_bytes", "1m");
    other("sf_max_total_bytes", "12m");
    other("auto_flush", "off");
    other("record_types", "off");
    other("allow", "COLUMNS_OMITTED");
    List.of("boolean", "byte", "short").forEach(type -> other("nulls_" + type, "zero"));
    other("ntz_zone", "UTC");
    other("request_durable_ack", "on");
    other("initial_connect_retry", "on");
    other("sf_dir", "/sf");
    other("sender_id", "me");
    other("target_id", "db");
    other("sf_durability", "periodic", "sf_dir=/sf;");
    other("sf_sync_interval_millis", "7", "sf_dir=/sf;sf_durability=periodic;");
    other("sf_format", "1");
    other("drain_orphans", "all", "sf_dir=/sf;");
    other("max_name_len", "100");
    other("reconnect_max_backoff_millis", "77", "reconnect_initial_backoff_millis=1;");
    for (ConnectKey key : ConnectKey.values()) {
      if (key.key().matches("on_.*_error")) {
        OTHER.put(key, "retriable_other");
      } else if (!OTHER.containsKey(key)) {
        OTHER.put(key, "77"); // a number that is nobody's default
      }
    }
  }

  private static void other(String key, String value, String... with) {
    OTHER.put(ConnectKey.named(key).orElseThrow(), value);
    if (with.length > 0) {
      WITH.put(ConnectKey.named(key).orElseThrow(), with[0]);
    }
  }

  record Case(ConnectKey key, ConfigPreset preset) {}

  static Stream<Case> cases() {
    return Arrays.stream(ConnectKey.values())
        .flatMap(key -> Arrays.stream(ConfigPreset.values()).map(preset -> new Case(key, preset)));
  }

  private static SenderConfig config(ConfigPreset preset, String keys) {
    Map<ConnectKey, String> values = new EnumMap<>(ConnectKey.class);
    values.put(ConnectKey.ADDR, "h:9000");
    values.putAll(
        ConnectString.parse((keys.contains("tls=on") ? "wss" : "ws") + "::addr=h:9000;" + keys));
    return SenderConfig.of(values, preset);
  }

  /** Everything that a sender can ask of its settings. */
  private static Map<String, Object> seen(SenderConfig config) throws Exception {
    Map<String, Object> seen = new TreeMap<>();
    for (Method method : SenderConfig.class.getMethods()) {
      boolean asks = method.getDeclaringClass() == SenderConfig.class;
      boolean aboutKeys = Set.of("asMap", "toString", "hashCode").contains(method.getName());
      if (asks && !aboutKeys && method.getParameterCount() == 0 && !isStatic(method)) {
        seen.put(method.getName(), method.invoke(config));
      }
    }
    // Objects that cannot be compared say what they make of the settings.
    seen.put("credentials", config.credentials().authorization());
    seen.put(
        "tlsSettings", List.of(config.tlsVerify(), String.valueOf(config.tlsSettings().roots())));
    char[] password = config.tlsSettings().rootsPassword().get();
    seen.put("rootsPassword", password == null ? "" : new String(password));
    seen.put("client", config.tlsSettings().client());
    seen.put("tunnel", config.connectSettings().route().to(config.endpoints().get(0), false));
    seen.put("owner", config.connectSettings().owner());
    seen.put("sqlPath", config.connectSettings().sqlPath());
    seen.put("connectSettings", config.connectSettings().clientId());
    for (ConnectKey key : ConnectKey.values()) {
      if (key.key().matches("on_.*_error")) {
        seen.put(key.key(), config.errorPolicy(key));
      }
    }
    return seen;
  }

  private static boolean isStatic(Method method) {
    return Modifier.isStatic(method.getModifiers());
  }

  @ParameterizedTest
  @MethodSource("cases")
  void aKeyChangesWhatASenderWorksWith(Case one) throws Exception {
    String with = WITH.getOrDefault(one.key, "");
    String set = one.key.key() + "=" + OTHER.get(one.key) + ";";
    boolean half = one.key.key().matches("(proxy_)?(username|password)");
    SenderConfig before = config(one.preset, half ? with.replaceFirst("\\w+=\\w+;$", "") : with);
    String keys = one.key == ConnectKey.ADDR ? "" : with + set;
    SenderConfig after =
        one.key == ConnectKey.ADDR
            ? before.with(ConnectKey.ADDR, OTHER.get(one.key))
            : config(one.preset, keys);
    assertNotEquals(before.value(one.key), after.value(one.key), "the test must change it");
    assertNotEquals(seen(before), seen(after), one.key + " is set, and nothing asks for it");
  }
}
