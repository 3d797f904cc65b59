package org.questdbsf.staged.commit;

import java.util.List;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.OwnCommits;
import org.questdbsf.server.StagingSql;

/**
 * The recent commits to a table, which tell whether a slow feed is about to commit again.
 *
 * <p>A <i>pause</i> is a gap between two commits that a {@link QuietPeriod} alone would miss. A
 * feed has made at least two pauses, and the table has not been silent for longer since. A gap in
 * which this application has changed the table is no pause. Otherwise a loop that loads rows and
 * then deletes some would wait for itself, and longer in each round.
 *
 * @param ages how many milliseconds ago the commits were, the newest first
 * @param own when this application has committed
 */
record CommitRhythm(List<Long> ages, List<OwnCommits.Period> own) {
  /** The longest wait for a feed. */
  static final long MAX_WAIT_MILLIS = 60_000;

  /** Allows for the jitter of a feed that commits once a minute. */
  private static final long MAX_PAUSE_MILLIS = 75_000;

  private static final int MIN_PAUSES = 2;

  /** The ages come from the server's clock, and the periods from the driver's. */
  private static final long TOLERANCE_MILLIS = 500;

  static CommitRhythm of(StagingSql db, String table) throws SqlFailure, InterruptedException {
    List<OwnCommits.Period> own = OwnCommits.of(db.sql().context()).to(table);
    String query = WalMetadata.writeAgesSql(table, OwnCommits.MEMORY_MILLIS);
    return new CommitRhythm(
        db.readAfterReplay(query).stream().map(row -> (Long) row.get(0)).sorted().toList(), own);
  }

  /** How long the table has had no commit, at least. */
  long idleMillis() {
    return ages.isEmpty() ? OwnCommits.MEMORY_MILLIS : Math.max(0, ages.get(0));
  }

  /** Within how many milliseconds a feed will commit, unless it has stopped; 0 without a feed. */
  long feedDueMillis() {
    int pauses = 0;
    long longestPause = 0;
    long silenceSincePause = 0;
    for (int i = 1; i < ages.size() && ages.get(i) - ages.get(i - 1) <= MAX_PAUSE_MILLIS; i++) {
      long gap = ages.get(i) - ages.get(i - 1);
      if (gap >= QuietPeriod.MILLIS && !hasOwnCommit(ages.get(i), ages.get(i - 1))) {
        pauses++;
        longestPause = Math.max(longestPause, gap);
      } else if (pauses == 0) {
        silenceSincePause = Math.max(silenceSincePause, gap);
      }
    }
    long due = longestPause + QuietPeriod.MILLIS;
    boolean hasFeed = pauses >= MIN_PAUSES && silenceSincePause <= due;
    return hasFeed ? Math.max(0, Math.min(due - idleMillis(), MAX_WAIT_MILLIS)) : 0;
  }

  private boolean hasOwnCommit(long fromAgo, long toAgo) {
    return own.stream()
        .anyMatch(period ->
            period.endedAgo() - TOLERANCE_MILLIS <= fromAgo
                && period.beganAgo() + TOLERANCE_MILLIS >= toAgo);
  }
}
