package org.questdbsf.spark.options;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ShellWord;
import org.questdbsf.net.Endpoint;

/**
 * A write's connection as an advised shell command shows it: with its TLS, proxy and user, and with
 * the key's name in capitals in place of each secret.
 */
public final class ShownConnection {
  /** Stands for a connect string that only the user knows. */
  public static final String UNKNOWN = "CONNECT_STRING";

  private static final Set<ConnectKey> KEYS =
      Set.copyOf(EnumSet.range(ConnectKey.TLS_VERIFY, ConnectKey.OWNED_BY));

  private ShownConnection() {}

  /** The connect string, as one word of a shell. */
  public static String connectString(SenderConfig config) {
    StringBuilder text = new StringBuilder(config.tls() ? "wss" : "ws");
    text.append("::addr=").append(addr(config)).append(';');
    for (Map.Entry<ConnectKey, String> entry : config.asMap().entrySet()) {
      ConnectKey key = entry.getKey();
      if (KEYS.contains(key) || key == ConnectKey.SQL_PATH || key == ConnectKey.TARGET_ID) {
        String value = key.isSecret() ? key.name() : entry.getValue().replace(";", ";;");
        text.append(key.key()).append('=').append(value).append(';');
      }
    }
    return ShellWord.of(text.toString());
  }

  /** The server argument of a command that writes rows. It is a bare address if that suffices. */
  public static String toWrite(SenderConfig config) {
    boolean isPlain = !config.tls() && KEYS.stream().noneMatch(config::isSet);
    return isPlain ? config.endpoints().get(0).toString() : connectString(config);
  }

  /** The server argument of a command that tests the network, which needs no credentials. */
  public static String toReach(SenderConfig config) {
    boolean isPlain = !config.tls() && !config.isSet(ConnectKey.PROXY);
    return isPlain ? config.endpoints().get(0).toString() : connectString(config);
  }

  private static String addr(SenderConfig config) {
    return config.endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }
}
