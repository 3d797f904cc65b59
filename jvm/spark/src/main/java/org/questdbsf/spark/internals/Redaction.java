package org.questdbsf.spark.internals;

import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.internal.config.ConfigEntry;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.spark.options.SfOption;

/**
 * Makes Spark hide the secrets among the options. Spark hides a setting if its key or its value
 * matches a pattern, which by default knows {@code password} and {@code token}. Driver only.
 */
public final class Redaction {
  /** The placeholder in the application's settings for a secret that only a session has. */
  public static final String OF_A_SESSION = "(set in a session)";

  /**
   * {@code pass} as a key, on a command line or in a connect string; other clients' {@code auth}; a
   * proxy's URL with its password; the text of a key.
   */
  private static final Pattern OTHER_SPELLINGS =
      Pattern.compile(
          "(?i:(^|\\.)pass($|=)|(;|::)\\s*(pass|auth)=|\\bhttp://[^/@:\\s]*+:[^@\\s]*+@|\\bproxy=[^;@]*+@|^[^/@:\\s]++:[^/@\\s]++@[^@\\s]+:\\d++/?$|PRIVATE"
              + " KEY-)");

  private static final String OF_SETTINGS = "spark.redaction.regex";
  private static final String OF_OPTIONS = "spark.sql.redaction.options.regex";
  private static final String LOGS_SLOW_EVENTS = "spark.scheduler.listenerbus.logSlowEvent";

  /** Wider than Apache Spark's default, because a vendor's may be wider too. */
  private static final String WIDE_DEFAULT = "(?i)secret|passw|token|key|credential|auth|\\.sas\\b";

  private Redaction() {}

  /** Hides all spellings in the UI, in the event log, and in sessions that begin later. */
  public static void extend(SparkConf application) {
    String pattern =
        application.contains(OF_SETTINGS)
            ? application.get(OF_SETTINGS)
            : Hook.REDACTION
                .attempt(() -> ConfigEntry.findEntry(OF_SETTINGS).defaultValueString())
                .orElse(WIDE_DEFAULT);
    application.set(OF_SETTINGS, extended(pattern));
  }

  /**
   * Spark logs an event that a listener is slow to take, and masks none of a job's settings there.
   * It reads this setting once, at the first event.
   */
  public static void ofSlowEvents(SparkConf application) {
    application.setIfMissing(LOGS_SLOW_EVENTS, "false");
  }

  /** Hides the secrets among these options in the active session's plans and in its SET. */
  public static void ofOptions(Map<String, String> options) {
    if (options.entrySet().stream().anyMatch(e -> matches(e.getKey()) || matches(e.getValue()))) {
      SessionSettings.ofActiveSession()
          .ifPresent(session -> session.set(OF_OPTIONS, extended(session.get(OF_OPTIONS))));
    }
  }

  /**
   * Also hides a catalog's secrets in the event log. A session's settings travel with each job, and
   * the log looks for secrets only in those whose key the application's settings have too.
   */
  public static void ofCatalog(String name, CaseInsensitiveStringMap options) {
    ofOptions(options);
    for (String key : options.asCaseSensitiveMap().keySet()) {
      if (isSecret(key.toLowerCase(Locale.ROOT))) {
        SparkConf application = SparkEnv.get().conf();
        extend(application);
        application.setIfMissing("spark.sql.catalog." + name + "." + key, OF_A_SESSION);
      }
    }
  }

  private static boolean isSecret(String key) {
    return key.equals(SfOption.CONNECT_STRING.key())
        || ConnectKey.named(key).filter(ConnectKey::isSecret).isPresent();
  }

  private static boolean matches(String text) {
    return text != null && OTHER_SPELLINGS.matcher(text).find();
  }

  private static String extended(String pattern) {
    String ours = OTHER_SPELLINGS.pattern();
    return pattern.contains(ours) ? pattern : pattern + "|" + ours;
  }
}
