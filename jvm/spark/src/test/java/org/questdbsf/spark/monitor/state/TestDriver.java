package org.questdbsf.spark.monitor.state;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.write.plan.LaneSettings;

/** A driver's state on a manual clock and on the test's own thread. */
public final class TestDriver implements DriverState.Output {
  public final ManualClock clock = new ManualClock();
  private final DriverState state = new DriverState(this);
  private final BlockingQueue<SfEvent> events = new LinkedBlockingQueue<>();
  int verdictsShown;

  /** A write that has begun. */
  public final class Write {
    final WriteState handle;

    private Write(WriteState handle) {
      this.handle = handle;
    }

    public void apply(BiConsumer<DriverState, WriteState> event) {
      post(driver -> event.accept(driver, handle));
    }

    public void commit(TaskReport... reports) {
      post(driver -> driver.tasksCommitted(handle, List.of(reports), List.of()));
    }

    public void driverFailed(Health health, boolean holdsBatch) {
      post(driver -> driver.driverFailed(handle, health, holdsBatch));
    }

    public QuerySnapshot snapshot() {
      return ask(driver -> driver.snapshot(handle.query));
    }

    public long value(SfMetric metric) {
      return snapshot().get(metric);
    }

    public long undeliveredRows() {
      return value(SfMetric.UNDELIVERED_ROWS);
    }

    public Verdict verdict() {
      return snapshot().verdict();
    }
  }

  <T> T ask(Function<DriverState, T> event) {
    return state.apply(event, new Moment(clock.now(), clock.nanoTime()));
  }

  void post(Consumer<DriverState> event) {
    ask(driver -> {
      event.accept(driver);
      return null;
    });
  }

  /** Begins a batch write, or a stream whose {@code sf_dir} was found empty. */
  public Write begin(LaneSettings settings) {
    var kind = settings.streaming() ? WriteSpec.Kind.SINK : WriteSpec.Kind.BATCH;
    return begin(null, WriteSpec.of(settings.queryId(), kind, settings, WriteSpec.Lanes.NONE));
  }

  private Write begin(QueryState known, WriteSpec spec) {
    Write write =
        new Write(
            ask(driver -> {
              boolean opens = known == null && spec.kind() != WriteSpec.Kind.BATCH;
              return driver.writeBegan(
                  opens
                      ? driver.streamBegan(
                          spec, null, null, Findings.NONE, verdict -> verdictsShown++)
                      : known,
                  spec);
            }));
    post(driver -> driver.writeChecked(write.handle, spec, "started", null, CauseKind.OTHER));
    if (spec.hasSlots()) {
      post(driver ->
          driver.slots.recordSurvey(
              write.handle.destination.group, new Reports("0").found().build().snapshot()));
      post(driver -> driver.lookEnded(spec, List.of()));
    }
    return write;
  }

  Write beginFor(Caller caller, LaneSettings settings) {
    var spec =
        WriteSpec.of(settings.queryId(), WriteSpec.Kind.BATCH, settings, WriteSpec.Lanes.NONE);
    return new Write(ask(driver -> driver.batchWriteBegan(null, spec, caller)));
  }

  public Write beginInForeachBatch(String stream, LaneSettings settings) {
    return begin(
        find(stream),
        WriteSpec.of(stream, WriteSpec.Kind.FOREACH_BATCH, settings, WriteSpec.Lanes.NONE));
  }

  public void end(Write write) {
    if (write.handle.spec.kind() == WriteSpec.Kind.SINK) {
      post(driver -> driver.streamEnded(write.handle.query, null));
    } else {
      post(driver -> driver.writeEnded(write.handle, SfEvent.Kind.ENDED, "committed", null));
    }
  }

  void receive(TaskReport report) {
    post(driver -> driver.reported(report));
  }

  public void executorRemoved(String id) {
    post(driver -> driver.executorRemoved(id));
  }

  QueryState find(String id) {
    return state.queries().find(id).orElse(null);
  }

  long total(SfMetric metric) {
    return ask(driver -> driver.queries().total(metric));
  }

  /** The events from now on. */
  public BlockingQueue<SfEvent> events() {
    events.clear();
    return events;
  }

  @Override
  public void fire(SfEvent event) {
    events.add(event);
  }

  @Override
  public void log(String queryId, String rest) {}

  @Override
  public void warn(String queryId, WarningCode code, String rest) {}

  @Override
  public void evicted(QueryState query) {}
}
