package org.questdbsf.spark.write.plan;

import java.io.Serializable;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.staged.rows.Numbering;

/** How the rows of a write reach their table. The driver chooses it before the first task. */
public sealed interface Route extends Serializable {
  /**
   * The route of an append that has no staging table of its own.
   *
   * @param keys the table's deduplication keys; empty if it has none, or is unknown
   * @param isTableKnown whether the driver has seen the table
   */
  static Route ofAppend(SfOptions options, List<String> keys, boolean isTableKnown) {
    if (options.isSet(SfOption.VERSION_COLUMN)) {
      return Held.VERSIONS;
    } else if (!keys.isEmpty()) {
      return Direct.UPSERT;
    } else if (!ExactWrites.apply(options)) {
      return Direct.AT_LEAST_ONCE;
    }
    return isTableKnown && !ExactWrites.expectKeys(options) ? Held.EXACT : Held.EXACT_WITHOUT_KEYS;
  }

  /** Tasks write to the table themselves, from memory or through slots. */
  enum Direct implements Route {
    /** The table's keys absorb a repeated row. */
    UPSERT,
    /** A repeated row is a duplicate, unless the table turns out to have keys. */
    AT_LEAST_ONCE
  }

  /** Tasks leave their rows to the driver. */
  enum Held implements Route {
    /** The driver commits all rows, with a marker. */
    EXACT,
    /** As {@link #EXACT}, but a task that finds a table with keys writes to it itself. */
    EXACT_WITHOUT_KEYS,
    /** The driver compares all rows with the stored versions. */
    VERSIONS
  }

  /**
   * The driver's own lane for a group of a large append. It stays connected until the commit.
   *
   * @param folder has its frames, in a temporary file
   */
  record Group(String folder) implements Route {}

  /** Whether the driver holds all rows, so that the table gets none before the commit. */
  default boolean holdsAllRows() {
    return this == Held.EXACT || this == Held.VERSIONS;
  }

  /**
   * Tasks fill the staging table of an overwrite, a creation, a MERGE or an atomic append.
   *
   * @param numbering what they add to their rows
   * @param maxBytes how much they may send
   * @param ttl the time to live that the staging table lacks until its rows are counted, or null
   * @param appends false for an overwrite, a creation and a MERGE, which replace no row unawares
   * @param comparesKeys whether the commit rejects different rows with equal keys
   * @param createsTable whether the user's table is missing until the commit
   */
  record Staged(
      Numbering numbering,
      long maxBytes,
      String ttl,
      boolean appends,
      boolean comparesKeys,
      boolean createsTable)
      implements Route {
    public void checkSize(long bytes) {
      Route.checkSize(bytes, maxBytes);
    }
  }

  /** Throws LIMIT_EXCEEDED if a task of an atomic append, or all of them, have sent too much. */
  static void checkSize(long bytes, long maxBytes) {
    if (bytes > maxBytes) {
      throw new SfException(
              ErrorCode.LIMIT_EXCEEDED,
              "the rows have more than atomic_max_bytes=%s bytes, so the table is unchanged. Write fewer at once, or raise the limit if the server has the memory."
                  .formatted(maxBytes))
          .with(Reason.OVER_ATOMIC_LIMIT);
    }
  }
}
