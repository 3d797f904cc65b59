package org.questdbsf.spark.monitor;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.internals.HookWarnings;
import org.questdbsf.spark.monitor.state.DriverState;
import org.questdbsf.spark.monitor.state.Moment;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.slf4j.Logger;

/**
 * The one thread that applies events to the {@link DriverState}, in the order of their arrival. So
 * a question sees every event that was posted before it. The thread waits for no server, storage or
 * handler. Thread-safe.
 */
public final class DriverLoop implements DriverState.Output {
  /** Users' log settings name this logger. */
  private static final Logger LOG = EscapingLogger.of(DriverLoop.class);

  private final Executor thread = Threads.serial("questdb-sf-driver");
  private final DriverState state = new DriverState(this);
  private final Clock clock;
  private final HandlerList handlers;
  private final Consumer<QueryState> onEviction;

  DriverLoop(Clock clock, HandlerList handlers, Consumer<QueryState> onEviction) {
    this.clock = clock;
    this.handlers = handlers;
    this.onEviction = onEviction;
  }

  /** Queues an event. */
  void post(Consumer<DriverState> event) {
    submit(withoutResult(event))
        .exceptionally(fault -> {
          LOG.error("The driver failed to process an event. Please report this bug.", fault);
          return null;
        });
  }

  /** Returns when the event has been applied. */
  public void await(Consumer<DriverState> event) {
    ask(withoutResult(event));
  }

  /** Returns the event's result. The wait is short, so an interrupt does not end it. */
  <T> T ask(Function<DriverState, T> event) {
    return submit(event).join();
  }

  private static Function<DriverState, Void> withoutResult(Consumer<DriverState> event) {
    return driver -> {
      event.accept(driver);
      return null;
    };
  }

  private <T> CompletableFuture<T> submit(Function<DriverState, T> event) {
    return CompletableFuture.supplyAsync(
        () -> {
          state.applicationIs(handlers.application());
          return state.apply(event, new Moment(clock.now(), clock.nanoTime()));
        },
        thread);
  }

  /** Recoveries are logged at WARN too, because many logs drop lower levels. */
  @Override
  public void log(String queryId, String rest) {
    try (var scope = LogContext.ofQuery(queryId, null).open()) {
      WarningLog.status(LOG, "Query {}{}", state.queries().label(queryId), rest);
    }
  }

  @Override
  public void warn(String queryId, WarningCode code, String rest) {
    try (var scope = LogContext.ofQuery(queryId, null).open()) {
      WarningLog.warn(LOG, code, "Query {}{}", state.queries().label(queryId), rest);
    }
  }

  @Override
  public void fire(SfEvent event) {
    SfErrorEvent error = event.error();
    if (event.kind() == SfEvent.Kind.DEAD_LETTER) {
      warn(
          event.queryId(),
          WarningCode.DEAD_LETTERS_WRITTEN,
          " has dead letters: " + event.message());
    } else if (event.kind() == SfEvent.Kind.WARNING
        && !HookWarnings.shared().isLogged(event.message())) {
      warn(event.queryId(), WarningCode.valueOf(event.warningCode()), ": " + event.message());
    }
    if (error == null) {
      handlers.fire(event, HandlerQueue.OutcomeCounter.NONE);
      return;
    }
    try (var scope =
        new LogContext(error.queryId(), error.table(), error.slot(), error.category()).open()) {
      WarningLog.status(
          LOG, "Executor {} on {}: {}", error.executorId(), error.host(), error.describe());
    }
    String id = event.queryId();
    if (handlers.fire(event, (reached, missed) -> post(driver -> notified(id, reached, missed)))
        == 0) {
      notified(id, 1, 0);
    }
  }

  private void notified(String writeId, int reached, int missed) {
    state.counted(writeId, SfMetric.ERROR_NOTIFICATIONS_DELIVERED, reached);
    state.counted(writeId, SfMetric.ERROR_NOTIFICATIONS_DROPPED, missed);
  }

  @Override
  public void evicted(QueryState query) {
    onEviction.accept(query);
  }
}
