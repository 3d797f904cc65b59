package org.questdbsf.deliver;

import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.deliver.core.Event;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.PerContext;

/**
 * Performs the lookups of one send loop on another thread, and posts each answer to the loop's
 * mailbox. All loops of a context share the threads, which end after a second without work.
 */
final class LookupRunner {
  private static final PerContext<ThreadPoolExecutor> THREADS =
      PerContext.of(LookupRunner::threads);

  private final EngineContext engine;
  private final Mailbox mailbox;
  private final LogContext log;
  private Future<?> running; // the last one; null before the first

  LookupRunner(EngineContext engine, Mailbox mailbox, LogContext log) {
    this.engine = engine;
    this.mailbox = mailbox;
    this.log = log;
  }

  private static ThreadPoolExecutor threads() {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE, // one for each loop that has a lookup under way
        1,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        task -> {
          Thread thread = new Thread(task, "questdb-sf-lookup");
          thread.setDaemon(true);
          return thread;
        });
  }

  void begin(TableWatch.Request request) {
    Runnable lookup = () -> mailbox.post(perform(request));
    try {
      running = THREADS.in(engine).submit(lookup);
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      lookup.run(); // a process that has run out of threads still delivers
    }
  }

  private Event perform(TableWatch.Request request) {
    try (var scope = log.open()) {
      return new Event.Answered(request.perform());
    } catch (InterruptedException | RuntimeException | Error e) {
      return new Event.Crashed(e); // after an interrupt, nobody reads it
    }
  }

  /** Interrupts a lookup that is under way. It touches neither the ring nor the slot. */
  void cancel() {
    if (running != null) {
      running.cancel(true);
    }
  }
}
