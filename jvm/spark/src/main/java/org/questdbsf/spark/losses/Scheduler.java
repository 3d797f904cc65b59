package org.questdbsf.spark.losses;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.questdbsf.runtime.Threads;

/**
 * Runs background tasks, such as those of a {@link StreamChecks}, one at a time, by due time and
 * then in the order of the calls.
 */
public interface Scheduler {
  /** Queues a task. The result serves only to cancel the task. */
  Future<?> schedule(Runnable task, long delayMillis);

  /** Returns a scheduler whose thread ends when idle. */
  static Scheduler background(String threadName) {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    ThreadFactory threads =
        work -> {
          Thread thread = Threads.detached(threadName, work);
          thread.setContextClassLoader(loader);
          return thread;
        };
    var executor = new ScheduledThreadPoolExecutor(1, threads);
    executor.setRemoveOnCancelPolicy(true);
    executor.setKeepAliveTime(2, TimeUnit.SECONDS);
    executor.allowCoreThreadTimeOut(true);
    return (task, delayMillis) -> executor.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
  }
}
