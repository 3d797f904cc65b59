package org.questdbsf.testserver;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Changes statements on their way to the embedded QuestDB, which knows nothing of a script. */
final class Statements {
  private static final Pattern QUERY = Pattern.compile("(?<=[?&]query=)[^&]*+");

  /** The embedded QuestDB is older than this setting. Only a lookup by name finds it. */
  private static final Pattern ROW_LIMIT =
      Pattern.compile(
          "\\(SHOW PARAMETERS\\)(?= WHERE property_path = 'qwp\\.max\\.uncommitted\\.rows')",
          Pattern.CASE_INSENSITIVE);

  private Statements() {}

  /** Makes a statement see the script's release and row limit. */
  static String adapt(String sql, Script script) {
    String setting =
        "(SELECT 'qwp.max.uncommitted.rows' property_path, '%s' value FROM long_sequence(1))"
            .formatted(script.maxUncommittedRows());
    return ROW_LIMIT.matcher(script.identity().inStatement(sql)).replaceAll(setting);
  }

  /** Applies {@link #adapt} to the parameter {@code query}. */
  static String adaptUri(String uri, Script script) {
    return QUERY
        .matcher(uri)
        .replaceFirst(query -> Matcher.quoteReplacement(adaptParameter(query.group(), script)));
  }

  private static String adaptParameter(String encoded, Script script) {
    try {
      String sql = URLDecoder.decode(encoded, StandardCharsets.UTF_8);
      String adapted = adapt(sql, script);
      return adapted.equals(sql) ? encoded : URLEncoder.encode(adapted, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return encoded; // QuestDB refuses a bad escape in its own words
    }
  }
}
