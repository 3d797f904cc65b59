package org.questdbsf.staged.rows;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.LongAdder;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Threads;
import org.questdbsf.server.TimeRanges;

/**
 * Runs a statement for each of some time ranges, two at a time. A server compares keys and copies
 * rows on one core, so that halves the wait, and its memory stays bounded.
 */
public final class Slices {
  /** Runs on any thread, and never changes the target. */
  public interface Query<T> {
    T of(TimeRanges slice) throws SqlFailure, InterruptedException;
  }

  private Slices() {}

  static long sum(List<TimeRanges> slices, Query<Long> count)
      throws SqlFailure, InterruptedException {
    LongAdder sum = new LongAdder();
    allMatch(
        slices,
        slice -> {
          sum.add(count.of(slice));
          return true;
        });
    return sum.sum();
  }

  /** Begins no further query after one has failed or answered false. */
  public static boolean allMatch(List<TimeRanges> slices, Query<Boolean> test)
      throws SqlFailure, InterruptedException {
    Queue<TimeRanges> left = new ConcurrentLinkedQueue<>(slices);
    if (slices.size() < 2) {
      return drain(left, test);
    }
    FutureTask<Boolean> beside = new FutureTask<>(() -> drain(left, test));
    Threads.daemon("questdb-sf-slices", beside).start();
    try {
      return drain(left, test) && beside.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SqlFailure failure) {
        throw failure;
      }
      throw e.getCause() instanceof RuntimeException own ? own : new IllegalStateException(e);
    } finally {
      beside.cancel(/* mayInterruptIfRunning= */ true);
    }
  }

  private static boolean drain(Queue<TimeRanges> left, Query<Boolean> test)
      throws SqlFailure, InterruptedException {
    try {
      for (TimeRanges slice = left.poll(); slice != null; slice = left.poll()) {
        if (!test.of(slice)) {
          return false;
        }
      }
      return true;
    } finally {
      left.clear();
    }
  }
}
