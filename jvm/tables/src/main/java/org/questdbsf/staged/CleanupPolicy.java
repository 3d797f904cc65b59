package org.questdbsf.staged;

/**
 * Holds what must remain on the server if a staged write ends now. Such a write has temporary
 * tables: a staging table with its new rows, perhaps a copy or a backup, and a claim, which locks
 * the time ranges and describes the change.
 *
 * <p>The steps of the write update this value as they go, and {@link StagedWrite#close} drops what
 * need not remain. One thread at a time.
 */
final class CleanupPolicy {
  /** What becomes of the write's own tables. */
  enum Kind {
    /** The write has made no tables, or is closed already. */
    NO_CLEANUP,
    /** The user's table is unchanged, or has all the new rows, so the write's own tables go. */
    DROP_TEMPORARY_TABLES,
    /**
     * The user's table may lack rows. The new rows stay, with the claim that tells a later write
     * how to finish.
     */
    KEEP_TABLES_AND_CLAIM,
    /**
     * The staging table is being renamed to become the user's table, or an upsert is not confirmed.
     * Only the claim is dropped. The names of the other tables tell a later write how far the
     * renames came.
     */
    KEEP_TABLES
  }

  private Kind kind = Kind.NO_CLEANUP;

  void set(Kind next) {
    kind = next;
  }

  Kind kind() {
    return kind;
  }
}
