package org.questdbsf.spark.driver;

import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfEvent;

/**
 * A query registry of one test, on a manual clock. Register it as an extension, which closes it.
 */
public final class TestDriver implements AfterEachCallback {
  final ManualClock clock = new ManualClock();
  final QueryRegistry registry = new QueryRegistry(clock, () -> "application");

  /** Begins a run that has no lanes in this JVM. */
  public WriteRun begin(LaneSettings settings) {
    WriteRun run = registry.newRun(settings, null, any -> Optional.empty());
    registry.register(run);
    registry.begin(run);
    return run;
  }

  void end(WriteRun run) {
    registry.end(run, SfEvent.Kind.ENDED, "stopped", null);
  }

  /** Registers a handler, and returns the events that it gets. */
  BlockingQueue<SfEvent> events() {
    BlockingQueue<SfEvent> events = new LinkedBlockingQueue<>();
    registry.handlers().add(events::add, false, 64);
    return events;
  }

  @Override
  public void afterEach(ExtensionContext test) {
    registry.close();
  }
}
