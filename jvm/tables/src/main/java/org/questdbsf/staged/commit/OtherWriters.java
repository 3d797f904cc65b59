package org.questdbsf.staged.commit;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.server.TimeRanges;

/**
 * What one statement has learned about other writers of its table, over all its batches. One thread
 * at a time.
 */
public final class OtherWriters {
  /** More ranges than these would be cut off in a message. */
  private static final int MAX_SHOWN_RANGES = 5;

  private boolean hasDropped;
  private boolean expectsFeed;

  /** The times in which a row of another writer may have been lost. */
  private TimeRanges doubted = TimeRanges.none();

  private Instant firstDoubt;
  private Instant lastDoubt;

  /**
   * Whether a feed is likely to commit soon. Call this before each drop.
   *
   * @param wasWritten whether the table has had a transaction since the job began, which after the
   *     first drop may be the statement's own
   */
  boolean expectsFeed(boolean wasWritten) {
    expectsFeed |= wasWritten && !hasDropped;
    hasDropped = true;
    return expectsFeed;
  }

  void sawFeed(boolean hasCommitted) {
    expectsFeed = hasCommitted;
  }

  /** Notes that a change of these times may have destroyed a row of another writer. */
  void doubt(TimeRanges times, Instant now) {
    lastDoubt = now.truncatedTo(ChronoUnit.SECONDS);
    if (doubted.isEmpty()) {
      firstDoubt = lastDoubt;
    }
    doubted = doubted.or(times);
  }

  /** Leaves these times out of the warning, because the statement's error names them. */
  void reportedAsConflict(TimeRanges times) {
    doubted = doubted.minus(times);
  }

  /** The statement's one warning. Ask when the statement ends, also after a failure. */
  public Optional<Warning> warning(String table) {
    if (doubted.isEmpty()) {
      return Optional.empty();
    }
    boolean isLong = doubted.edges().size() > 2 * MAX_SHOWN_RANGES;
    String when =
        firstDoubt.equals(lastDoubt)
            ? "at about " + firstDoubt
            : "between %s and %s".formatted(firstDoubt, lastDoubt);
    return Optional.of(
        new Warning(
            WarningCode.CONCURRENT_WRITE,
            ("Others wrote to table '%s' in the moment before its rows were replaced, %s. If they"
                 + " sent rows with timestamps %s then, check that the table has those rows, and"
                 + " resend any that are missing. Rows with other timestamps are safe. Only a WAL"
                 + " that records each transaction's time range can rule out a loss; see"
                 + " `questdb-sf manual overwriting`.")
                .formatted(table, when, isLong ? doubted.hull() : doubted)));
  }
}
