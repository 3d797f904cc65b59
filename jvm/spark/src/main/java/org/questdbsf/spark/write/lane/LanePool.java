package org.questdbsf.spark.write.lane;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import javax.annotation.Nullable;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentBudget;

/**
 * Lends {@linkplain org.questdbsf.spark lanes} to the tasks of one executor that have the same
 * settings, and closes lanes that are idle or have failed. If {@code max_lanes} are in use, a task
 * waits interruptibly. Thread-safe.
 *
 * <p>A lane's log is drained when the server has acknowledged all its frames.
 *
 * <p>With a slot, a task commits as soon as its rows are on disk. So a lane may still be sending,
 * and may fail, after its task has ended. The pool then throws that error at the next borrower.
 */
public final class LanePool {
  private static final long LANE_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long POOL_UNUSED_NANOS = TimeUnit.HOURS.toNanos(1);

  private final int maxLanes;
  private final LaneOpener opener;
  private final PoolHistory history;
  private final LaneLog log;
  private final Housekeeper housekeeper;
  private final Clock clock;

  /** Guards all fields below. A lane is in exactly one of idle, lent, retired and closing. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition laneFree = lock.newCondition();
  private final Condition laneOpenedOrClosed = lock.newCondition();

  /** The lane that was returned last is lent first, so that spare lanes stay idle and close. */
  private final ArrayDeque<Lane> idle = new ArrayDeque<>();

  private final Set<Lane> lent = new LinkedHashSet<>();

  /** Lanes that accept no more rows and close once their frames are acknowledged. */
  private final Set<Lane> retired = new LinkedHashSet<>();

  private final Set<Lane> closing = new LinkedHashSet<>();

  /** The errors of lanes that failed with committed rows. Each error fails one later borrower. */
  private final ArrayDeque<SfException> unreportedFailures = new ArrayDeque<>();

  /** The lanes that are being opened. With the lent lanes, they count towards {@code maxLanes}. */
  private int opening;

  /** A closed pool lends nothing, and never opens again. */
  private boolean closed;

  private long lastUsed;

  public LanePool(
      LaneOpener.Shared shared, LaneOpener opener, PoolHistory history, LaneLog log, int maxLanes) {
    this.housekeeper = shared.housekeeper();
    this.clock = shared.engine().clock();
    this.opener = opener;
    this.history = history;
    this.log = log;
    this.maxLanes = maxLanes;
    this.lastUsed = clock.nanoTime();
  }

  /**
   * Borrows a lane. Returns null if this pool is closed; the caller must then look up a new pool.
   *
   * @throws SfException if an earlier task's rows have an unreported error, or no lane can be
   *     opened
   */
  public Lane borrow() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (true) {
        if (closed) {
          return null;
        }
        lastUsed = clock.nanoTime();
        if (!unreportedFailures.isEmpty()) {
          laneFree.signal(); // pass the wake-up on to the next waiter
          throw unreportedFailures.removeFirst();
        }
        Lane lane = idle.pollLast();
        if (lane == null) {
          if (lent.size() + opening < maxLanes) {
            break; // open a new lane, outside the lock
          }
          laneFree.await();
        } else if (lane.failed()) {
          closeFailed(lane);
        } else {
          lent.add(lane);
          return lane;
        }
      }
      opening++;
    } finally {
      lock.unlock();
    }
    return openAndLend();
  }

  /** Opens a lane for the calling task. On every path, {@link #openingEnded} runs exactly once. */
  private Lane openAndLend() throws InterruptedException {
    boolean accountedFor = false;
    try {
      Lane lane = opener.open(this::abandonedOpeningEnded);
      accountedFor = true;
      openingEnded(lane, /* asIdle= */ false);
      return lane;
    } catch (LaneOpener.AbandonedException e) {
      // The task was interrupted. The opening goes on, and ends in abandonedOpeningEnded().
      accountedFor = true;
      throw (InterruptedException) e.getCause();
    } finally {
      if (!accountedFor) {
        openingEnded(/* lane= */ null, /* asIdle= */ false);
      }
    }
  }

  private void abandonedOpeningEnded(@Nullable Lane lane, @Nullable Throwable unusedFailure) {
    openingEnded(lane, /* asIdle= */ true);
  }

  /**
   * Records the end of an attempt to open a lane.
   *
   * @param lane null if the attempt has failed
   * @param asIdle true if the task was interrupted meanwhile, so that the lane goes to the next
   *     task
   */
  private void openingEnded(@Nullable Lane lane, boolean asIdle) {
    lock.lock();
    try {
      opening--;
      laneOpenedOrClosed.signalAll();
      if (lane == null) {
        laneFree.signal();
      } else if (asIdle) {
        lane.markIdleSince(clock.nanoTime());
        idle.addLast(lane);
        laneFree.signal();
      } else {
        lent.add(lane);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Takes back a lane whose task committed or whose frames are on disk. */
  public void giveBack(Lane lane) {
    lock.lock();
    try {
      if (!lent.remove(lane)) {
        return;
      }
      lane.markIdleSince(clock.nanoTime());
      if (lane.failed()) {
        closeFailed(lane);
      } else if (lane.mustRetire()) {
        retired.add(lane);
        housekeeper.soon(this::closeIdleLanes);
      } else {
        idle.addLast(lane);
      }
      laneFree.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Closes an in-memory lane immediately and drops its rows. Spark's retry sends them again. */
  public void discard(Lane lane) {
    lock.lock();
    try {
      if (!lent.remove(lane)) {
        return;
      }
      closing.add(lane);
      laneFree.signal();
    } finally {
      lock.unlock();
    }
    try {
      lane.sender().discard();
    } finally {
      // Report the close only after the discard, so that the last server replies are counted.
      onClosed(lane);
    }
  }

  private void onClosed(Lane lane) {
    lock.lock();
    try {
      closing.remove(lane);
      history.closed(lane);
      laneOpenedOrClosed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Closes a failed lane. On disk its rows were committed, so the failure must be reported. */
  private void closeFailed(Lane lane) {
    SfException error = lane.terminalError();
    if (log.isOnDisk() && error != null) {
      history.failedOnDisk(lane);
      String message =
          "%s The rows of an earlier task stay in slot %s; inspect it with questdb-sf slots show."
              .formatted(withFullStop(error.detail()), lane.slot());
      unreportedFailures.addLast(new SfException(error.code(), message, error));
    }
    closeAsync(
        lane,
        () -> {
          lane.closeFailed();
          // Let the log find the slot's error while the lane still counts as closing.
          // Otherwise the query's health would be "ok" for a moment.
          log.laneFailed();
        });
  }

  private static String withFullStop(String sentence) {
    return sentence.replaceFirst("[^.]$", "$0.");
  }

  /** Closes a lane on a worker thread. The caller holds the lock and takes the lane out of use. */
  private void closeAsync(Lane lane, Runnable how) {
    closing.add(lane);
    housekeeper.runAsync(() -> {
      try {
        how.run();
      } finally {
        onClosed(lane);
      }
    });
  }

  /** Starts closing long-idle and retired lanes once their frames are acknowledged. Never waits. */
  public void closeIdleLanes() {
    long now = clock.nanoTime();
    lock.lock();
    try {
      closeFailedOrDue(idle, lane -> lane.idleNanos(now) >= LANE_IDLE_NANOS);
      closeFailedOrDue(retired, lane -> true);
      // Keep retired lanes from piling up: close the oldest even with unsent frames. The adopter
      // sends their slots, a few at a time.
      while (log.backlog().hasSender() && retired.size() > maxLanes) {
        Lane oldest = retired.iterator().next();
        retired.remove(oldest);
        closeAsync(oldest, oldest::close);
      }
    } finally {
      lock.unlock();
    }
  }

  private void closeFailedOrDue(Collection<Lane> among, Predicate<Lane> due) {
    for (Iterator<Lane> lanes = among.iterator(); lanes.hasNext(); ) {
      Lane lane = lanes.next();
      if (lane.failed()) {
        lanes.remove();
        closeFailed(lane);
      } else if (lane.drained() && due.test(lane)) {
        lanes.remove();
        closeAsync(lane, lane::close);
      }
    }
  }

  /** How long ago a pool without lanes was last used; 0 while the pool has lanes. */
  public long unusedNanos() {
    return withLanesLocked((open, leaving) -> isEmpty() ? clock.nanoTime() - lastUsed : 0);
  }

  /**
   * Closes the pool long after its last use. The delay lets the next task claim the counters that
   * the last task could not report.
   *
   * @param inUse whether something other than a task needs the pool now
   * @param early whether to close after ten seconds instead of an hour, unless a failure is
   *     unreported
   * @return whether the pool is closed and has no lanes
   */
  public boolean closeIfUnused(boolean inUse, boolean early) {
    lock.lock();
    try {
      if (inUse) {
        lastUsed = clock.nanoTime();
      }
      long limit = early && unreportedFailures.isEmpty() ? LANE_IDLE_NANOS : POOL_UNUSED_NANOS;
      if (!closed && unusedNanos() > limit) {
        closed = true;
      }
      return closed && isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Refuses further loans and starts closing all lanes, even lent lanes, without draining them. */
  public void beginClose() {
    lock.lock();
    try {
      closed = true;
      for (Lane lane : openLanes()) {
        closeAsync(lane, lane.failed() ? lane::closeFailed : lane.sender()::discard);
      }
      idle.clear();
      lent.clear();
      retired.clear();
      laneFree.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** As {@link #beginClose}, unless a task has a lane. Returns whether the pool is closed. */
  public boolean beginCloseUnlessLent() {
    lock.lock();
    try {
      if (lent.isEmpty() && opening == 0) {
        beginClose();
      }
      return closed;
    } finally {
      lock.unlock();
    }
  }

  /** Waits until all lanes are closed, including those that were still being opened. */
  public void awaitClosed() {
    lock.lock();
    try {
      beginClose();
      while (!isEmpty()) {
        laneOpenedOrClosed.awaitUninterruptibly();
        beginClose(); // a lane may have opened meanwhile
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean isEmpty() {
    return openLanes().isEmpty() && closing.isEmpty() && opening == 0;
  }

  /**
   * Frees space in a budget, the limit on bytes that the logs of several pools share. If this pool
   * uses the budget, closes one idle, drained lane and waits for that. Returns whether it did.
   */
  public boolean closeIdle(SegmentBudget budget) throws InterruptedException {
    if (!opener.uses(budget)) {
      return false;
    }
    lock.lockInterruptibly();
    try {
      for (Lane lane : idle) {
        if (lane.drained() && !lane.failed()) {
          idle.remove(lane);
          closeAsync(lane, lane::close);
          while (closing.contains(lane)) {
            laneOpenedOrClosed.await();
          }
          return true;
        }
      }
      return false;
    } finally {
      lock.unlock();
    }
  }

  /** Whether all frames are acknowledged, except in lanes that are lent. */
  public boolean drained() {
    return withLanesLocked(
        (open, leaving) -> open.stream().allMatch(lane -> lent.contains(lane) || lane.drained()));
  }

  /** Applies a quick function to the open and the closing lanes, while neither set changes. */
  public <T> T withLanesLocked(BiFunction<List<Lane>, List<Lane>, T> read) {
    lock.lock();
    try {
      return read.apply(openLanes(), List.copyOf(closing));
    } finally {
      lock.unlock();
    }
  }

  private List<Lane> openLanes() {
    List<Lane> lanes = new ArrayList<>(idle);
    lanes.addAll(lent);
    lanes.addAll(retired);
    return lanes;
  }
}
