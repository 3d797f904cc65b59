package org.questdbsf.metadata;

import org.questdbsf.metadata.WalMetadata.Status;

/**
 * The transaction that one table must apply in one {@link WalWait}. It never rises, so a live feed
 * does not prolong the wait. Runs no SQL and reads no clock. Not thread-safe.
 */
public final class WalGoal {
  private final boolean followsWal;
  private long transaction;

  private WalGoal(long transaction, boolean followsWal) {
    this.transaction = transaction;
    this.followsWal = followsWal;
  }

  /** All that the WAL holds at the first check; see {@link #upTo}. */
  public static WalGoal endOfWal() {
    return upTo(Long.MAX_VALUE);
  }

  /**
   * A transaction, or the end of the WAL if a check finds that to be earlier. A WAL becomes shorter
   * after a power cut, or when another table takes the name.
   */
  public static WalGoal upTo(long transaction) {
    return new WalGoal(transaction, /* followsWal= */ true);
  }

  /** A transaction, even if the WAL no longer has it. */
  public static WalGoal exactly(long transaction) {
    return new WalGoal(transaction, /* followsWal= */ false);
  }

  public long transaction() {
    return transaction;
  }

  /** Has no effect if the goal is lower already. */
  public void lowerTo(long other) {
    transaction = Math.min(transaction, other);
  }

  /**
   * Compares a table's status with the goal. A suspension after the goal does not matter.
   *
   * @param log null if the server lists no WAL for the table
   */
  public WalState check(Status log) {
    if (log == null) {
      return WalState.NO_WAL;
    }
    if (followsWal) {
      lowerTo(log.logged());
    }
    if (log.applied() >= transaction) {
      return WalState.APPLIED;
    }
    return log.suspended() ? WalState.SUSPENDED : WalState.BEHIND;
  }
}
