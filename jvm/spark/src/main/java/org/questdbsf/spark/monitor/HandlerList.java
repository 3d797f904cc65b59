package org.questdbsf.spark.monitor;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.report.SfEvent;

/** The registered handlers of a {@link QueryRegistry}; see {@code SfHandlers}. Thread-safe. */
public final class HandlerList {

  private final Supplier<String> applicationId;
  private final List<HandlerQueue> handlers = new CopyOnWriteArrayList<>();
  private final AtomicLong threads = new AtomicLong();

  HandlerList(Supplier<String> applicationId) {
    this.applicationId = applicationId;
  }

  /** See {@code SfHandlers.add}. */
  public HandlerQueue add(Consumer<SfEvent> handler, boolean errorsOnly, int capacity) {
    String application = applicationId.get();
    if (application == null) {
      throw new SfException(
          ErrorCode.SPARK_UNSUPPORTED,
          "Cannot add a handler: no Spark application is running in this JVM; create a session"
              + " first.");
    }
    if (capacity < 1) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "A handler's queue capacity must be at least 1, but is " + capacity + ".");
    }
    HandlerQueue added =
        new HandlerQueue(handler, errorsOnly, application, capacity, handlers::remove);
    handlers.add(added);
    added.start(threads.incrementAndGet());
    return added;
  }

  /**
   * Queues the event for all interested handlers; never waits.
   *
   * @return the number of interested handlers
   */
  int fire(SfEvent event, HandlerQueue.OutcomeCounter outcome) {
    String application = applicationId.get();
    int interested = 0;
    for (HandlerQueue one : handlers) {
      if (!one.belongsTo(application)) {
        one.remove();
      } else if (one.wants(event)) {
        one.offer(event, outcome);
        interested++;
      }
    }
    return interested;
  }

  /** The id of the running Spark application. */
  @Nullable
  String application() {
    return applicationId.get();
  }

  void removeAll() {
    handlers.forEach(HandlerQueue::remove);
  }
}
