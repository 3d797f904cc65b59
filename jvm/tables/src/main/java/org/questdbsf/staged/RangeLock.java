package org.questdbsf.staged;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;
import org.questdbsf.staged.server.StagingSql;

/**
 * A lock on time ranges of a table, which keeps overwrites, DELETEs and atomic appends of different
 * processes apart. The holder stores a {@link Claim}, a small table on the server that names the
 * ranges, and shows that it is alive by a {@link Heartbeat}. A rival is a live write whose claim
 * conflicts with this one. {@link StagedWrite#close} releases the lock by dropping the claim.
 *
 * <p>Claims conflict if their times overlap, unless both are appends. Two writes that replace
 * different times also take turns if either reads what it replaces or has a bound inside a
 * partition, or if the table has materialized views.
 *
 * <p>If the heartbeat stops, another write takes over by renaming the claim's table. The holder may
 * only have stalled, so the server must refuse whatever the holder sends after that. An insert
 * reads the claim's table, and fails if that table is gone. A DROP PARTITION can read no table, so
 * it gets a deadline from {@link #announceRemoval} instead, which passes before anybody may take
 * over.
 *
 * <p>Two cases have less protection. A DELETE that cannot create tables stores no claim, and so has
 * only the deadline. A table without a write-ahead log or without partitions is truncated, which
 * takes no deadline.
 *
 * <p>One thread at a time.
 */
final class RangeLock {
  private static final long MAX_PAUSE_MILLIS = 1_000;

  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables names;
  private final Leftovers leftovers;

  /** The write's latest claim; null before {@link #take}. */
  private Claim claim;

  /** Whether the claim is kept in a table, where other writes can see it. */
  private boolean storesClaim = true;

  /**
   * Whether the lock was taken with a stored claim. Stays true after a takeover; see {@link
   * #wasLost}.
   */
  private boolean held;

  RangeLock(StagingSql db, TargetTable target, StagingTables names, Leftovers leftovers) {
    this.db = db;
    this.target = target;
    this.names = names;
    this.leftovers = leftovers;
  }

  /** Hides this lock from other writes. This write still waits for their locks. */
  void doWithoutClaim() {
    storesClaim = false;
  }

  /**
   * Waits for the lock. Each write stores its claim before looking for rivals, so of two rivals at
   * least one gives way: it drops its claim, waits, and tries again.
   *
   * @param wanted builds the claim anew for each try, because a claim may hold a row count
   */
  Claim take(SqlOverHttp.Statements<Claim> wanted) throws SqlFailure, InterruptedException {
    Wait wait = db.poll();
    while (true) {
      claim = wanted.run();
      if (storesClaim) {
        claim.store(db, names.claimTable());
      }
      List<Claim> rivals = findRivals();
      if (rivals.isEmpty()) {
        held = storesClaim;
        target.requireSame(); // the table may have been altered meanwhile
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
        throw target.unchanged("another write is still replacing its rows " + claim.times());
      }
      db.clock().sleep(ThreadLocalRandom.current().nextLong(MAX_PAUSE_MILLIS));
      rivals = findRivals();
    }
  }

  /** Returns the conflicting claims of live writes, after finishing the work of dead ones. */
  private List<Claim> findRivals() throws SqlFailure, InterruptedException {
    return leftovers.recoverAndListLiveClaims().stream().filter(claim::excludes).toList();
  }

  /** Tells the next write what is about to be done, in case this write dies. */
  void announce(Claim next) throws SqlFailure, InterruptedException {
    claim = next;
    if (storesClaim) {
      claim.update(db, names.claimTable());
    }
  }

  /**
   * Stores the claim for a DROP PARTITION, and returns the server's time, in microseconds, before
   * which that statement is safe. The holder beats and then updates the claim. A write that takes
   * over renames the claim and then looks for a beat. So at least one of the two notices the other.
   *
   * @param wasLate whether an earlier try of the statement has missed its deadline
   */
  long announceRemoval(Claim removal, boolean wasLate) throws SqlFailure, InterruptedException {
    if (wasLate && !storesClaim) {
      throw new SfException(
          ErrorCode.CONNECT_FAILED, "the removal came too late, and others may have written since");
    }
    long beat = storesClaim ? Heartbeat.beat(db, names.staging()) : db.nowMicros();
    announce(removal);
    return beat + Removal.LEASE_MICROS;
  }

  /** Whether another write is known to have taken over. */
  boolean wasLost() throws InterruptedException {
    try {
      return held && db.once().find(names.claimTable()).isEmpty();
    } catch (SqlFailure unknown) {
      return false;
    }
  }

  /** The error of a write that {@link #wasLost}. */
  SfException lostError(Exception cause) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("this write to table '%s' was silent for more than %s seconds, so another has taken over,"
                + " and the server has refused what this one sent afterwards. Unless that other"
                + " write was its retry, run it again.")
            .formatted(names.table(), Heartbeat.SILENCE_MILLIS / 1000),
        cause);
  }
}
