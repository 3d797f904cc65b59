package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.util.TaskFailureListener;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Threads;
import org.questdbsf.spark.error.SinkException;

/**
 * The writer of a task with {@code linger_millis}. The task's thread may be blocked in its source
 * for minutes, so a second thread publishes the rows that have waited long enough, shows the task's
 * counts, and watches its lane.
 *
 * <p>Both threads use the {@link SfDataWriter} under one lock, so rows keep their order and the
 * lane has one producer at a time. The task's thread encodes each row at once, and so meets every
 * error of a row itself. If the second thread meets an error, it interrupts the task, as Spark does
 * to stop one. The error is then thrown by the next call, or becomes the cause of whatever the
 * source throws.
 */
public final class LingeringWriter implements DataWriter<InternalRow> {
  private static final long WATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final SfDataWriter writer;
  private final Clock clock;
  private final long lingerNanos;
  private final ReentrantLock lock = new ReentrantLock(true); // or a busy task would keep it
  private final Condition changed = lock.newCondition();
  private Thread publisher; // starts at the first row; task's thread only
  private boolean holdsRows; // guarded by lock
  private long oldestRowAt; // guarded by lock
  private long newestRowAt; // guarded by lock
  private volatile boolean ended; // the publisher leaves the writer and the task alone
  private volatile RuntimeException failure;

  public LingeringWriter(SfDataWriter writer, long lingerMillis, Clock clock) {
    this.writer = writer;
    this.clock = clock;
    this.lingerNanos = TimeUnit.MILLISECONDS.toNanos(lingerMillis);
    TaskContext context = TaskContext.get();
    if (context != null) {
      TaskFailureListener explain = (task, thrown) -> explain(thrown);
      context.addTaskFailureListener(explain);
    }
  }

  @Override
  public void write(InternalRow row) throws IOException {
    takeOver();
    try {
      writer.writeAtOnce(row);
      newestRowAt = clock.nanoTime();
      if (!holdsRows) {
        holdsRows = true;
        oldestRowAt = newestRowAt;
        wakePublisher();
      }
    } catch (IOException | RuntimeException | Error e) {
      ended = true;
      throw e;
    } finally {
      lock.unlock();
    }
  }

  /** Takes the lock for the task's thread, unless the publisher has failed. */
  private void takeOver() throws IOException {
    try {
      lock.lockInterruptibly();
      if (failure == null) {
        return;
      }
      lock.unlock();
    } catch (InterruptedException e) {
      if (failure == null) {
        throw SinkException.interrupted(e, "the task was interrupted while waiting");
      }
    }
    throw failure;
  }

  private void wakePublisher() {
    if (publisher == null) {
      Thread task = Thread.currentThread();
      publisher = Threads.daemon("questdb-sf-linger", () -> publishByAge(task));
      publisher.start();
    }
    changed.signal();
  }

  private void publishByAge(Thread task) {
    lock.lock();
    try {
      while (!ended) {
        if (nanosToLinger() <= 0) {
          writer.publish();
          holdsRows = false;
        }
        writer.watch();
        changed.awaitNanos(Math.min(nanosToLinger(), WATCH_NANOS));
      }
    } catch (RuntimeException e) {
      fail(task, e);
    } catch (InterruptedException | Error e) {
      String text = "rows could not be published after linger_millis: " + e;
      fail(task, new SfException(ErrorCode.INTERNAL_FAULT, text, e));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Rows leave when they have waited for half of the time on average. So a busy task makes half as
   * many transactions as it would by the age of its oldest row, with the same typical delay.
   */
  private long nanosToLinger() {
    long wait = Math.min(lingerNanos, lingerNanos / 2 + (newestRowAt - oldestRowAt) / 2);
    return holdsRows ? wait - (clock.nanoTime() - oldestRowAt) : Long.MAX_VALUE;
  }

  /** Runs under the lock, so the interrupt cannot reach the thread's next task. */
  private void fail(Thread task, RuntimeException error) {
    if (!ended) {
      failure = error;
      task.interrupt();
    }
  }

  /** Spark reports what the interrupted source threw, so that must lead to the sink's error. */
  @SuppressWarnings("ReferenceEquality") // the very exception may be in the chain already
  private void explain(Throwable thrown) {
    if (failure == null) {
      return;
    }
    Throwable root = thrown;
    while (root != failure && root.getCause() != null) {
      root = root.getCause();
    }
    if (root != failure) {
      try {
        root.initCause(failure);
      } catch (IllegalStateException e) { // its cause was set to null
        thrown.addSuppressed(failure);
      }
    }
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    takeOver();
    try {
      ended = true;
      changed.signal();
      return writer.commit();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void abort() {
    end(writer::abort);
  }

  @Override
  public void close() {
    end(writer::close);
  }

  /** Stops the publisher, which may be waiting for space in the lane, before the lane is left. */
  private void end(Runnable lastCall) {
    ended = true;
    if (publisher != null) {
      publisher.interrupt();
    }
    lock.lock();
    try {
      if (failure != null) {
        Thread.interrupted(); // the publisher's interrupt must not disturb the cleanup
      }
      lastCall.run();
    } finally {
      lock.unlock();
    }
  }

  /** Never waits for the publisher, because Spark could not interrupt that. */
  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    if (!lock.tryLock()) {
      return new CustomTaskMetric[0];
    }
    try {
      return writer.currentMetricsValues();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public String toString() {
    return writer.toString();
  }
}
