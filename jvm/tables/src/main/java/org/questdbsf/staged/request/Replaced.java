package org.questdbsf.staged.request;

import java.time.ZoneId;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.Allowed;
import org.questdbsf.metadata.Partitioning;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;

/** Which old rows of a table an overwrite, a DELETE or an atomic append removes. */
public sealed interface Replaced {
  /**
   * All rows of the table.
   *
   * @param meantDays the time zone in which days begin, if the statement reads as if it replaced
   *     only the days of its rows, and nobody has set the mode; see {@link DayRules}
   */
  record All(Optional<ZoneId> meantDays) implements Replaced {
    public All() {
      this(Optional.empty());
    }
  }

  /** The rows whose designated timestamp is in these ranges. */
  record Times(TimeRanges ranges) implements Replaced {}

  /** The rows in these ranges of the designated timestamp that pass a filter. */
  record Matching(TimeRanges ranges, RowFilter filter) implements Replaced {}

  /**
   * Spark's dynamic partition overwrite: the rows of each day that gets new rows. If the table's
   * partitions are shorter than a day, their length is used instead.
   *
   * @param zone the time zone in which days begin
   * @param hasOwnZone whether the column holds dates or local times, so that its days do not depend
   *     on the session
   * @param allowed the {@link DayRules} that the user has lifted
   * @param partitioning what the table has recorded, once the write is prepared; see {@link
   *     WrittenPartitions}
   * @param named the partition columns that the write itself names, folded
   */
  record Touched(
      ZoneId zone,
      Column column,
      boolean hasOwnZone,
      Allowed allowed,
      Partitioning partitioning,
      Set<String> named)
      implements Replaced {
    public Touched(ZoneId zone, Column column, boolean hasOwnZone, Allowed allowed) {
      this(zone, column, hasOwnZone, allowed, Partitioning.NONE, Set.of());
    }

    /** Whether only the days of the new rows decide which rows go. */
    public boolean isByTimeAlone() {
      return partitioning.columns().isEmpty();
    }

    public Touched(ZoneId zone, Column column) {
      this(zone, column, /* hasOwnZone= */ false, Allowed.NONE);
    }

    /** For a column whose dates or local times are stored in this zone. */
    public Touched in(ZoneId ownZone) {
      return new Touched(ownZone, column, /* hasOwnZone= */ true, allowed, partitioning, named);
    }

    public Touched by(Column chosen) {
      return new Touched(zone, chosen, hasOwnZone, allowed, partitioning, named);
    }

    /** For a write that also names these partition columns. */
    public Touched naming(Collection<String> columns) {
      Set<String> all = new HashSet<>(named);
      columns.forEach(name -> all.add(Names.fold(name)));
      return new Touched(zone, column, hasOwnZone, allowed, partitioning, Set.copyOf(all));
    }

    Touched by(Partitioning recorded) {
      return new Touched(zone, column, hasOwnZone, allowed, recorded, named);
    }
  }

  /** Who chose the timestamp column that defines the days of {@link Touched}. */
  enum Column {
    /** The statement names the column. */
    NAMED,
    /** Whoever created the table, which is a user, or the connector's catalog by a guess. */
    OF_TABLE,
    /** Perhaps nobody: the statement can create the table, and would not record its guess. */
    UNNAMED
  }

  /** No rows: the new rows are added in one transaction. */
  record None() implements Replaced {}

  /** The rows that the statement's condition names; empty if it has no condition. */
  default Optional<RowSet> condition() {
    if (this instanceof Matching matching) {
      return Optional.of(RowSet.of(matching.ranges(), matching.filter()));
    }
    return this instanceof Times times ? Optional.of(RowSet.of(times.ranges())) : Optional.empty();
  }
}
