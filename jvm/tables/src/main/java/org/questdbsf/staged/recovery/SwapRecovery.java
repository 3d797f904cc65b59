package org.questdbsf.staged.recovery;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.claim.HeartbeatWatch;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.swap.SwapListing;
import org.questdbsf.swap.SwapNames;
import org.slf4j.Logger;

/**
 * Repairs a swap that stopped halfway. A swap replaces a table by two renames, between which the
 * name is free. A "late table" is one that the server has created for another writer in that time.
 */
public final class SwapRecovery {
  private static final Logger LOG = EscapingLogger.of(SwapRecovery.class);

  /** A running overwrite finishes both renames within this time. */
  private static final long SWAP_MILLIS = 2_000;

  private SwapRecovery() {}

  /**
   * Repairs an overwrite that has stopped between its two renames, after giving it {@code
   * SWAP_MILLIS} to go on. If the table's name is still free, the old table gets it back. If not,
   * the name may belong to a late table, whose definition a new write must not copy, so the user
   * must decide.
   *
   * @return whether the table exists
   * @throws SfException TABLE_MISMATCH if the user must decide
   */
  public static boolean recover(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    List<StagingTables> awaited = List.of();
    while (true) {
      Map<String, Long> ids = StagingTables.listTargetAndTemporaryTables(sql, host, table);
      boolean exists = ids.keySet().remove(table);
      Set<String> temporaryTables = ids.keySet();
      requireNoLegacySwap(table, ids);
      List<StagingTables> halfDoneSwaps =
          StagingTables.groupByWrite(table, temporaryTables).stream()
              .filter(names -> SwapNames.isBetweenRenames(names.staging(), temporaryTables))
              .toList();
      if (halfDoneSwaps.isEmpty()) {
        if (!exists) {
          warnOfLeftovers(
              new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS), table, temporaryTables);
        }
        return exists;
      }
      if (awaited.containsAll(halfDoneSwaps)) {
        if (exists || halfDoneSwaps.size() > 1) {
          throw userMustDecide(halfDoneSwaps.get(0), temporaryTables);
        }
        renameBack(sql, host, halfDoneSwaps.get(0).old(), table);
        return true;
      }
      SwapListing.await(sql, host, List.of(table), SWAP_MILLIS);
      awaited = halfDoneSwaps;
    }
  }

  /** A swap of release 0.3.0 is never repaired, because its tables' names could be a user's own. */
  private static void requireNoLegacySwap(String table, Map<String, Long> temporaryTableIds) {
    Optional<StagingTables> legacySwap = StagingTables.legacySwap(table, temporaryTableIds);
    if (legacySwap.isPresent()) {
      throw userMustDecide(legacySwap.get(), temporaryTableIds.keySet());
    }
  }

  /** Leaves out the tables of writes that may be running, such as one that creates the table. */
  private static void warnOfLeftovers(StagingSql db, String table, Set<String> tables)
      throws InterruptedException {
    Set<String> leftovers = new TreeSet<>(tables);
    for (StagingTables write : StagingTables.groupByWrite(table, tables)) {
      if (tables.contains(write.staging()) && mayBeRunning(db, write)) {
        leftovers.removeIf(name -> name.startsWith(write.staging()));
      }
    }
    if (!leftovers.isEmpty()) {
      WarningLog.warn(
          LOG,
          WarningCode.TEMPORARY_TABLE_LEFT,
          "Table '{}' does not exist, but overwrites of it may have left {}.",
          table,
          leftovers);
    }
  }

  /**
   * Each lookup of a missing table comes here, so a write with a recent heartbeat is not awaited. A
   * log without any transaction has no age, so that write is watched, but only once.
   */
  private static boolean mayBeRunning(StagingSql db, StagingTables write)
      throws InterruptedException {
    try {
      HeartbeatWatch heartbeats = new HeartbeatWatch(db);
      if (heartbeats.isLongSilent(write)) {
        return false;
      }
      return db.transactionCount(write.staging()) != 0
          || !db.sql().context().warnOnce().isFirst(SwapRecovery.class, write)
          || heartbeats.awaitFirstBeat(write);
    } catch (SqlFailure e) { // as when the write has just renamed its table
      LOG.debug("Cannot tell whether the write of table '{}' is running.", write.staging(), e);
      return !e.isDenied();
    }
  }

  private static void renameBack(SqlOverHttp sql, Endpoint host, String old, String table)
      throws SqlFailure, InterruptedException {
    sql.query(host, StagingTables.rename(old, table));
    WarningLog.warn(
        LOG,
        WarningCode.OVERWRITE_RECOVERED,
        "An earlier overwrite left table '{}' as '{}'; it is renamed back.",
        table,
        old);
  }

  private static SfException userMustDecide(StagingTables names, Set<String> left) {
    String fresh = left.contains(names.copy()) ? names.copy() : names.staging();
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("cannot overwrite table '%s': an earlier overwrite stopped between its two renames, so a"
             + " table of that name may be one that the server created for another writer. The old"
             + " rows and the definition are in table '%s', and that overwrite's rows in '%s';"
             + " these tables are left: %s. If the table is as you want it, drop them. %s")
            .formatted(names.target(), names.old(), fresh, left, names.howToFinish(fresh)));
  }
}
