package org.questdbsf.metadata;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The release of a server, and what its acknowledgements promise (docs/internals/protocol.md, "What
 * an OK proves"). A server that does not tell its release promises the least.
 *
 * @param number that of the open-source release, as 10_002_000 for 10.2.0; 0 if it is unknown
 * @param mayHavePolicies whether a storage policy of QuestDB Enterprise may remove old rows
 */
public record ServerRelease(int number, boolean mayHavePolicies) {
  public static final ServerRelease UNKNOWN = new ServerRelease(0, true);

  private static final Pattern BUILD =
      Pattern.compile(
          "Build Information: QuestDB ((?i:Enterprise"
              + " ))?(?:(\\d{1,2})\\.(\\d{1,3})\\.(\\d{1,3}))?");

  /** The newest release whose notes, manual and tests were read. */
  public static final String NEWEST_KNOWN = "10.4";

  /** Reads the result of {@code build()}. */
  public static ServerRelease of(String build) {
    Matcher found = BUILD.matcher(String.valueOf(build));
    if (!found.lookingAt()) {
      return UNKNOWN;
    }
    boolean enterprise = found.group(1) != null;
    if (found.group(2) == null) {
      return new ServerRelease(0, enterprise);
    }
    int major = Integer.parseInt(found.group(2));
    int minor = Integer.parseInt(found.group(3));
    int number = (major * 1000 + minor) * 1000 + Integer.parseInt(found.group(4));
    return new ServerRelease(enterprise ? openSourceOf(number) : number, enterprise);
  }

  /** Enterprise 4.0 to 4.2.1 are built on 10.0 to 10.2, 4.2.2 on 10.3, and 5.0 on 10.4. */
  private static int openSourceOf(int enterprise) {
    if (enterprise >= 5_000_000) {
      return enterprise - 5_000_000 + 10_004_000;
    }
    return enterprise >= 4_002_002 ? 10_003_000 : enterprise - 4_000_000 + 10_000_000;
  }

  /** Whether this result of {@code build()} is that of this project's trial server. */
  public static boolean isTrialServer(String build) {
    return build.endsWith("Commit Hash imitated");
  }

  /** Whether it is later than {@link #NEWEST_KNOWN} and its patches. */
  public boolean isNewerThanKnown() {
    return number > of("Build Information: QuestDB " + NEWEST_KNOWN + ".999").number;
  }

  /** Whether each frame is known to get a transaction of its own. */
  public boolean commitsEachFrame() {
    return number == 10_000_000;
  }

  /** Whether it is known to refuse the rows that it discards when their table is dropped. */
  public boolean refusesDiscardedRows() {
    return number >= 10_002_000;
  }

  /** Whether a table may have DEDUP SKIP KEYS. */
  public boolean maySkipKeys() {
    return number == 0 || number >= 10_002_000;
  }

  /** Whether a materialized view is known to stay valid when its base drops partitions. */
  public boolean keepsViewsValid() {
    return number >= 10_004_000;
  }

  /** Whether a late row is known to make it compute a live view again for all keys. */
  public boolean repairsLiveViewsByTime() {
    return number > 0 && number < 10_003_000;
  }

  /** Whether it may compute a live view again without its history; see {@link LiveHistory}. */
  public boolean mayEraseLiveHistory() {
    return number < 10_003_000;
  }

  /** Whether it treats a table as missing for a login that has no grant on it, as 4.1 does. */
  public boolean hidesTables() {
    return mayHavePolicies && number >= 10_001_000;
  }

  /** What follows from the release, in words for {@code questdb-sf check}. */
  public String consequences() {
    return (number == 0 ? "its release is unknown: " : "in this release, ")
        + (commitsEachFrame()
            ? "each frame gets its own transaction"
            : "frames may share a transaction")
        + (refusesDiscardedRows()
            ? ", and an acknowledgement needs no lookup to confirm it"
            : ", and a lookup confirms each acknowledgement that could hide a dropped table");
  }
}
