package org.questdbsf.spark.options;

import java.net.URL;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.config.ConnectKey;

/**
 * Turns another client's URL or connect string into options. Either may hold a secret with a
 * separator in it, so nothing is taken from a text that is not understood as a whole.
 */
public final class ForeignAddress {
  private static final Pattern URL =
      Pattern.compile(
          "(?:jdbc:)?(?:(?<scheme>[\\w+]++)://)?"
              + "(?:(?<user>[\\w.-]++)(?::(?<password>[^@/?]++))?@)?"
              + "(?<hosts>(?:(?:[\\w.-]++|\\[[\\p{XDigit}:]++])(?::\\d{1,5})?(?:, ?|(?=[/?]|$)))++)"
              + "(?<path>/[\\w./-]*+)?(?:\\?(?<query>\\w++=[^@]*+))?");
  private static final Pattern CONNECT_STRING = Pattern.compile("(?s)\\s*+(ws|http|tcp)(s?)::(.*)");
  private static final Pattern KEY_OF_HTTP =
      Pattern.compile("(?<!;);(retry_timeout|request_timeout|request_min_throughput)=");
  private static final Pattern PAIR = Pattern.compile("\\G\\s*+(\\w++)=((?:[^;]++|;;)++);?");

  /** The usual ports of PostgreSQL's protocol, ILP, Kafka and MongoDB. */
  private static final String OTHER_PORTS = ":(8812|5432|9009|9092|27017)(?=,|$)";

  private static final String ANY_PORT = ":\\d+(?=,|$)";
  private static final String HTTP_PORT = ":9000";

  private ForeignAddress() {}

  /** Whether one of our options has a value in the form of another client. */
  static boolean isIn(String key, String value) {
    boolean ofOtherProtocol = value.matches("(?s)\\s*+(jdbc:|postgres\\w*+://|(http|tcp)s?::).*");
    return switch (key) {
      case "addr", "host" ->
          ofOtherProtocol
              || CONNECT_STRING.matcher(value).matches()
              || value.matches("[\\w.-]++:(8812|9009)");
      case "port" -> value.matches("8812|9009");
      case "connect_string" ->
          ofOtherProtocol || KEY_OF_HTTP.matcher(value).find() || value.matches("\\w++://.*");
      default -> false;
    };
  }

  /** Whether a connect string is known to hold no secret. */
  public static boolean isPublic(String connectString) {
    Matcher parts = CONNECT_STRING.matcher(connectString);
    if (!parts.matches()) {
      return false;
    }
    Set<String> keys = pairs(parts.group(3)).keySet();
    return !keys.isEmpty()
        && keys.stream()
            .noneMatch(key -> ConnectKey.named(key).filter(ConnectKey::isSecret).isPresent());
  }

  static void translate(OptionDraft draft, String text) {
    draft.doubtConnection();
    Matcher string = CONNECT_STRING.matcher(text);
    Matcher url = URL.matcher(text.strip());
    boolean isOurs = text.matches("(?s)\\s*+wss?::.*") && !KEY_OF_HTTP.matcher(text).find();
    if (isOurs || text.startsWith("${")) {
      draft.offer("connect_string", text);
    } else if (text.matches("\\d++")) {
      draft.offer("port", "9000");
    } else if (string.matches()) {
      ofConnectString(draft, string);
    } else if (url.matches()) {
      ofUrl(draft, url);
    } else {
      notUnderstood(draft);
    }
  }

  static void translateTls(OptionDraft draft, String value) {
    boolean plain =
        value.matches(
            "(?i)false|off|disable|allow|prefer|(sasl_)?plaintext|(protocol\\.)?(http|ws|tcp)");
    draft.offer("tls", plain ? "off" : "on");
  }

  /** Whether a statement without a setting of this name could expose the credentials. */
  static boolean mayProtectConnection(String name) {
    return name.matches("(?is).*(ssl|tls|https|cert|trust|keystore|encrypt|secur|proxy).*");
  }

  private static void notUnderstood(OptionDraft draft) {
    draft.leaveToUser(
        "pass credentials in the options username and password, and enable TLS with tls=on.");
  }

  private static void ofConnectString(OptionDraft draft, Matcher string) {
    Map<String, String> pairs = pairs(string.group(3));
    if (pairs.isEmpty()) {
      notUnderstood(draft);
      return;
    }
    if (string.group(1).equals("tcp")) {
      pairs.computeIfPresent("addr", (key, hosts) -> hosts.replaceAll(ANY_PORT, HTTP_PORT));
    }
    if (!string.group(2).isEmpty()) {
      pairs.put("tls", "on");
    }
    pairs.forEach(draft::offer);
  }

  /** Empty unless all keys are known, since an unknown one may be the rest of a secret. */
  private static Map<String, String> pairs(String text) {
    Map<String, String> pairs = new LinkedHashMap<>();
    Matcher pair = PAIR.matcher(text.strip());
    int end = 0;
    while (pair.find()) {
      String key = pair.group(1);
      boolean known = SfOption.named(key).isPresent() || OptionDraft.isOfSenders(key);
      if (!known || pairs.put(key, pair.group(2).replace(";;", ";")) != null) {
        return Map.of();
      }
      end = pair.end();
    }
    return end == text.strip().length() ? pairs : Map.of();
  }

  private static void ofUrl(OptionDraft draft, Matcher url) {
    String scheme = Objects.toString(url.group("scheme"), "").toLowerCase(Locale.ROOT);
    String path = Objects.toString(url.group("path"), "");
    String hosts = url.group("hosts");
    if (scheme.matches("(http|ws)s?")) {
      String prefix = path.replaceFirst("/(exec|imp|write)?$", "");
      draft.offer("addr", scheme + "://" + hosts + prefix);
    } else {
      String wrongPorts = scheme.startsWith("postgres") ? ANY_PORT : OTHER_PORTS;
      draft.offer("addr", hosts.replaceAll(wrongPorts, HTTP_PORT));
    }
    if (scheme.matches(".*(ssl|tls|\\+srv|\\+https)")) {
      draft.offer("tls", "on");
    }
    if (scheme.startsWith("mongodb") && path.contains(".")) { // database.collection
      draft.offer("table", path.substring(path.indexOf('.') + 1));
    }
    if (url.group("password") != null) {
      draft.offer("password", url.group("password"));
      draft.offer("username", url.group("user"));
    } else if (url.group("user") != null) {
      draft.ask("username", "any"); // a name without a password may be a token
    }
    for (String parameter : Objects.toString(url.group("query"), "").split("&")) {
      String value = parameter.substring(parameter.indexOf('=') + 1);
      if (parameter.matches("user(name)?=[\\w.-]+")) {
        draft.offer("username", value);
      } else if (parameter.startsWith("password=")) {
        draft.offer("password", value);
      } else if (parameter.matches("(?i)((use|require)?ssl|sslmode|tls|encrypt|secure)(=.*)?")) {
        translateTls(draft, value);
      } else if (mayProtectConnection(parameter.replaceFirst("=.*", ""))) {
        draft.leaveToUser("give the URL's TLS and proxy settings as tls, tls_roots and proxy.");
      }
    }
  }
}
