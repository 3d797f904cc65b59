package org.questdbsf.net;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * The value of {@code owned_by}: the group, user or service account to which QuestDB Enterprise
 * grants the permissions on a new table, view or column.
 */
public record Owner(String name) {
  /** The request names the owner in this header, and a server that accepts it echoes the value. */
  public static final String HEADER = "X-QWP-Owned-By";

  /** Whether SQL can quote this name. */
  public static boolean isValid(String name) {
    return !name.isBlank()
        && name.chars().noneMatch(Character::isISOControl)
        && !(name.contains("'") && name.contains("\""));
  }

  /** The name in quotes of a kind that it lacks, because QuestDB keeps a doubled quote in names. */
  public String quoted() {
    String quote = name.contains("'") ? "\"" : "'";
    return quote + name + quote;
  }

  /** The name in the percent-encoding of RFC 3986, which differs from a form's in three places. */
  public String headerValue() {
    return URLEncoder.encode(name, StandardCharsets.UTF_8)
        .replace("+", "%20")
        .replace("*", "%2A")
        .replace("%7E", "~");
  }
}
