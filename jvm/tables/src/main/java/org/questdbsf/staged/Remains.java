package org.questdbsf.staged;

/**
 * What a staged write leaves on the server if it ends now. Each step says so before it sends
 * anything, and {@link StagedWrite#close} drops the rest. One thread at a time.
 */
final class Remains {
  /** The tables that stay. */
  enum Kind {
    /** The write has no tables. */
    NONE_MADE,
    /** The table is unchanged, or has all the new rows, so the write's own tables go. */
    NOTHING,
    /**
     * The table may lack rows. The new ones stay, with the claim by which a later write ends it.
     */
    ROWS_AND_CLAIM,
    /**
     * A swap is under way, or an upsert is not confirmed. The tables stay without a claim, and
     * their names tell a later write how far a swap came.
     */
    TABLES
  }

  private Kind kind = Kind.NONE_MADE;

  void now(Kind next) {
    kind = next;
  }

  Kind kind() {
    return kind;
  }
}
