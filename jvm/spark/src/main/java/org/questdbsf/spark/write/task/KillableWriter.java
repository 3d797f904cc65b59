package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskKilledException;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.util.TaskCompletionListener;
import org.questdbsf.spark.write.pool.TaskLanes;

/**
 * Stops a task that Spark has killed. By default, cancelling a job only sets a flag in its tasks,
 * and Spark 3.5 notifies nobody of that, so a timer checks the flag.
 *
 * <p>Once the flag is set, the timer discards the task's lane if that is in memory, wherever the
 * task's thread is. If the thread is within the sink, the timer also interrupts it. Every wait of
 * the sink is interruptible, so none needs to know of the flag. The source and the user's code are
 * not interrupted, because the job has not allowed that.
 */
public final class KillableWriter extends ForwardingWriter {
  private static final long CHECK_MILLIS = 50;

  private final TaskContext task;
  private final TaskLanes lanes;
  private final Thread thread = Thread.currentThread();

  /** Set without a fence, as this happens for each row. The next check makes up for a miss. */
  private final AtomicBoolean inSink = new AtomicBoolean();

  private final Future<?> checks;
  private boolean ended; // guarded by this
  private boolean interrupted; // guarded by this

  /** Call it on the task's thread. */
  public KillableWriter(DataWriter<InternalRow> writer, TaskContext task, TaskLanes lanes) {
    super(writer);
    this.task = task;
    this.lanes = lanes;
    this.checks = lanes.every(CHECK_MILLIS, this::stopIfKilled);
    TaskCompletionListener last = completed -> endChecks();
    task.addTaskCompletionListener(last);
  }

  /** Throws if Spark has killed the task, which is null outside Spark. */
  static void failIfKilled(TaskContext task) {
    if (task != null && task.isInterrupted()) {
      throw new TaskKilledException("the task was killed while it wrote to QuestDB");
    }
  }

  @Override
  public void write(InternalRow row) throws IOException {
    inSink.lazySet(true);
    try {
      writer.write(row);
    } catch (IOException | RuntimeException e) {
      failIfKilled(task); // instead of the error about the interrupt or the closed lane
      throw e;
    } finally {
      inSink.lazySet(false);
    }
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    inSink.lazySet(true);
    try {
      return writer.commit();
    } catch (IOException | RuntimeException e) {
      failIfKilled(task);
      throw e;
    } finally {
      endChecks();
    }
  }

  private synchronized void stopIfKilled() {
    if (!ended && task.isInterrupted()) {
      lanes.discardSoon();
      if (inSink.get()) {
        interrupted = true;
        thread.interrupt();
      }
    }
  }

  /** Clears the timer's interrupt, so that it reaches neither the cleanup nor the next task. */
  private synchronized void endChecks() {
    ended = true;
    checks.cancel(false);
    if (interrupted && thread.equals(Thread.currentThread())) {
      interrupted = false;
      Thread.interrupted();
    }
  }

  @Override
  public void abort() throws IOException {
    endChecks();
    writer.abort();
  }

  @Override
  public void close() throws IOException {
    endChecks();
    writer.close();
  }
}
