package org.questdbsf.staged.recovery;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.Numbering;

/**
 * The claims of dead writes whose staged rows the user may still need; see {@link Leftovers}. It
 * narrows or drops them as one write replaces their times. One thread at a time.
 */
public final class KeptClaims {
  private final StagingSql db;
  private final StagingTables own;
  private final Gaps gaps;
  private final Consumer<Warning> warnings;
  private final Map<StagingTables, Claim> claims = new LinkedHashMap<>();

  KeptClaims(StagingSql db, StagingTables own, Gaps gaps, Consumer<Warning> warnings) {
    this.db = db;
    this.own = own;
    this.gaps = gaps;
    this.warnings = warnings;
  }

  /** A copy, so that the caller may drop claims while it iterates. */
  List<StagingTables> writes() {
    return List.copyOf(claims.keySet());
  }

  /** Null if that write has no kept claim. */
  Claim of(StagingTables other) {
    return claims.get(other);
  }

  void clear() {
    claims.clear();
  }

  /** Remembers a kept claim, unless the user has given up the kept rows by dropping their table. */
  void load(StagingTables other) throws SqlFailure, InterruptedException {
    Optional<Claim> claim = Claim.load(db, other.keptClaimTable(), other.staging());
    if (claim.isPresent() && db.find(other.staging()).isPresent()) {
      claims.put(other, claim.get());
    } else {
      dropTables(other);
    }
  }

  /** Refuses to let a write read times that a dead write has left with a part of their rows. */
  public void requireNoHalfFinishedWrite(TargetTable target, TimeRanges read)
      throws SqlFailure, InterruptedException {
    gaps.requireNoneIn(read, /* replaced= */ TimeRanges.none());
    for (Claim claim : claims.values()) {
      boolean removesReadRows = claim.removesRows() && claim.times().overlaps(read);
      if (!removesReadRows) {
        continue;
      }
      long present = db.counts().count(target.table(), claim.times());
      boolean isAllOldOrAllNew =
          !claim.isRewrite()
              && (present == claim.rowCountBefore() || present == claim.rows().count());
      if (!isAllOldOrAllNew) {
        throw Obstacle.of(
            ("this write reads the table, whose rows %s may be incomplete, because an earlier write"
                 + " stopped while it replaced them. Its new rows are in table '%s'. Copy what is"
                 + " missing, and drop that table")
                .formatted(claim.times(), claim.rows().staging()));
      }
    }
  }

  /** Such tables are no leftovers, and have a warning of their own. */
  boolean holdsMissingRows(StagingTables other) throws SqlFailure, InterruptedException {
    Claim claim = claims.get(other);
    if (claim == null || claim.isRewrite() || !claim.begun()) {
      return gaps.of(other).isPresent();
    }
    TableDescription table = db.find(own.target()).orElse(null);
    Optional<Warning> warning =
        table == null || !claim.identity().equals(table.identity())
            ? Optional.empty()
            : UnfinishedRewrite.ofWholePartitions(db, table, claim);
    warning.ifPresent(warnings);
    return warning.isPresent();
  }

  /**
   * Call this before a write replaces every row of these times. If it then fails halfway, no later
   * write adds the kept rows to its new ones.
   */
  public void holdBackKeptRows(TimeRanges replaced) throws SqlFailure, InterruptedException {
    for (Map.Entry<StagingTables, Claim> kept : claims.entrySet()) {
      Claim marked = kept.getValue().supersededIn(replaced);
      if (marked.equals(kept.getValue())) {
        continue;
      }
      try {
        marked.update(db, kept.getKey().keptClaimTable());
      } catch (SqlFailure e) {
        if (!e.isDenied()) { // such a user can still replace the rows, and is warned afterwards
          throw e;
        }
      }
    }
  }

  /** Makes sure that no later write restores kept rows of the replaced times. Never throws. */
  public void giveUpKeptRows(TimeRanges replaced) {
    for (StagingTables other : writes()) {
      try {
        narrowOrDrop(other, replaced);
      } catch (SqlFailure | InterruptedException | SfException e) {
        StagingSql.keepInterrupt(e);
        warnings.accept(
            new Warning(
                WarningCode.OVERWRITE_UNFINISHED,
                "Table '%s' keeps rows that this write has replaced in table '%s', and a later overwrite or DELETE may restore them (%s). To prevent that, run this write again."
                    .formatted(other.staging(), own.target(), e)));
      }
    }
  }

  private void narrowOrDrop(StagingTables other, TimeRanges replaced)
      throws SqlFailure, InterruptedException {
    Claim claim = claims.get(other);
    TimeRanges left = claim.times().minus(replaced);
    if (left.isEmpty()) {
      dropTables(other);
    } else if (claim.isRewrite() && claim.times().overlaps(replaced)) {
      TableDescription staging = db.require(other.staging());
      if (db.counts().countFrom(claim.rows().stagingFromClause(staging, left)) == 0) {
        dropTables(other);
        return;
      }
      TimeRanges rewritten = claim.rewritten().minus(replaced);
      claim
          .asRewrite(left, claim.rowCountBefore(), claim.rows(), claim.views(), rewritten)
          .update(db, other.keptClaimTable());
      Optional<Gap> rest = gaps.of(other).map(gap -> gap.without(replaced));
      gaps.put(other, rest.filter(gap -> !gap.times().isEmpty()).orElse(null));
    }
  }

  /** A server's crash can lose the claim that says so, and keep the drop of the partitions. */
  boolean mayHoldOnlyCopy(StagingTables other, TableDescription staging)
      throws SqlFailure, InterruptedException {
    TableDescription table = db.find(own.target()).orElse(null);
    if (table == null || table.designated().isEmpty()) {
      return staging.columns().containsKey(Numbering.COLUMN)
          && db.counts().count(staging, Numbering.survivorsIn(TimeRanges.all())) > 0;
    }
    Optional<Gap> gap = SurvivorRecovery.findUnclaimed(db, table, staging);
    gaps.put(other, gap.orElse(null));
    return gap.isPresent();
  }

  void dropTables(StagingTables other) throws SqlFailure, InterruptedException {
    // The backup holds the target's old rows. Without a loaded claim, nothing shows that those
    // were replaced, so the backup stays.
    boolean hasClaim = claims.containsKey(other);
    gaps.put(other, null);
    if (hasClaim) {
      db.dropWithRecordedTypes(other.backup());
    }
    TableDescription staging = db.find(other.staging()).orElse(null);
    if (staging != null && (hasClaim || !mayHoldOnlyCopy(other, staging))) {
      db.dropWithRecordedTypes(other.staging());
    }
    db.drop(other.keptClaimTable());
    claims.remove(other);
  }
}
