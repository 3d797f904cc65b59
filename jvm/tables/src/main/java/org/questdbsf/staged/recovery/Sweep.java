package org.questdbsf.staged.recovery;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.HeartbeatWatch;
import org.questdbsf.staged.request.ReadMark;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.rows.Numbering;
import org.slf4j.Logger;

/**
 * Drops the tables of dead writes that hold no claim, once a write has succeeded; see {@link
 * Leftovers}, which tells it what the recovery has seen. One thread at a time.
 */
public final class Sweep {
  private static final Logger LOG = EscapingLogger.of(Leftovers.class);

  private final StagingSql db;
  private final StagingTables own;
  private final HeartbeatWatch heartbeats;
  private final Gaps gaps;
  private final KeptClaims kept;

  /** The writes whose claims were taken over and dropped. */
  private final Set<StagingTables> dead = new HashSet<>();

  /** The writes that have shown a heartbeat while they held a claim. */
  private final Set<StagingTables> alive = new HashSet<>();

  /** Whether any pass has found a table of another write. If not, there is nothing to sweep. */
  private boolean foundAny;

  Sweep(StagingSql db, StagingTables own, HeartbeatWatch heartbeats, Gaps gaps, KeptClaims kept) {
    this.db = db;
    this.own = own;
    this.heartbeats = heartbeats;
    this.gaps = gaps;
    this.kept = kept;
  }

  void noteTables(Set<String> ofOthers) {
    foundAny |= !ofOthers.isEmpty();
  }

  void noteAlive(StagingTables other) {
    alive.add(other);
  }

  void noteSilent(StagingTables other) {
    alive.remove(other);
  }

  void noteDropped(StagingTables other) {
    dead.add(other);
  }

  /**
   * After a write has replaced every row of these times, drops the tables that nobody needs.
   * Returns a warning about those that remain. Never throws, because the write has succeeded.
   */
  public Optional<Warning> afterSuccess(TimeRanges replaced) {
    try {
      Set<String> left = sweep(replaced);
      gaps.warnOutside(replaced);
      if (!left.isEmpty()) {
        return Optional.of(
            new Warning(
                WarningCode.TEMPORARY_TABLE_LEFT,
                "Other writes to table '%s' may have left the tables %s. Unless one is still running, drop them when you no longer need their rows."
                    .formatted(own.target(), left)));
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      LOG.info(
          "The next write to table '{}' looks for staging tables again ({}).",
          own.target(),
          e.toString());
    }
    return Optional.empty();
  }

  /** Returns the tables that remain, except those of writes that were seen running. */
  private Set<String> sweep(TimeRanges replaced) throws SqlFailure, InterruptedException {
    if (!foundAny) {
      return Set.of();
    }
    Set<String> tables = own.listOthersTables(db.sql(), db.host());
    Set<String> running = new HashSet<>();
    for (StagingTables other : heartbeats.observed()) {
      if (kept.of(other) != null) {
        continue;
      }
      boolean hasClaim =
          other.claimIn(tables).isPresent() || tables.contains(other.keptClaimTable());
      if (hasClaim) {
        continue;
      }
      running.addAll(sweepUnclaimed(other, tables, replaced));
    }
    Set<String> left = own.listOthersTables(db.sql(), db.host());
    left.removeAll(running);
    for (StagingTables other : StagingTables.groupByWrite(own.target(), Set.copyOf(left))) {
      if (wasActive(other, left) || kept.holdsMissingRows(other) || beatsSoon(other, left)) {
        left.removeIf(name -> name.startsWith(other.staging()));
      }
    }
    return left;
  }

  /** This write may have taken less time than lies between two beats of the other. */
  private boolean beatsSoon(StagingTables other, Set<String> tables)
      throws SqlFailure, InterruptedException {
    if (dead.contains(other)
        || tables.contains(other.keptClaimTable())
        || !tables.contains(other.staging())) {
      return false;
    }
    try {
      return !heartbeats.isLongSilent(other)
          && !heartbeats.waitAndSeeIfDead(other, other.staging());
    } catch (SqlFailure e) {
      return db.find(other.staging()).isEmpty(); // that write has just ended
    }
  }

  /** Whether another write has begun, taken a lock or shown a heartbeat since this one looked. */
  private boolean wasActive(StagingTables other, Set<String> tables)
      throws SqlFailure, InterruptedException {
    if (dead.contains(other) || tables.contains(other.keptClaimTable())) {
      return false;
    }
    return !heartbeats.observed().contains(other)
        || alive.contains(other)
        || other.claimIn(tables).isPresent()
        || (tables.contains(other.staging()) && heartbeats.hasBeaten(other));
  }

  /**
   * Drops the obsolete tables of a write that has no claim, if it is dead. Returns the tables that
   * were spared because it is running.
   */
  private Set<String> sweepUnclaimed(StagingTables other, Set<String> tables, TimeRanges replaced)
      throws SqlFailure, InterruptedException {
    Set<String> running = new HashSet<>();
    for (String name : other.dataTables()) {
      if (!tables.contains(name) || !isObsolete(other, name, replaced)) {
        continue;
      }
      boolean isDead = dead.contains(other) || heartbeats.waitAndSeeIfDead(other, name);
      if (isDead) {
        WarningLog.warn(
            LOG,
            WarningCode.OVERWRITE_RECOVERED,
            "Dropping table '{}', which a dead write to table '{}' has left.",
            name,
            own.target());
        db.dropWithRecordedTypes(name);
        ReadMark.dropOf(db, other);
        db.dropWithRecordedTypes(other.values());
      } else {
        running.add(name);
      }
    }
    return running;
  }

  /** Whether nobody needs the rows of a leftover table. */
  private boolean isObsolete(StagingTables other, String name, TimeRanges replaced)
      throws SqlFailure, InterruptedException {
    // A log that is not applied may hide rows, and the removal of a column.
    if (!db.awaitApplied(name)) {
      return false;
    }
    TableDescription table = db.findAfterReplay(name).orElse(null);
    if (table == null) {
      return false;
    }
    // A staging table loses its column of row numbers before it is renamed to become the target.
    boolean wasNeverTheTarget = table.columns().containsKey(Numbering.COLUMN);
    if (wasNeverTheTarget) {
      return replaced.equals(TimeRanges.all()) || !kept.mayHoldOnlyCopy(other, table);
    }
    // A former target may hold rows of other writers, also in detached partitions.
    boolean isReplacedOrEmpty =
        replaced.equals(TimeRanges.all()) || db.counts().count(table, TimeRanges.all()) == 0;
    return isReplacedOrEmpty && db.detached(name).isEmpty();
  }
}
