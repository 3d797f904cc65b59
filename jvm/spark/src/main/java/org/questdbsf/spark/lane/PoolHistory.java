package org.questdbsf.spark.lane;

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

/** Keeps the counters, last progress and failed slots of a pool's closed lanes. Thread-safe. */
final class PoolHistory {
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
  synchronized void closed(Lane lane) {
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
  synchronized void waited(long nanos) {
    ackWaitNanos += nanos;
  }

  /** Counts the output of a task that has not committed yet. */
  synchronized void wrote(TaskReport.Output output) {
    output.addTo(counters);
  }

  /** Adds counts that belong to no lane of the pool, and returns all counters. */
  synchronized MetricValues countersWith(MetricValues more) {
    long waited = TimeUnit.NANOSECONDS.toMillis(ackWaitNanos);
    return counters.add(more).copy().add(SfMetric.ACK_WAIT_MILLIS, waited);
  }

  /** The last progress of the most recently closed lanes. */
  synchronized List<SlotStatus> closedLanes() {
    return new ArrayList<>(closed);
  }

  synchronized int failedSlots() {
    return failing.size() + marks.size();
  }

  /** Stops counting the failed slots that have no mark. May block on the disk. */
  void checkMarks() {
    if (!checkingMarks.compareAndSet(false, true)) {
      return; // a stuck disk must not take one more thread at each call
    }
    try {
      marks().stream().filter(mark -> Files.notExists(mark)).forEach(this::cleared);
    } finally {
      checkingMarks.set(false);
    }
  }

  private synchronized List<Path> marks() {
    return List.copyOf(marks);
  }

  private synchronized void cleared(Path mark) {
    marks.remove(mark);
  }
}
