package org.questdbsf.staged.commit;

import static org.questdbsf.server.StagingSql.statement;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.commit.TableSwap.SwapSide;
import org.questdbsf.staged.ending.InterruptHold;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.LostUpdateCheck;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.RowChecks;
import org.questdbsf.staged.rows.Staging;
import org.slf4j.Logger;

/**
 * Replaces all rows of a table, the target, by a swap of two renames. First the target is renamed
 * to {@code StagingTables.old}. Then the staging table, which holds the new rows, gets the target's
 * name. Renaming copies no row, so it takes no longer for a large table, and unlike TRUNCATE it can
 * be undone.
 *
 * <p>Between the renames the name is free, and a row of another writer makes the server create a
 * table with that name. Such a "late table" is renamed out of the way.
 *
 * <p>{@code commit} runs the swap, and {@code SwapRecovery} repairs one that stopped halfway.
 * {@code backUp} serves overwrites that cannot swap. An instance serves one call.
 */
public final class TableOverwrite {
  private static final Logger LOG = EscapingLogger.of(TableOverwrite.class);

  /** An old table that must get its name back, as when it has changed since the last check. */
  private record Changed(SwapSide oldTable, Obstacle why) {}

  private final TargetTable target;
  private final LostUpdateCheck lostUpdateCheck;
  private final StagingTables names;
  private final Consumer<Warning> warnings;
  private final InterruptHold hold;

  /** {@link #commit} replaces this by a copy that gives up sooner in an outage. */
  private StagingSql db;

  /** The name of the table with the new rows; null before {@link #commit}. */
  private String staging;

  TableOverwrite(CommitContext context) {
    this.db = context.db();
    this.target = context.target();
    this.lostUpdateCheck = context.lostUpdateCheck();
    this.names = context.names();
    this.warnings = context.notes();
    this.hold = context.hold();
  }

  /** Dropping the old table would delete its detached partitions from disk. */
  public static void requireNoneDetached(StagingSql db, String table)
      throws SqlFailure, InterruptedException {
    List<Object> detached = db.detached(table);
    if (!detached.isEmpty()) {
      throw Obstacle.of(
              ErrorCode.TABLE_MISMATCH,
              "cannot overwrite table '%s', which would delete its detached partitions %s"
                  .formatted(table, Sql.abbreviate(detached.toString())))
          .advising(
              "Move them out of its directory, or keep them by replacing a range, as in INSERT INTO"
                  + " t REPLACE WHERE ts >= '1900-01-01'.");
    }
  }

  /**
   * Copies the old rows for a write that replaces them in place. The backup has no keys and no TTL.
   */
  void backUp() throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    String copy =
        statement(
                "CREATE TABLE %s AS (SELECT * FROM %s) TIMESTAMP(%s)",
                names.backup(), table.name(), table.designated().orElseThrow())
            + " PARTITION BY %s BYPASS WAL".formatted(table.partitionBy());
    // If the server crashes meanwhile, the copy is made again once the table has replayed its log.
    db.createFrom(table.name(), names.backup(), () -> db.runAfterReplay(copy));
  }

  /**
   * Swaps the finished staging table into the target's place, and drops the old table. If another
   * writer turns out to have changed the old table, or the new one has lost rows, swaps back and
   * fails.
   *
   * @param afterRename runs if the target may have lost its name, if only for a moment
   */
  Outcome commit(Staging newRows, TableDescription finished, Runnable afterRename)
      throws SqlFailure, InterruptedException {
    staging = finished.name();
    // The Spark types that the connector stores for the columns must follow the new name.
    RecordedTypes.renameTable(db.server(), finished, names.target());
    target.requireSameDefinition();
    lostUpdateCheck.requireUnchanged(TimeRanges.all());
    db = db.withShortRetries();
    TableSwap swap = new TableSwap(db.sql(), db.host(), names);
    hold.begin();
    Outcome outcome = swapAndDropOld(swap, finished.id(), newRows);
    swap.lateTables().forEach(this::settleLateTable);
    if (swap.mayHaveRenamed()) {
      afterRename.run();
    }
    if (!outcome.hasFailed()) {
      LOG.info("Table '{}' was overwritten on {}", names.target(), db.host());
    }
    return outcome;
  }

  private Outcome swapAndDropOld(TableSwap swap, long stagingId, Staging newRows) {
    // Each side has the name under which it is parked while the other side is the target.
    SwapSide newTable = new SwapSide(staging, stagingId);
    SwapSide oldTable = new SwapSide(names.old(), target.table().id());
    try {
      swap.exchange(/* outgoing= */ oldTable, /* incoming= */ newTable);
    } catch (SqlFailure | InterruptedException e) {
      boolean keepsOld = swap.undo(oldTable, newTable);
      return outcome(keepsOld ? TargetState.UNCHANGED : TargetState.UNKNOWN, swap, e);
    }
    Changed changed = dropUnlessChanged(names.old(), newRows).orElse(null);
    if (changed == null) {
      return outcome(TargetState.REPLACED, swap, null);
    }
    try {
      swap.exchange(/* outgoing= */ newTable, /* incoming= */ changed.oldTable());
      return outcome(TargetState.UNCHANGED, swap, changed.why());
    } catch (SqlFailure | InterruptedException e) {
      swap.undo(newTable, changed.oldTable()); // so that some table has the name
      return outcome(TargetState.UNKNOWN, swap, e);
    }
  }

  private Outcome outcome(TargetState state, TableSwap swap, Exception failure) {
    return new Outcome(state, new Change.Swap(staging, !swap.lateTables().isEmpty()), failure);
  }

  /**
   * Drops the old table. That table could still change between the last check and the rename, so
   * the check is repeated. A table that has changed is returned, and not dropped. One that cannot
   * be checked stays too, with a warning.
   */
  private Optional<Changed> dropUnlessChanged(String old, Staging newRows) {
    try {
      boolean showsAllChanges = db.awaitApplied(old);
      TableDescription now = db.require(old);
      Optional<String> change = describeChange(old, now);
      if (change.isPresent()) {
        return Optional.of(
            new Changed(new SwapSide(old, now.id()), Obstacle.conflict(change.get())));
      }
      // After a crash, the new rows show only when they are replayed.
      boolean showsNewRows = db.awaitApplied(names.target());
      if (showsNewRows && !newRows.isIntact(db.require(names.target()))) {
        return Optional.of(new Changed(new SwapSide(old, now.id()), Obstacle.of(RowChecks.LOST)));
      }
      // A suspended table hides the rename of this swap, and must hide nothing else.
      if (showsAllChanges && showsNewRows && db.hiddenChanges(now) <= 1) {
        dropChecked(old);
      } else {
        warnOfUnchecked(old, "the server does not apply a write-ahead log; see wal_tables()");
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      warnOfUnchecked(old, e.toString());
    }
    return Optional.empty();
  }

  private void warnOfUnchecked(String old, String why) {
    warnings.accept(
        new Warning(
            WarningCode.CONCURRENT_WRITE,
            ("Table '%s' was overwritten, but the result could not be checked (%s). So the old"
                 + " table is kept as '%s'. Before you drop it, make sure that the new rows show,"
                 + " and that it has no detached partition and no last change by another writer"
                 + " that you need. The next overwrite may drop it.")
                .formatted(names.target(), why, old)));
  }

  private void dropChecked(String old) {
    try {
      db.dropWithRecordedTypes(old);
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept(
          new Warning(
              WarningCode.TEMPORARY_TABLE_LEFT,
              "The old rows may still be in table '%s' (%s); drop it.".formatted(old, e)));
    }
  }

  private Optional<String> describeChange(String old, TableDescription now)
      throws SqlFailure, InterruptedException {
    if (!db.detached(old).isEmpty()) {
      return Optional.of("a partition was detached meanwhile");
    }
    if (target.isAltered(now)) {
      return Optional.of(TargetTable.ALTERED);
    }
    return lostUpdateCheck.wasWritten(now.name())
        ? Optional.of(LostUpdateCheck.CHANGED_SINCE_READ)
        : Optional.empty();
  }

  /**
   * Drops a late table (see {@link TableSwap}) if it is empty, and warns otherwise. Its rows are
   * not copied: the server chose their types, and by now they could replace newer rows with the
   * same keys.
   */
  private void settleLateTable(String late) {
    try {
      boolean isEmpty =
          db.awaitApplied(late)
              && db.readAfterReplay(statement("SELECT 1 FROM %s LIMIT 1", late)).isEmpty();
      if (isEmpty) {
        db.drop(late);
        return;
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      LOG.debug("Cannot tell whether table '{}' is empty.", late, e);
    }
    warnings.accept(
        new Warning(
            WarningCode.CONCURRENT_WRITE,
            ("Rows that another writer sent to table '%s' during the swap are in table '%s'. Copy"
                    + " them with INSERT INTO ... SELECT if you need them, and drop that table.")
                .formatted(names.target(), late)));
  }
}
