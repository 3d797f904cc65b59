package org.questdbsf.staged.recovery;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.rows.KeyCover;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Numbering;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.server.Checksums;
import org.questdbsf.staged.server.Partitions;
import org.questdbsf.staged.server.RowSet;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.slf4j.Logger;

/**
 * Restores the {@code Survivors} of a write that died while it rewrote partitions. It may have died
 * before the drop, after it, or after any insert, and other writers may have written since. So the
 * rows decide: each insert was one transaction, and its survivors are either in the target or not.
 *
 * <p>With deduplication keys, a row is present if its key is, and only missing keys are inserted,
 * so that a newer row wins. Without keys, rows are compared by all their values. If an UPDATE or a
 * partition that was dropped by hand may explain a difference, nothing is inserted, and the staging
 * table is kept.
 */
record SurvivorRecovery(StagingSql db, TableDescription table, TableDescription staging) {
  // All recovery logs under one name.
  private static final Logger LOG = EscapingLogger.of(Leftovers.class);

  private enum Presence {
    PRESENT,
    MISSING,
    /** The target has all the timestamps, but none of the rows. */
    DIFFERENT,
    UNCLEAR
  }

  /** Empty if the staging table is gone, or if the target no longer has all of its columns. */
  static Optional<SurvivorRecovery> of(StagingSql db, TableDescription target, String stagingName)
      throws SqlFailure, InterruptedException {
    TableDescription staging = db.findAfterReplay(stagingName).orElse(null);
    if (staging == null) {
      return Optional.empty();
    }
    Map<String, String> columns = new LinkedHashMap<>(staging.columns());
    columns.remove(Numbering.COLUMN);
    // Columns that were added to the target since then have no values to restore.
    TableDescription table = target.withColumns(columns);
    return target.keepsColumnsOf(table) && columns.keySet().containsAll(target.dedupKeys())
        ? Optional.of(new SurvivorRecovery(db, table, staging))
        : Optional.empty();
  }

  /** Whether a dead write's staging table has survivors that the target may lack. */
  static boolean mayHoldOnlyCopy(StagingSql db, String target, TableDescription staging)
      throws SqlFailure, InterruptedException {
    if (!staging.columns().containsKey(Numbering.COLUMN)
        || db.count(staging, Numbering.survivorsIn(TimeRanges.all())) == 0) {
      return false;
    }
    TableDescription table = db.find(target).orElse(null);
    SurvivorRecovery recovery = table == null ? null : of(db, table, staging.name()).orElse(null);
    return recovery == null
        || recovery.presence(NewRows.survivors(staging.name(), 0), TimeRanges.all())
            != Presence.PRESENT;
  }

  /** Inserts what the target lacks, and returns whether the staging table is no longer needed. */
  boolean run(Claim claim, String claimTable) throws SqlFailure, InterruptedException {
    if (!claim.rows().areAllStillStaged(db, table)) {
      return false;
    }
    RowCopy copy = new RowCopy(db, claim.rows(), table, claimTable);
    boolean isSettled = true;
    for (TimeRanges part : claim.rows().parts(copy.expired().not())) {
      isSettled &= restore(claim, copy, part);
    }
    return isSettled;
  }

  private boolean restore(Claim claim, RowCopy copy, TimeRanges part)
      throws SqlFailure, InterruptedException {
    TimeRanges dropped = part.and(claim.rewritten());
    boolean hasSurvivors = db.count(staging, Numbering.survivorsIn(part)) > 0;
    boolean isEmpty = db.count(table, dropped) == 0;
    NewRows witnesses = hasSurvivors ? NewRows.survivors(staging.name(), 0) : copy.rows();
    Presence presence = hasSurvivors && isEmpty ? Presence.MISSING : presence(witnesses, part);
    if (presence == Presence.DIFFERENT && !hasCountOfEitherState(claim, dropped)) {
      presence = Presence.MISSING;
    }
    // New rows are also missing before the drop, so only empty partitions show that it has run.
    if (presence != Presence.MISSING || !(hasSurvivors || isEmpty)) {
      return presence == Presence.PRESENT;
    }
    LOG.warn(
        "An earlier write left table '{}' without rows {}; they are restored from table '{}' now.",
        table.name(),
        dropped,
        staging.name());
    copy.sendExceptKeysIn(part, dropped);
    return presence(witnesses, part) == Presence.PRESENT;
  }

  /** An UPDATE keeps the number of rows from before the drop, or from after the insert. */
  private boolean hasCountOfEitherState(Claim claim, TimeRanges dropped)
      throws SqlFailure, InterruptedException {
    return db.count(table, claim.rewritten()) == claim.rowCountBefore()
        || db.count(table, dropped) == db.countFrom(claim.rows().stagingFromClause(table, dropped));
  }

  private Presence presence(NewRows rows, TimeRanges times)
      throws SqlFailure, InterruptedException {
    List<TimeRanges> slices = slices(times);
    if (!table.dedupKeys().isEmpty()) {
      String key = Checksums.hash(table, table.dedupKeys());
      return any(rows, slices, key, "EXCEPT") ? Presence.MISSING : Presence.PRESENT;
    }
    String values = Checksums.hash(table, table.columns().keySet());
    if (!any(rows, slices, values, "EXCEPT")) {
      return Presence.PRESENT;
    }
    String time = NewRows.columnSql(table.designated().orElseThrow());
    boolean hasAllTimes = !any(rows, slices, time, "EXCEPT");
    if (!any(rows, slices, values, "INTERSECT")) {
      return hasAllTimes ? Presence.DIFFERENT : Presence.MISSING;
    }
    // Some rows are there. Another writer may have sent them again after the drop.
    return hasAllTimes || isAnyPartitionIntact(rows, times, values)
        ? Presence.UNCLEAR
        : Presence.MISSING;
  }

  private boolean isAnyPartitionIntact(NewRows rows, TimeRanges times, String values)
      throws SqlFailure, InterruptedException {
    for (TimeRanges partition : new Partitions(db, staging).withRows(RowSet.of(times))) {
      TimeRanges own = partition.and(times);
      boolean hasRows = db.countFrom(rows.stagingFromClause(table, own)) > 0;
      if (hasRows && !any(rows, slices(own), values, "EXCEPT")) {
        return true;
      }
    }
    return false;
  }

  /** Cuts the staged partitions so that a query holds few rows of either table in memory. */
  private List<TimeRanges> slices(TimeRanges times) throws SqlFailure, InterruptedException {
    db.requireApplied(staging.name());
    TimeRanges filled = new Partitions(db, staging).filled().and(times);
    List<TimeRanges> slices = new ArrayList<>();
    for (TimeRanges own : slicesOf(staging, filled.hull())) {
      slices.addAll(slicesOf(table, own));
    }
    return slices;
  }

  private List<TimeRanges> slicesOf(TableDescription source, TimeRanges times)
      throws SqlFailure, InterruptedException {
    return db.slices(source, times, db.count(source, times), KeyCover.SLICE_ROWS);
  }

  /** Whether a set operation on a value of the staged rows and of the target's has any result. */
  private boolean any(NewRows rows, List<TimeRanges> slices, String value, String operation)
      throws SqlFailure, InterruptedException {
    for (TimeRanges slice : slices) {
      String from =
          "(SELECT %1$s FROM %2$s %3$s SELECT %1$s FROM %4$s s WHERE %5$s)"
              .formatted(
                  value,
                  rows.stagingFromClause(table, slice),
                  operation,
                  identifier(table.name()),
                  slice.sql(table));
      if (db.countFrom(from) > 0) {
        return true;
      }
    }
    return false;
  }
}
