package org.questdbsf.staged;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.staged.TableSwap.Party;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.slf4j.Logger;

/**
 * Replaces all rows of a table: a staging table takes its name. Renaming copies no row, so it takes
 * no longer for a large table, and unlike TRUNCATE it can be undone. An instance serves one call.
 */
public final class TableOverwrite {
  private static final Logger LOG = EscapingLogger.of(TableOverwrite.class);

  /** A live overwrite is past its renames within this time. */
  private static final long SWAP_MILLIS = 2_000;

  /** A replaced table that has changed since the last check, and so must get its name back. */
  private record Changed(Party table, String how) {}

  private final TargetTable target;
  private final ReadRows read;
  private final StagingTables names;
  private final Consumer<String> notes;
  private final Remains remains;

  /** Waits only briefly for the server once the swap begins. */
  private StagingSql db;

  /** The name of the table with the new rows; null before {@link #commit}. */
  private String staging;

  TableOverwrite(
      StagingSql db,
      TargetTable target,
      ReadRows read,
      StagingTables names,
      Remains remains,
      Consumer<String> notes) {
    this.remains = remains;
    this.db = db;
    this.read = read;
    this.target = target;
    this.names = names;
    this.notes = notes;
  }

  /**
   * Deals with an overwrite that has stopped between its two renames. If the table's name is still
   * free, the old table gets the name back. Otherwise the server may have created the table with
   * that name, and a new write must not copy its definition.
   *
   * @return whether the table exists
   * @throws SfException TABLE_MISMATCH if the user must decide
   */
  public static boolean recover(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    for (long waited = 0; ; waited += StagingSql.POLL_MILLIS) {
      Map<String, Long> ids = StagingTables.list(sql, host, table);
      Set<String> tables = ids.keySet();
      boolean exists = tables.remove(table);
      Optional<StagingTables> legacySwap = StagingTables.legacySwap(table, ids);
      if (legacySwap.isPresent()) {
        throw undecided(legacySwap.get(), tables);
      }
      List<StagingTables> stopped =
          StagingTables.owners(table, tables).stream()
              .filter(names -> isBetweenRenames(names, tables))
              .toList();
      if (stopped.isEmpty()) {
        if (!exists && !tables.isEmpty()) {
          LOG.warn(
              "Table '{}' does not exist, but overwrites of it may have left {}.", table, tables);
        }
        return exists;
      } else if (waited >= SWAP_MILLIS) {
        StagingTables names = stopped.get(0);
        if (exists || stopped.size() > 1) {
          throw undecided(names, tables);
        }
        sql.query(host, StagingTables.rename(names.old(), table));
        LOG.warn(
            "An earlier overwrite left table '{}' as '{}'; it is renamed back.",
            table,
            names.old());
        return true;
      }
      sql.context().clock().sleep(StagingSql.POLL_MILLIS);
    }
  }

  private static boolean isBetweenRenames(StagingTables names, Set<String> tables) {
    boolean newRowsWait = tables.contains(names.staging()) || tables.contains(names.copy());
    return tables.contains(names.old()) && newRowsWait;
  }

  private static SfException undecided(StagingTables names, Set<String> left) {
    String fresh = left.contains(names.copy()) ? names.copy() : names.staging();
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("cannot overwrite table '%s': an earlier overwrite stopped between its two renames, so a"
             + " table of that name may be one that the server created for another writer. The old"
             + " rows and the definition are in table '%s', and that overwrite's rows in '%s';"
             + " these tables are left: %s. If the table is as you want it, drop them. %s")
            .formatted(names.table(), names.old(), fresh, left, names.howToFinish(fresh)));
  }

  /** Dropping the old table would delete its detached partitions from disk. */
  static void requireNoneDetached(StagingSql db, String table)
      throws SqlFailure, InterruptedException {
    List<Object> detached = db.detached(table);
    if (!detached.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("cannot overwrite table '%s', which would delete its detached partitions %s. The table"
               + " is unchanged. Move them out of its directory, or keep them by replacing a range,"
               + " as in INSERT INTO t REPLACE WHERE ts >= '1900-01-01'.")
              .formatted(table, Sql.abbreviate(detached.toString())));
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
    db.createFrom(table.name(), names.backup(), () -> db.atFloors(copy));
  }

  /**
   * Puts a table in the target's place.
   *
   * @param afterRename runs if the target has lost its name, if only for a moment
   */
  void commit(TableDescription finished, Runnable afterRename)
      throws SqlFailure, InterruptedException {
    staging = finished.name();
    RecordedTypes.renameTable(db.server(), finished, names.table());
    target.requireSame();
    read.requireSame(TimeRanges.all());
    db = db.briefly();
    TableSwap swap = new TableSwap(db.sql(), db.host(), names);
    Party fresh = new Party(staging, finished.id());
    // From here on, the write's tables may be the only tables that have the rows.
    remains.now(Remains.Kind.KEEP_TABLES);
    try {
      exchange(swap, new Party(names.old(), target.table().id()), fresh);
      Optional<Changed> changed = dropUnlessChanged(names.old());
      if (changed.isPresent()) {
        exchange(swap, fresh, changed.get().table);
        throw target.unchanged(
            "%s. The new rows, and any that others wrote just now, are in table '%s'"
                .formatted(changed.get().how, staging));
      }
      remains.now(Remains.Kind.DROP_ALL);
    } finally {
      swap.lateTables().forEach(this::settleLateTable);
      if (swap.hasRenamed()) {
        afterRename.run();
      }
    }
    LOG.info("Table '{}' was overwritten on {}", names.table(), db.host());
  }

  private void exchange(TableSwap swap, Party outgoing, Party incoming)
      throws InterruptedException {
    try {
      swap.exchange(outgoing, incoming);
    } catch (SqlFailure e) {
      boolean keepsOld = undo(swap, outgoing, incoming);
      throw new SfException(StagingSql.code(e), unfinished(swap, keepsOld, e.describe()), e);
    } catch (InterruptedException e) {
      boolean keepsOld = undo(swap, outgoing, incoming);
      LOG.error("{}", unfinished(swap, keepsOld, "interrupted"));
      throw e;
    }
  }

  /** Takes a failed exchange back. Returns whether that has left the name with the old rows. */
  private boolean undo(TableSwap swap, Party outgoing, Party incoming) throws InterruptedException {
    boolean undone = swap.undo(outgoing, incoming);
    return undone && incoming.name().equals(staging);
  }

  private String unfinished(TableSwap swap, boolean keepsOld, String why) {
    String where =
        keepsOld
            ? "The table keeps its old rows, and all new rows are in table '%s'".formatted(staging)
            : ("No row is lost: the new rows are in table '%s', and the old rows in '%s'. If one of"
                    + " these is gone, it has the table's name")
                .formatted(staging, names.old());
    String late =
        swap.lateTables().isEmpty()
            ? ""
            : ". Rows of other writers may be in tables whose names begin with '%s'"
                .formatted(staging + "_late");
    return "the last step of overwriting table '%s' failed on %s: %s. %s%s. %s"
        .formatted(names.table(), db.host(), why, where, late, names.howToFinish(staging));
  }

  /**
   * Drops the replaced table. That table could still change between the last check and the rename,
   * so the check is repeated. A table that has changed is returned, and not dropped.
   */
  private Optional<Changed> dropUnlessChanged(String old) {
    try {
      db.awaitApplied(old);
      TableDescription now = db.require(old);
      Optional<String> change =
          db.detached(old).isEmpty()
              ? change(now)
              : Optional.of("a partition was detached meanwhile");
      if (change.isPresent()) {
        return Optional.of(new Changed(new Party(old, now.id()), change.get()));
      }
      // After a crash, the new rows show only when they are replayed.
      db.awaitApplied(names.table());
      db.discard(old);
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      notes.accept("The old rows may still be in table '%s' (%s); drop it.".formatted(old, e));
    }
    return Optional.empty();
  }

  private Optional<String> change(TableDescription now) throws SqlFailure, InterruptedException {
    if (target.isAltered(now)) {
      return Optional.of(TargetTable.ALTERED);
    }
    return read.wasWritten(now.name()) ? Optional.of(ReadRows.WRITTEN) : Optional.empty();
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
              && db.readAtFloors(statement("SELECT 1 FROM %s LIMIT 1", late)).isEmpty();
      if (isEmpty) {
        db.drop(late);
        return;
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      LOG.debug("Cannot tell whether table '{}' is empty.", late, e);
    }
    notes.accept(
        ("Rows that another writer sent to table '%s' during the swap are in table '%s'. Copy them"
                + " with INSERT INTO ... SELECT if you need them, and drop that table.")
            .formatted(names.table(), late));
  }
}
