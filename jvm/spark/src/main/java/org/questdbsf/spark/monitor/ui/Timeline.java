package org.questdbsf.spark.monitor.ui;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.report.SfMetric;

/** A write's recent past in fine steps, and its last day in coarse ones. Thread-safe. */
final class Timeline {
  static final long STEP_MILLIS = 2000;
  static final long RECENT_MILLIS = TimeUnit.MINUTES.toMillis(15);
  private static final long DAY_STEP_MILLIS = TimeUnit.MINUTES.toMillis(2);
  private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

  /**
   * The figures at the end of a step. A coarse step has the worst of its fine ones.
   *
   * @param at in milliseconds since 1970
   * @param written cumulative
   */
  record Sample(long at, long written, long waiting, long oldestMillis, boolean healthy) {
    static Sample of(QuerySnapshot write, long at) {
      return new Sample(
          at,
          write.get(SfMetric.ROWS_WRITTEN),
          write.get(SfMetric.UNDELIVERED_ROWS),
          write.get(SfMetric.OLDEST_UNACKED_MILLIS),
          !write.isIll());
    }

    private Sample then(Sample next) {
      return new Sample(
          next.at,
          next.written,
          Math.max(waiting, next.waiting),
          Math.max(oldestMillis, next.oldestMillis),
          healthy && next.healthy);
    }
  }

  private final Deque<Sample> recent = new ArrayDeque<>();
  private final Deque<Sample> day = new ArrayDeque<>();

  synchronized void add(Sample sample) {
    add(recent, sample, STEP_MILLIS, RECENT_MILLIS);
    add(day, sample, DAY_STEP_MILLIS, DAY_MILLIS);
  }

  private static void add(Deque<Sample> samples, Sample next, long step, long span) {
    while (!samples.isEmpty() && samples.getLast().at > next.at) {
      samples.removeLast(); // the clock was set back
    }
    boolean sameStep = !samples.isEmpty() && samples.getLast().at / step == next.at / step;
    samples.addLast(sameStep ? samples.removeLast().then(next) : next);
    while (samples.getFirst().at < next.at - span) {
      samples.removeFirst();
    }
  }

  synchronized List<Sample> recent() {
    return List.copyOf(recent);
  }

  /** Empty until it goes back further than {@link #recent}. */
  synchronized List<Sample> day() {
    return day.isEmpty() || day.getFirst().at >= recent.getFirst().at
        ? List.of()
        : List.copyOf(day);
  }
}
