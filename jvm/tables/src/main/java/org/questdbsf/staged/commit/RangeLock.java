package org.questdbsf.staged.commit;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.claim.Heartbeat;
import org.questdbsf.staged.ending.Ending;
import org.questdbsf.staged.recovery.Leftovers;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;

/**
 * A lock on time ranges of a table, which keeps overwrites, DELETEs and atomic appends of different
 * processes apart. The holder stores a {@link Claim}, a small table on the server that names the
 * ranges, and shows that it is alive by a {@link Heartbeat}. A rival is a live write whose claim
 * conflicts with this one. {@code StagedWrite.close} releases the lock by dropping the claim.
 *
 * <p>Claims conflict if their ranges overlap, unless both are appends. Some overwrites and DELETEs
 * also keep out those of other ranges; {@link LockedTimes} says which.
 *
 * <p>If the heartbeat stops, another write takes over by renaming the claim's table. The holder may
 * only have stalled, so the server must refuse whatever the holder sends after that. An insert
 * reads the claim's table, and fails if that table is gone. A DROP PARTITION can read no table, so
 * it gets a deadline from {@link #saveClaimBeforeDrop} instead, which passes before anybody may
 * take over.
 *
 * <p>Two cases have less protection. A DELETE may store no claim, as when its login may not create
 * tables, and then has only the deadline. TRUNCATE, which is used for a table without a write-ahead
 * log or without partitions, cannot carry a deadline.
 *
 * <p>One thread at a time.
 */
final class RangeLock implements Ending.Lookup {
  private static final long MAX_PAUSE_MILLIS = 1_000;

  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables names;
  private final Leftovers leftovers;

  /** The write's latest claim; null before {@link #take}. */
  private Claim claim;

  /** Whether the claim is kept in a table, where other writes can see it. */
  private boolean storesClaim = true;

  /** Stays true after a takeover; see {@link #wasLost}. */
  private boolean acquiredWithClaim;

  RangeLock(StagingSql db, TargetTable target, StagingTables names, Leftovers leftovers) {
    this.db = db;
    this.target = target;
    this.names = names;
    this.leftovers = leftovers;
  }

  /** Hides this lock from other writes. This write still waits for their locks. */
  void disableStoredClaim() {
    storesClaim = false;
  }

  /**
   * Waits for the lock. Each write stores its claim before looking for rivals, so of two rivals at
   * least one gives way: it drops its claim, waits, and tries again.
   *
   * @param buildClaim builds the claim anew for each try, because a claim may hold a row count
   */
  Claim take(SqlOverHttp.Statements<Claim> buildClaim) throws SqlFailure, InterruptedException {
    Wait wait = db.newWait();
    while (true) {
      claim = buildClaim.run();
      if (storesClaim) {
        claim.store(db, names.claimTable());
      }
      List<Claim> rivals = recoverDeadAndFindRivals();
      if (rivals.isEmpty()) {
        acquiredWithClaim = storesClaim;
        target.requireSameDefinition(); // the table may have been altered meanwhile
        return claim;
      }
      if (storesClaim) {
        db.drop(names.claimTable());
      }
      awaitRivals(rivals, wait);
    }
  }

  /**
   * Polls until no rival is left. The pauses are random, so that two waiting writes do not collide
   * again.
   */
  private void awaitRivals(List<Claim> found, Wait wait) throws SqlFailure, InterruptedException {
    List<Claim> rivals = found;
    while (!rivals.isEmpty()) {
      boolean wantSameTimes =
          rivals.stream().anyMatch(rival -> rival.times().overlaps(claim.times()));
      if (!wantSameTimes) {
        wait.extend(); // only waiting for the same times counts towards the timeout
      } else if (wait.isOver()) {
        throw Obstacle.conflict("another write is still replacing its rows " + claim.times());
      }
      db.clock().sleep(ThreadLocalRandom.current().nextLong(MAX_PAUSE_MILLIS));
      List<Claim> earlier = rivals;
      rivals = recoverDeadAndFindRivals();
      if (!writesOf(rivals).containsAll(writesOf(earlier))) {
        wait.extend(); // the queue moves, however long it is
      }
    }
  }

  private static List<String> writesOf(List<Claim> claims) {
    return claims.stream().map(other -> other.rows().staging()).toList();
  }

  /** Returns the conflicting claims of live writes, after finishing the work of dead ones. */
  private List<Claim> recoverDeadAndFindRivals() throws SqlFailure, InterruptedException {
    return leftovers.recoverAndListLiveClaims().stream().filter(claim::excludes).toList();
  }

  /** Tells the next write what is about to be done, in case this write dies. */
  void saveClaim(Claim next) throws SqlFailure, InterruptedException {
    claim = next;
    if (storesClaim) {
      claim.update(db, names.claimTable());
    }
  }

  /**
   * The start of a FROM clause that yields one row until the next {@link #fence}, and then none.
   */
  String guard() throws SqlFailure, InterruptedException {
    String table = Sql.identifier(names.claimTable());
    return "(SELECT 1 FROM (SELECT count() n FROM %s) WHERE n = %s) f CROSS JOIN "
        .formatted(table, db.counts().countFrom(table));
  }

  /** Keeps delayed statements with an earlier {@link #guard} from storing rows. */
  void fence() throws SqlFailure, InterruptedException {
    db.nowMicros(); // waits out an outage
    claim.updateOnce(db, names.claimTable()); // a delayed copy would fence the next statement
  }

  /**
   * Stores the claim for a DROP PARTITION, and returns the server's time, in microseconds, before
   * which that statement is safe. The holder beats and then updates the claim. A write that takes
   * over renames the claim and then looks for a beat. So at least one of the two notices the other.
   *
   * @param wasLate whether an earlier try of the statement has missed its deadline
   */
  long saveClaimBeforeDrop(Claim removal, boolean wasLate) throws SqlFailure, InterruptedException {
    // Without a stored claim nobody has waited for this write, so a retry could remove their rows.
    if (wasLate && !storesClaim) {
      throw Obstacle.of(
          ErrorCode.CONNECT_FAILED, "the removal came too late, and others may have written since");
    }
    long beatMicros = storesClaim ? Heartbeat.beat(db, names.staging()) : db.nowMicros();
    saveClaim(removal);
    // The lease is shorter than the silence that allows a takeover.
    return beatMicros + Removal.LEASE_MICROS;
  }

  @Override
  public boolean hasLostStagedRows() {
    try {
      return claim != null
          && claim.rows().count() > 0
          && !claim.rows().areAllStillStaged(db.withoutRetries(), target.table());
    } catch (SqlFailure | InterruptedException | SfException unknown) {
      return false;
    }
  }

  @Override
  public boolean wasLost() {
    try {
      return acquiredWithClaim && db.withoutRetries().find(names.claimTable()).isEmpty();
    } catch (SqlFailure | InterruptedException unknown) {
      StagingSql.keepInterrupt(unknown);
      return false;
    }
  }
}
