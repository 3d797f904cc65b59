package org.questdbsf.staged;

import java.time.ZoneId;
import org.questdbsf.staged.server.TimeRanges;

/** The old rows that a staged write removes. */
public sealed interface Replaced {
  /** All rows of the table. */
  record All() implements Replaced {}

  /** The rows of these times. */
  record Times(TimeRanges ranges) implements Replaced {}

  /**
   * The rows of each day in this zone that gets new rows, or of each such partition if partitions
   * are shorter. See {@code DynamicMode}.
   */
  record Touched(ZoneId days, Column column) implements Replaced {
    public Touched in(ZoneId zone) {
      return new Touched(zone, column);
    }
  }

  /** Who has chosen the column by which the dynamic mode goes. */
  enum Column {
    /** The statement names the column. */
    NAMED,
    /** Whoever created the table, which may have been the catalog. */
    OF_TABLE,
    /** Nobody: the statement defines the table, and names no time. */
    UNNAMED
  }

  /** No rows: the new rows are added in one transaction. */
  record None() implements Replaced {}
}
