package org.questdbsf.staged.recovery;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.claim.HeartbeatWatch;
import org.questdbsf.staged.request.ReadMark;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.request.StagingTables;

/**
 * Recovers and cleans up after other staged writes to the same target table. A staged write
 * collects its rows in a temporary staging table and then moves them to the target, so a crash
 * leaves tables behind, and perhaps a target that lacks rows.
 *
 * <ul>
 *   <li>A write's <i>claim</i> is a small table that locks the time ranges which the write changes,
 *       and describes the change.
 *   <li>A live write has a <i>heartbeat</i>: it regularly logs an empty transaction in its staging
 *       table. A write is <i>dead</i> once that log has not grown for {@code
 *       Heartbeat.SILENCE_MILLIS}.
 *   <li>To <i>take over</i> is to rename a dead write's claim, which locks that write out, and then
 *       to finish its work.
 *   <li>A claim is <i>kept</i> after a takeover if the user may still need the staged rows. A kept
 *       claim locks nothing. If it is that of a rewrite, each later write compares the tables
 *       again.
 * </ul>
 *
 * <p>The tables of a dead write are dropped only when their rows are in the target, have been
 * replaced, or were never complete. Each write is identified by its {@link StagingTables}, the
 * names of its tables. This class recovers. What it finds is then used by {@link KeptClaims},
 * {@link RerunCheck} and {@link Sweep}. One thread at a time.
 */
public final class Leftovers {
  private final StagingSql db;
  private final StagingTables own;
  private final RowSet removed; // null unless the write has a condition
  private final Consumer<Warning> warnings;

  private final HeartbeatWatch heartbeats;
  private final Gaps gaps;
  private final KeptClaims kept;
  private final Sweep sweep;

  /** The dead writes whose survivors this write has compared with the target. */
  private final Set<StagingTables> compared = new HashSet<>();

  public Leftovers(StagingSql db, StagedRequest request, Consumer<Warning> warnings) {
    this.db = db;
    this.own = request.names();
    this.removed = request.replaced().condition().orElse(null);
    Set<Warning> given = new HashSet<>(); // a takeover and the sweep may find the same
    this.warnings =
        warning -> {
          if (given.add(warning)) {
            warnings.accept(warning);
          }
        };
    this.gaps = new Gaps(db, warnings);
    this.heartbeats = new HeartbeatWatch(db);
    this.kept = new KeptClaims(db, own, gaps, this.warnings);
    this.sweep = new Sweep(db, own, heartbeats, gaps, kept);
  }

  /** The kept claims that the last recovery has found. */
  public KeptClaims kept() {
    return kept;
  }

  /** The cleanup after this write has succeeded. */
  public Sweep sweep() {
    return sweep;
  }

  /** The check of an atomic append against the kept claims. */
  public RerunCheck reruns() {
    return new RerunCheck(db, kept, warnings);
  }

  /**
   * Finishes what dead writes have begun to do to the table, and returns the claims of live writes.
   * Throws if this write's condition overlaps survivors that could not be restored.
   */
  public List<Claim> recoverAndListLiveClaims() throws SqlFailure, InterruptedException {
    while (true) {
      Optional<List<Claim>> live = recoveryPass();
      if (live.isPresent() && !reopenAny(live.get())) {
        if (removed != null) {
          requireNoGapIn(removed.times(), removed.wholeTimes());
        }
        return live.get();
      }
    }
  }

  /** Whether the target still lacks survivors that could not be restored. */
  public boolean leavesGap() {
    return !gaps.isEmpty();
  }

  /**
   * Throws if a write would change a partition whose survivors could not be restored, and warns of
   * those in other partitions.
   *
   * @param changed the times whose rows the write may change
   * @param whole the times of which it replaces every row
   */
  public void requireNoGapIn(TimeRanges changed, TimeRanges whole)
      throws SqlFailure, InterruptedException {
    gaps.requireNoneIn(changed, whole);
    gaps.warnOutside(whole);
  }

  /**
   * Compares the kept rewrites with the target, because the user may have followed the advice.
   * Returns whether it has taken one over, which asks for another pass.
   */
  private boolean reopenAny(List<Claim> live) throws SqlFailure, InterruptedException {
    for (StagingTables other : kept.writes()) {
      Claim claim = kept.of(other);
      if (!claim.isRewrite() || compared.contains(other)) {
        continue;
      }
      db.awaitApplied(own.target());
      TableDescription table = db.find(own.target()).orElse(null);
      if (table == null || !claim.identity().equals(table.identity())) {
        continue;
      }
      db.awaitApplied(other.staging());
      SurvivorRecovery recovery = SurvivorRecovery.of(db, table, claim, removed).orElse(null);
      if (recovery == null) {
        continue;
      }
      // The partitions of a running write may be empty for a moment.
      if (live.stream().anyMatch(running -> running.times().overlaps(claim.times()))) {
        gaps.put(other, recovery.unchanged(Gap.Cause.kept(/* hasSurvivors= */ true)).gap());
        continue;
      }
      SurvivorRecovery.Verdict verdict = recovery.inspect();
      if (claim.isSuperseded() && (verdict.canInsert() || verdict.gap() != null)) {
        verdict = recovery.unchanged(Gap.Cause.superseded(claim));
      } else if (verdict.canInsert() && recovery.wasKeptByEarlierRelease(other.keptClaimTable())) {
        verdict = recovery.unchanged(Gap.Cause.keptByEarlierRelease());
      }
      if (verdict.canInsert() || !verdict.remainder().equals(claim)) {
        try {
          if (takeover(other).reopen(() -> hasNoRival(other, claim))) {
            compared.add(other);
          }
          return true;
        } catch (SqlFailure e) {
          if (!e.isDenied()) {
            throw e;
          }
          // A user who may not rename tables can still delete other times.
          verdict = verdict.canInsert() ? recovery.unchanged(Gap.Cause.rejected(e)) : verdict;
        }
      }
      gaps.put(other, verdict.gap());
      compared.add(other);
    }
    return false;
  }

  /** Whether no third write holds a claim on these times. Waits for none. */
  private boolean hasNoRival(StagingTables deadWrite, Claim keptClaim)
      throws SqlFailure, InterruptedException {
    Set<String> tables = own.listOthersTables(db.sql(), db.host());
    for (StagingTables other : StagingTables.groupByWrite(own.target(), tables)) {
      String name = other.equals(deadWrite) ? null : other.claimIn(tables).orElse(null);
      if (name != null
          && Claim.load(db, name, other.staging())
              .filter(claim -> claim.times().overlaps(keptClaim.times()))
              .isPresent()) {
        return false;
      }
    }
    return true;
  }

  private Takeover takeover(StagingTables other) {
    return new Takeover(db, heartbeats, other, removed, gaps, warnings);
  }

  /**
   * Looks once at each other write, and returns the live claims. Blocks until each claim's holder
   * shows a heartbeat or is found dead. An empty result asks for another pass: the tables have
   * changed meanwhile, or another write is finishing a dead write.
   */
  private Optional<List<Claim>> recoveryPass() throws SqlFailure, InterruptedException {
    Set<String> tables = own.listOthersTables(db.sql(), db.host());
    sweep.noteTables(tables);
    kept.clear(); // another write may have narrowed or dropped them
    List<Claim> live = new ArrayList<>();
    for (StagingTables other : StagingTables.groupByWrite(own.target(), tables)) {
      if (!heartbeats.observed().contains(other)) {
        heartbeats.observe(other);
      }
      String currentClaimName = other.claimIn(tables).orElse(null);
      if (currentClaimName == null) {
        if (tables.contains(other.keptClaimTable())) {
          kept.load(other);
        }
        continue;
      }
      if (heartbeats.waitAndSeeIfDead(other, currentClaimName)) {
        takeOver(other, currentClaimName);
        return Optional.empty();
      }
      sweep.noteAlive(other);
      heartbeats.observe(other); // so that the next pass waits for a new beat
      String originalClaimName = other.claimTable();
      Optional<Claim> claim = Claim.load(db, originalClaimName, other.staging());
      if (claim.isEmpty()) { // released, not yet filled, or renamed by a takeover
        return Optional.empty();
      }
      live.add(claim.get());
    }
    gaps.retain(Set.copyOf(kept.writes()));
    return Optional.of(live);
  }

  private void takeOver(StagingTables other, String currentClaimName)
      throws SqlFailure, InterruptedException {
    sweep.noteSilent(other);
    Takeover.Result result = takeover(other).run(currentClaimName);
    if (result == Takeover.Result.DROPPED) {
      sweep.noteDropped(other);
    } else if (result == Takeover.Result.KEPT) {
      compared.add(other);
    }
    ReadMark.dropOf(db, other);
    db.dropWithRecordedTypes(other.values());
  }
}
