package org.questdbsf.staged;

/**
 * What a staged write must leave on the server if the write ends now. Each step records that here
 * before sending anything, and {@link StagedWrite#close} drops the rest. One thread at a time.
 */
final class Remains {
  /** What becomes of the write's own tables. */
  enum Kind {
    /** The write has made no tables, or is closed already. */
    NO_CLEANUP,
    /** The table is unchanged, or has all the new rows, so the write's own tables go. */
    DROP_ALL,
    /**
     * The table may lack rows. The new rows stay, with the claim that tells a later write how to
     * finish.
     */
    KEEP_TABLES_AND_CLAIM,
    /**
     * A swap is under way, or an upsert is not confirmed. The tables stay without a claim, and
     * their names tell a later write how far a swap came.
     */
    KEEP_TABLES
  }

  private Kind kind = Kind.NO_CLEANUP;

  void now(Kind next) {
    kind = next;
  }

  Kind kind() {
    return kind;
  }
}
