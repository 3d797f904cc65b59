package org.questdbsf.spark.write.lane;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.TaskReport;

/**
 * Keeps what a pool must still report about its {@linkplain org.questdbsf.spark lanes} after they
 * have closed: their counters, their last progress, and how many of their slots have failed.
 * Thread-safe.
 *
 * <p>A slot that needs an operator is marked with a {@code .failed} file, and counts as failed
 * until that mark is removed.
 */
public final class PoolHistory {
  private static final int MAX_CLOSED = 256;

  private final MetricValues counters = new MetricValues();
  private final ArrayDeque<SlotStatus> closed = new ArrayDeque<>();

  /** The failed lanes that are still closing, and may not have marked their slots as failed yet. */
  private final Set<Lane> failing = new HashSet<>();

  /**
   * The files that mark the slots of closed lanes as failed, until somebody removes those files.
   */
  private final Set<Path> marks = new HashSet<>();

  private final AtomicBoolean checkingMarks = new AtomicBoolean();
  private long ackWaitNanos;

  /** Records a lane that has failed with committed rows. The caller holds the pool's lock. */
  synchronized void failedOnDisk(Lane lane) {
    if (lane.needsOperator()) {
      failing.add(lane);
    }
  }

  /** Takes a lane's final counters. The caller holds the pool's lock. */
  public synchronized void closed(Lane lane) {
    lane.addTo(counters);
    closed.addLast(lane.report().closed());
    if (closed.size() > MAX_CLOSED) {
      closed.removeFirst();
    }
    if (failing.remove(lane)) {
      marks.add(SlotDirectory.failedMark(Path.of(lane.slot())));
    }
  }

  /** Counts how long a task waited for acknowledgements when it committed. */
  public synchronized void waited(long nanos) {
    ackWaitNanos += nanos;
  }

  /** Counts the output of a task that has not committed yet. */
  public synchronized void wrote(TaskReport.Output output) {
    output.addTo(counters);
  }

  /** Adds {@code more} to the stored counters for good, and returns a copy of the new totals. */
  public synchronized MetricValues addAndGetCounters(MetricValues more) {
    long waited = TimeUnit.NANOSECONDS.toMillis(ackWaitNanos);
    return counters.add(more).copy().add(SfMetric.ACK_WAIT_MILLIS, waited);
  }

  /** The last progress of the most recently closed lanes. */
  public synchronized List<SlotStatus> closedLanes() {
    return new ArrayList<>(closed);
  }

  public synchronized int failedSlots() {
    return failing.size() + marks.size();
  }

  /** Stops counting the failed slots that have no mark. May block on the disk. */
  public void recheckFailedFiles() {
    if (!checkingMarks.compareAndSet(false, true)) {
      return; // a stuck disk must not take one more thread at each call
    }
    try {
      marks().stream().filter(mark -> Files.notExists(mark)).forEach(this::forgetMark);
    } finally {
      checkingMarks.set(false);
    }
  }

  private synchronized List<Path> marks() {
    return List.copyOf(marks);
  }

  private synchronized void forgetMark(Path mark) {
    marks.remove(mark);
  }
}
