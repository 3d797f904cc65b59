package org.questdbsf.slot.log;

import java.util.LinkedHashSet;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;

/**
 * Limits the total bytes of all rings with the same settings in one JVM (option {@code
 * sf_max_total_bytes}). Each ring opens a {@link Share}, which is guaranteed two segments: one
 * being written and one to rotate into. Without the second, a rotation could wait forever. The rest
 * is granted in request order. Thread-safe.
 */
public final class SegmentBudget {
  private static final long NANOS_IN_MILLI = 1_000_000;

  private final long totalBytes;

  /** Shares waiting for space, oldest first. Freed space goes to them first. */
  private final Set<Share> waiting = new LinkedHashSet<>();

  /** Reserved bytes: the sum of max(guaranteed, used) over all shares. */
  private long committed;

  private long used;

  /**
   * @param totalBytes the cap, above 0
   */
  public SegmentBudget(long totalBytes) {
    if (totalBytes <= 0) {
      throw RingSettings.outOfRange("sf_max_total_bytes", totalBytes, "a size above 0");
    }
    this.totalBytes = totalBytes;
  }

  /**
   * Opens a share for one ring. The ring closes it.
   *
   * @param segmentBytes the ring's segment size
   * @throws SfException {@link ErrorCode#CONFIG_INVALID_VALUE} if two segments exceed the whole
   *     budget, {@link ErrorCode#BACKPRESSURE_TIMEOUT} if they exceed the remaining budget; both
   *     messages show the calculation
   */
  public synchronized Share open(long segmentBytes) {
    long guaranteed = Math.multiplyExact(2, segmentBytes);
    if (guaranteed > totalBytes) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          ("a ring needs two segments: 2 x sf_max_segment_bytes (%s) = %s bytes, but"
                  + " sf_max_total_bytes is %s; raise sf_max_total_bytes or lower"
                  + " sf_max_segment_bytes")
              .formatted(segmentBytes, guaranteed, totalBytes));
    }
    if (committed + guaranteed > totalBytes) {
      throw new SfException(
          ErrorCode.BACKPRESSURE_TIMEOUT,
          ("no space for another ring: 2 x sf_max_segment_bytes (%s) = %s bytes, but"
               + " sf_max_total_bytes (%s) already has %s reserved; wait until other rings drain,"
               + " raise sf_max_total_bytes, or lower sf_max_segment_bytes or max_lanes")
              .formatted(segmentBytes, guaranteed, totalBytes, committed));
    }
    committed += guaranteed;
    return new Share(guaranteed);
  }

  /**
   * Waits until there is space for {@link #open} or the timeout expires. The open can still fail if
   * another caller takes the space first.
   *
   * @param segmentBytes the ring's segment size
   * @param millis the timeout, at least 1
   * @param clock measures the timeout
   */
  public synchronized void awaitRoom(long segmentBytes, long millis, Clock clock)
      throws InterruptedException {
    long deadline = clock.nanoTime() + millis * NANOS_IN_MILLI;
    long left = millis;
    while (committed + 2 * segmentBytes > totalBytes && left > 0) {
      wait(left);
      left = (deadline - clock.nanoTime()) / NANOS_IN_MILLI;
    }
  }

  /** Bytes in segments, including spares. A recovered slot can push this above the total. */
  public synchronized long usedBytes() {
    return used;
  }

  /** The part of the budget that one ring uses. */
  public final class Share implements AutoCloseable {
    private final long guaranteed;
    private long shareBytes;
    private boolean closed;
    private Runnable onSpace = () -> {};

    private Share(long guaranteed) {
      this.guaranteed = guaranteed;
    }

    /**
     * Assigns this share to a ring. The action runs when a failed {@link #tryTake} is worth
     * retrying, on any thread and with no lock held.
     */
    void claim(Runnable action) {
      synchronized (SegmentBudget.this) {
        checkOpen();
        onSpace = action;
      }
    }

    private void checkOpen() {
      if (closed) {
        throw new IllegalStateException(
            "this share is closed, by its ring or by a failed open; open a new one");
      }
    }

    /** Takes bytes from the budget, or queues this share for space and returns false. */
    boolean tryTake(long bytes) {
      Runnable next;
      synchronized (SegmentBudget.this) {
        if (closed) {
          return false;
        }
        long more = Math.max(0, shareBytes + bytes - Math.max(guaranteed, shareBytes));
        boolean first = waiting.isEmpty() || waiting.iterator().next() == this;
        if (more > 0 && !(first && committed + more <= totalBytes)) {
          waiting.add(this);
          return false;
        }
        waiting.remove(this);
        charge(bytes);
        next = firstWaiting(); // the next waiter may fit too
      }
      next.run();
      return true;
    }

    /** Charges the existing bytes of a recovered slot, even if they exceed the total. */
    public void adopt(long bytes) {
      synchronized (SegmentBudget.this) {
        checkOpen();
        charge(bytes);
      }
    }

    private void charge(long bytes) {
      long before = Math.max(guaranteed, shareBytes);
      shareBytes += bytes;
      used += bytes;
      committed += Math.max(guaranteed, shareBytes) - before;
    }

    /** Returns bytes to the budget. */
    void release(long bytes) {
      Runnable next;
      synchronized (SegmentBudget.this) {
        charge(-bytes);
        SegmentBudget.this.notifyAll();
        next = firstWaiting();
      }
      next.run();
    }

    /** Leaves the queue, so that a ring that cannot use space does not block others. */
    void stopWaiting() {
      Runnable next;
      synchronized (SegmentBudget.this) {
        if (!waiting.remove(this)) {
          return;
        }
        next = firstWaiting();
      }
      next.run();
    }

    /** Bytes this share uses. */
    long usedBytes() {
      synchronized (SegmentBudget.this) {
        return shareBytes;
      }
    }

    /** Whether all shares together have reserved more than half of the budget. */
    boolean budgetIsHalfFull() {
      synchronized (SegmentBudget.this) {
        return committed > totalBytes / 2;
      }
    }

    /** The size of the whole budget. */
    long totalBytes() {
      return totalBytes;
    }

    /** Returns all bytes to the budget. Idempotent. */
    @Override
    public void close() {
      Runnable next;
      synchronized (SegmentBudget.this) {
        if (closed) {
          return;
        }
        closed = true;
        charge(-shareBytes);
        committed -= guaranteed;
        SegmentBudget.this.notifyAll();
        waiting.remove(this);
        next = firstWaiting();
      }
      next.run();
    }
  }

  private Runnable firstWaiting() {
    return waiting.isEmpty() ? () -> {} : waiting.iterator().next().onSpace;
  }
}
