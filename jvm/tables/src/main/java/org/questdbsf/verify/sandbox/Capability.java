package org.questdbsf.verify.sandbox;

import java.util.regex.Pattern;
import org.questdbsf.metadata.ServerRelease;

/** What only some servers support, with the first release that is known to support it. */
public enum Capability {
  SUSPEND_WAL("SUSPEND WAL", "10.0", true),
  PARQUET("CONVERT PARTITION TO PARQUET", "10.0", true),
  COVERING_INDEXES("covering indexes", "10.0", false),
  SKIP_KEYS("DEDUP SKIP KEYS", "10.2", false),
  LOCAL_DURABILITY("request_durable_ack=local", "10.2", true),
  MINUTE_PARTITIONS("minute partitions", "10.3", true);

  /** The parser's errors. Any other error says nothing about what the server supports. */
  private static final Pattern UNKNOWN_SYNTAX =
      Pattern.compile(
          "(?i)\\bexpected\\b|unexpected token|syntax error|unsupported|not supported|dev mode");

  private static final Pattern PRERELEASE = Pattern.compile("^[^,]*\\d+\\.\\d+\\.\\d+-");

  private final String label;
  private final String since;

  /** False for SQL that the local development server lacks, although it reports that release. */
  private final boolean followsImitatedRelease;

  Capability(String label, String since, boolean followsImitatedRelease) {
    this.label = label;
    this.since = since;
    this.followsImitatedRelease = followsImitatedRelease;
  }

  /** Whether a server's error means that it does not know the statement. */
  static boolean isUnknownSyntax(String error) {
    return UNKNOWN_SYNTAX.matcher(error).find();
  }

  /**
   * Whether a server must support this. A server of an unknown release need not, and a development
   * build such as 10.3.0-SNAPSHOT precedes the release whose number it has.
   *
   * @param build the result of {@code build()}
   */
  public boolean isRequiredOf(String build) {
    if (ServerRelease.isTrialServer(build) && !followsImitatedRelease) {
      return false;
    }
    int release = ServerRelease.of(build).number();
    int first = ServerRelease.of("Build Information: QuestDB " + since + ".0").number();
    return PRERELEASE.matcher(build).find() ? release > first : release >= first;
  }

  /** What a report expects of a server that must support this. */
  public String expectation() {
    return "support for %s, as in QuestDB %s and later".formatted(label, since);
  }

  /** Why a report skips a server that need not support this. */
  public String absence() {
    return "this server does not support %s, which QuestDB %s and later have"
        .formatted(label, since);
  }
}
