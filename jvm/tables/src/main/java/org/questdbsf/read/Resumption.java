package org.questdbsf.read;

import java.util.function.Supplier;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Backoff;

/**
 * Decides whether a new query may continue an interrupted one of a {@link SelectCursor}, and paces
 * the attempts. Its methods fail the read if a row could be repeated or omitted.
 *
 * <p>A new query begins at the time of the {@link ReadPosition}. If rows of that time were handed
 * out, it <i>skips</i> them by their number, which is exact only if the table has not changed.
 */
final class Resumption {
  private static final int MAX_ATTEMPTS_WITHOUT_ROWS = 5;

  private final ReadPosition position;
  private final ReadServers servers;
  private final Backoff backoff;

  /** The table's version before the last query that has skipped nothing. */
  private TableVersion version = TableVersion.NONE;

  private QueryInterrupted interruption; // the last one
  private boolean skipping;
  private int attemptsWithoutRows;

  Resumption(ReadPosition position, ReadServers servers) {
    this.position = position;
    this.servers = servers;
    this.backoff = servers.retry().backoff();
  }

  /** Precedes each query. Pauses if the last one has brought no rows. */
  void beginQuery() throws InterruptedException {
    if (attemptsWithoutRows > 0) {
      servers.retry().pause(servers.sql().context().clock(), backoff.nextSleepMillis());
    }
    position.beginQuery();
    skipping = position.rowsAtTime() > 0;
  }

  /** Takes the table's version just before a query. */
  void noteVersion(TableVersion now) {
    if (position.isContinued() && now.applied() < version.applied()) {
      throw cannotContinue("the server has lost transactions that this read had seen");
    }
    version = skipping ? version : now;
  }

  /**
   * Follows each answer to a query, which has taken its snapshot by then. If the table's version is
   * still the same, both queries see the same rows, so skipping by count is exact.
   */
  void confirmSkip(Supplier<TableVersion> now) {
    if (skipping && !version.equals(now.get())) {
      throw cannotContinue("the table has changed, and many rows share one designated timestamp");
    }
    skipping = false;
  }

  void note(QueryInterrupted cause) {
    interruption = cause;
  }

  /** Follows {@link #note}, once the position is behind all rows that can still be handed out. */
  void requirePossible() {
    if (position.rows() > 0 && !position.isOrdered()) {
      throw cannotContinue("only a table with a designated timestamp can be continued");
    }
    if (position.rowsAtTime() > 0 && !version.isSettled()) {
      throw cannotContinue(
          "the table may have changed, and many rows share one designated timestamp");
    }
    if (position.hasAdvanced()) {
      attemptsWithoutRows = 0;
      backoff.reset();
    } else if (interruption.byLimit()) {
      throw new SfException(ErrorCode.QUERY_FAILED, interruption.getMessage());
    } else if (++attemptsWithoutRows == MAX_ATTEMPTS_WITHOUT_ROWS) {
      throw cannotContinue(attemptsWithoutRows + " attempts in a row brought no rows");
    }
  }

  private SfException cannotContinue(String why) {
    return new SfException(
        ErrorCode.READ_INTERRUPTED,
        "after %s rows, %s. The read stops, because %s. Run it again; see `questdb-sf manual reading`."
            .formatted(position.rows(), interruption.getMessage(), why));
  }
}
