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
 * A write's hold on some times of its table, which other writes respect while the holder's {@link
 * Heartbeat} goes on. A write that takes the holder for dead renames the holder's {@link Claim}.
 *
 * <p>The holder may only have stalled, so the server must refuse whatever the holder sends after
 * that. An insert reads the claim's table, and fails if that table is gone. A DROP PARTITION can
 * read no table, so it has a {@link #deadline} instead, which passes before anybody may take over.
 * One thread at a time.
 *
 * <p>Two writes to the same times take turns. So do two writes to different times if either reads
 * what it replaces, if a bound cuts a partition, or if the table has materialized views.
 *
 * <p>A DELETE that may create no table has no claim, and so has only the deadline. A table without
 * a WAL or without partitions is truncated, which takes no deadline.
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
   * least one gives way.
   */
  Claim take(SqlOverHttp.Statements<Claim> wanted) throws SqlFailure, InterruptedException {
    Wait wait = db.poll();
    while (true) {
      claim = wanted.run();
      if (storesClaim) {
        claim.store(db, names.claimTable());
      }
      List<Claim> rivals = rivals();
      if (rivals.isEmpty()) {
        held = storesClaim;
        target.requireSame();
        return claim;
      }
      if (storesClaim) {
        db.drop(names.claimTable());
      }
      while (!rivals.isEmpty()) {
        boolean wantSameTimes =
            rivals.stream().anyMatch(rival -> rival.times().overlaps(claim.times()));
        if (!wantSameTimes) {
          wait.extend(); // a queue of writes to other times is no fault
        } else if (wait.isOver()) {
          throw target.unchanged("another write is still replacing its rows " + claim.times());
        }
        db.clock().sleep(ThreadLocalRandom.current().nextLong(MAX_PAUSE_MILLIS));
        rivals = rivals();
      }
    }
  }

  private List<Claim> rivals() throws SqlFailure, InterruptedException {
    return leftovers.recover().stream().filter(claim::excludes).toList();
  }

  /** Tells the next write what is about to be done, in case this write dies. */
  void announce(Claim next) throws SqlFailure, InterruptedException {
    claim = next;
    if (storesClaim) {
      claim.update(db, names.claimTable());
    }
  }

  /**
   * Announces a removal, and returns the server's time before which the removal is safe. The holder
   * beats and then touches the claim. A write that takes over renames the claim and then looks for
   * a beat. So at least one of the two writes notices its rival.
   */
  long deadline(Claim removal, boolean wasLate) throws SqlFailure, InterruptedException {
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
  SfException lost(Exception cause) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("this write to table '%s' was silent for more than %s seconds, so another has taken over,"
                + " and the server has refused what this one sent afterwards. Unless that other"
                + " write was its retry, run it again.")
            .formatted(names.table(), Heartbeat.SILENCE_MILLIS / 1000),
        cause);
  }
}
