package org.questdbsf.spark.lane;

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
 * The lanes of one executor JVM for one set of settings. A task borrows a lane exclusively. If
 * {@code max_lanes} are in use, the task waits interruptibly. Thread-safe.
 */
final class LanePool {
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long UNUSED_NANOS = TimeUnit.HOURS.toNanos(1);

  private final boolean onDisk;
  private final int maxLanes;
  private final boolean hasAdopter;
  private final LaneOpener opener;
  private final PoolHistory history;
  private final SlotWatch slots;
  private final Housekeeper housekeeper;
  private final Clock clock;

  /** Guards all fields below. A lane is in exactly one of idle, lent, retired and closing. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition laneFree = lock.newCondition();
  private final Condition settled = lock.newCondition(); // a lane has opened or closed

  /** The lane that was returned last is lent first, so that spare lanes stay idle and close. */
  private final ArrayDeque<Lane> idle = new ArrayDeque<>();

  private final Set<Lane> lent = new LinkedHashSet<>();

  /** Lanes that accept no more rows and close once their frames are acknowledged. */
  private final Set<Lane> retired = new LinkedHashSet<>();

  /** Lanes that are being closed. */
  private final Set<Lane> closing = new LinkedHashSet<>();

  /** The errors of lanes that failed with committed rows. Each error fails one later borrower. */
  private final ArrayDeque<SfException> unreportedFailures = new ArrayDeque<>();

  /** The lanes that are being opened. With the lent lanes, they count towards {@code maxLanes}. */
  private int opening;

  /** A closed pool lends nothing, and never opens again. */
  private boolean closed;

  private long lastUsed;

  /**
   * Creates an empty pool.
   *
   * @param hasAdopter whether an adopter sends what closed lanes leave in their slots
   */
  LanePool(
      LaneOpener.Shared shared,
      LaneOpener opener,
      PoolHistory history,
      SlotWatch slots,
      int maxLanes,
      boolean onDisk,
      boolean hasAdopter) {
    this.housekeeper = shared.housekeeper();
    this.clock = shared.engine().clock();
    this.opener = opener;
    this.history = history;
    this.slots = slots;
    this.maxLanes = maxLanes;
    this.onDisk = onDisk;
    this.hasAdopter = hasAdopter;
    this.lastUsed = clock.nanoTime();
  }

  /**
   * Borrows a lane. Returns null if this pool is closed; the caller must then look up a new pool.
   *
   * @throws SfException if an earlier task's rows have an unreported error, or no lane can be
   *     opened
   */
  Lane borrow() throws InterruptedException {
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
        if (lane == null && lent.size() + opening < maxLanes) {
          break;
        }
        if (lane == null) {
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
    return openLane();
  }

  private Lane openLane() throws InterruptedException {
    boolean accountedFor = false;
    try {
      Lane lane = opener.open((late, failure) -> openingEnded(late, true));
      accountedFor = true;
      openingEnded(lane, false);
      return lane;
    } catch (LaneOpener.AbandonedException e) {
      accountedFor = true;
      throw (InterruptedException) e.getCause();
    } finally {
      if (!accountedFor) {
        openingEnded(null, false);
      }
    }
  }

  /** A lane that opens after its task was interrupted is idle, and goes to the next task. */
  private void openingEnded(@Nullable Lane lane, boolean asIdle) {
    lock.lock();
    try {
      opening--;
      settled.signalAll();
      if (lane == null) {
        laneFree.signal();
      } else if (asIdle) {
        lane.idleFrom(clock.nanoTime());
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
  void giveBack(Lane lane) {
    lock.lock();
    try {
      if (!lent.remove(lane)) {
        return;
      }
      lane.idleFrom(clock.nanoTime());
      if (lane.failed()) {
        closeFailed(lane);
      } else if (lane.mustRetire()) {
        retired.add(lane);
        housekeeper.soon(this::evict);
      } else {
        idle.addLast(lane);
      }
      laneFree.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Closes an in-memory lane immediately and drops its rows. Spark's retry sends them again. */
  void discard(Lane lane) {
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
      settled.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Closes a failed lane. On disk its rows were committed, so the failure must be reported. */
  private void closeFailed(Lane lane) {
    SfException error = lane.terminal();
    if (onDisk && error != null) {
      history.failedOnDisk(lane);
      String message =
          "%s The rows of an earlier task stay in slot %s; inspect it with questdb-sf slots show."
              .formatted(error.detail().replaceFirst("[^.]$", "$0."), lane.slot());
      unreportedFailures.addLast(new SfException(error.code(), message, error));
    }
    closeAsync(
        lane,
        () -> {
          lane.closeFailed();
          slots.scan(); // before the lane leaves, so that health is not ok in between
        });
  }

  /** Closes a lane on a worker thread. The caller holds the lock and takes the lane out of use. */
  private void closeAsync(Lane lane, Runnable how) {
    closing.add(lane);
    housekeeper.runAsync(
        () -> {
          try {
            how.run();
          } finally {
            onClosed(lane);
          }
        });
  }

  /** Starts closing long-idle and retired lanes once their frames are acknowledged. Never waits. */
  void evict() {
    long now = clock.nanoTime();
    lock.lock();
    try {
      evict(idle, lane -> lane.idleNanos(now) >= IDLE_NANOS);
      evict(retired, lane -> true);
      while (hasAdopter && retired.size() > maxLanes) {
        Lane oldest = retired.iterator().next(); // the adopter sends the rest, a few at a time
        retired.remove(oldest);
        closeAsync(oldest, oldest::end);
      }
    } finally {
      lock.unlock();
    }
  }

  private void evict(Collection<Lane> among, Predicate<Lane> due) {
    for (Iterator<Lane> lanes = among.iterator(); lanes.hasNext(); ) {
      Lane lane = lanes.next();
      if (lane.failed()) {
        lanes.remove();
        closeFailed(lane);
      } else if (lane.drained() && due.test(lane)) {
        lanes.remove();
        closeAsync(lane, lane::end);
      }
    }
  }

  /** How long ago a pool without lanes was last used; 0 while the pool has lanes. */
  long unusedNanos() {
    return inspect((open, leaving) -> empty() ? clock.nanoTime() - lastUsed : 0);
  }

  /**
   * Closes the pool long after its last use. The delay lets the next task claim the counters that
   * the last task could not report.
   *
   * @param inUse whether something other than a task needs the pool now
   * @param early whether to wait only as long as a lane does, unless a failure is unreported
   * @return whether the pool is closed and has no lanes
   */
  boolean closeIfUnused(boolean inUse, boolean early) {
    lock.lock();
    try {
      if (inUse) {
        lastUsed = clock.nanoTime();
      }
      long limit = early && unreportedFailures.isEmpty() ? IDLE_NANOS : UNUSED_NANOS;
      if (!closed && unusedNanos() > limit) {
        closed = true;
      }
      return closed && empty();
    } finally {
      lock.unlock();
    }
  }

  /** Refuses further loans and starts closing all lanes, even lent lanes, without draining them. */
  void beginClose() {
    lock.lock();
    try {
      closed = true;
      for (Lane lane : open()) {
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
  boolean beginCloseUnlessLent() {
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
  void awaitClosed() {
    lock.lock();
    try {
      beginClose();
      while (!empty()) {
        settled.awaitUninterruptibly();
        beginClose(); // a lane may have opened meanwhile
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean empty() {
    return open().isEmpty() && closing.isEmpty() && opening == 0;
  }

  /**
   * Closes one idle, drained lane if the pool uses this budget. Returns whether a lane was closed.
   */
  boolean closeIdle(SegmentBudget budget) throws InterruptedException {
    if (!opener.uses(budget)) {
      return false;
    }
    lock.lockInterruptibly();
    try {
      for (Lane lane : idle) {
        if (lane.drained() && !lane.failed()) {
          idle.remove(lane);
          closeAsync(lane, lane::end);
          while (closing.contains(lane)) {
            settled.await();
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
  boolean drained() {
    return inspect(
        (open, leaving) -> open.stream().allMatch(lane -> lent.contains(lane) || lane.drained()));
  }

  /** Applies a quick function to the open and the closing lanes, while neither set changes. */
  <T> T inspect(BiFunction<List<Lane>, List<Lane>, T> read) {
    lock.lock();
    try {
      return read.apply(open(), List.copyOf(closing));
    } finally {
      lock.unlock();
    }
  }

  private List<Lane> open() {
    List<Lane> lanes = new ArrayList<>(idle);
    lanes.addAll(lent);
    lanes.addAll(retired);
    return lanes;
  }
}
