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
 * A write's hold on some times of its table, which other writes respect while its {@link Heartbeat}
 * goes on. Once they take it for dead, they rename its {@link Claim}.
 *
 * <p>The write may only have stalled, so the server must refuse whatever it sends after that. An
 * insert reads the claim's table, and fails without it. A DROP PARTITION can read no table, so it
 * has a {@link #deadline} instead, which passes before anybody may take over. One thread at a time.
 *
 * <p>A write waits for another that has the same times. It also waits for one with other times if
 * either reads what it replaces, if a bound cuts a partition, or if the table has materialized
 * views.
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
  private Claim claim;
  private boolean stored = true;
  private boolean held;

  RangeLock(StagingSql db, TargetTable target, StagingTables names, Leftovers leftovers) {
    this.db = db;
    this.target = target;
    this.names = names;
    this.leftovers = leftovers;
  }

  /** Makes this a lock that others cannot see. It only waits for theirs. */
  void doWithoutClaim() {
    stored = false;
  }

  /** Each write stores its claim before it looks for others, so of two at least one gives way. */
  Claim take(SqlOverHttp.Statements<Claim> wanted) throws SqlFailure, InterruptedException {
    for (Wait wait = db.poll(); ; ) {
      claim = wanted.run();
      if (stored) {
        claim.store(db, names.ready());
      }
      List<Claim> rivals = rivals();
      if (rivals.isEmpty()) {
        held = stored;
        target.requireSame();
        return claim;
      }
      if (stored) {
        db.drop(names.ready());
      }
      while (!rivals.isEmpty()) {
        if (rivals.stream().noneMatch(rival -> rival.times().overlaps(claim.times()))) {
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

  /** Tells the next write what is about to be done, in case this one does not end. */
  void announce(Claim next) throws SqlFailure, InterruptedException {
    claim = next;
    if (stored) {
      claim.update(db, names.ready());
    }
  }

  /**
   * Announces a removal, and returns the server's time before which it is safe. The beat comes
   * before the look at the claim, and a write that takes over does these in the other order.
   */
  long deadline(Claim removal, boolean wasLate) throws SqlFailure, InterruptedException {
    if (wasLate && !stored) {
      throw new SfException(
          ErrorCode.CONNECT_FAILED, "the removal came too late, and others may have written since");
    }
    long beat = stored ? Heartbeat.beat(db, names.staging()) : db.nowMicros();
    announce(removal);
    return beat + Removal.LEASE_MICROS;
  }

  /** Whether another write is known to have taken over. */
  boolean wasLost() throws InterruptedException {
    try {
      return held && db.once().find(names.ready()).isEmpty();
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
