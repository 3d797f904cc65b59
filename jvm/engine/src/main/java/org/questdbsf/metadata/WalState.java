package org.questdbsf.metadata;

/**
 * Where a table stands in relation to a {@link WalGoal}. Rows are visible once they are applied.
 */
public enum WalState {
  APPLIED,

  /** The goal is not applied yet. As the result of a {@link WalWait}: its time is over. */
  BEHIND,

  /** The goal is not applied, and will not be until somebody resumes the table. */
  SUSPENDED,

  /** The table was dropped or renamed, or has no WAL. */
  NO_WAL;

  /** Whether the table has nothing left to apply up to the goal. */
  public boolean isCaughtUp() {
    return this == APPLIED || this == NO_WAL;
  }
}
