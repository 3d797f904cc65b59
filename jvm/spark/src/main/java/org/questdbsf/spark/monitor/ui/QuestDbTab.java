package org.questdbsf.spark.monitor.ui;

import java.lang.ref.WeakReference;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.apache.spark.SparkContext;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.ui.SparkTab;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.slf4j.Logger;

/** The tab of one Spark application, and the history of its writes. Thread-safe. */
public final class QuestDbTab {
  private static final Logger LOG = EscapingLogger.of(QuestDbTab.class);
  private static final PerContext<AtomicReference<QuestDbTab>> CURRENT =
      PerContext.of(AtomicReference::new);

  private final WeakReference<SparkContext> application;
  private final QueryRegistry registry;
  private final Clock clock = EngineContext.shared().clock();
  private final Map<String, Timeline> timelines = new ConcurrentHashMap<>();
  private final boolean attached;
  private boolean sampling; // guarded by this
  private boolean woken; // since the last sample began; guarded by this

  private QuestDbTab(SparkContext context, QueryRegistry registry) {
    this.application = new WeakReference<>(context);
    this.registry = registry;
    this.attached = Hook.UI.attempt(() -> attach(context)).orElse(false);
  }

  private boolean attach(SparkContext context) throws ReflectiveOperationException {
    return SparkTab.attach(
        context,
        "questdb",
        "QuestDB",
        () ->
            new TabPage(
                    shown(),
                    registry.steps(),
                    registry.events(),
                    new Times(clock.now(), ZoneId.systemDefault()))
                .draw(),
        List.of(
            new SparkTab.Resource(
                "json",
                "application/json",
                () -> TabJson.of(shown(), registry.steps(), registry.events(), clock.now())),
            new SparkTab.Resource("script", "text/javascript", () -> TabPage.SCRIPT)));
  }

  /** Call it when a write has begun. The application's first one attaches the tab. */
  public static void show(SparkContext context, QueryRegistry registry) {
    AtomicReference<QuestDbTab> current = CURRENT.in(EngineContext.shared());
    synchronized (current) {
      if (current.get() == null || !context.equals(current.get().application.get())) {
        current.set(new QuestDbTab(context, registry));
      }
      current.get().wake();
    }
  }

  private synchronized void wake() {
    woken = true;
    if (attached && !sampling) {
      sampling = true;
      Threads.daemon("questdb-sf-ui", this::sampleWhileActive).start();
    }
  }

  private void sampleWhileActive() {
    try {
      while (goesOn(sample())) {
        clock.sleep(Timeline.STEP_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      WarningLog.warn(
          LOG,
          WarningCode.METRICS_INCOMPLETE,
          "The charts in Spark's UI stand still until the next write begins.",
          e);
      stopSampling();
    }
  }

  /** Returns whether a write is active. */
  private boolean sample() {
    List<QuerySnapshot> writes = registry.views(false);
    timelines
        .keySet()
        .retainAll(writes.stream().map(QuerySnapshot::id).collect(Collectors.toSet()));
    writes.stream().filter(QuerySnapshot::isActive).forEach(this::sample);
    return writes.stream().anyMatch(QuerySnapshot::isActive);
  }

  private void sample(QuerySnapshot write) {
    timelines
        .computeIfAbsent(write.id(), id -> new Timeline())
        .add(Timeline.Sample.of(write, clock.epochMillis()));
  }

  private synchronized boolean goesOn(boolean active) {
    SparkContext context = application.get();
    sampling = (active || woken) && context != null && !context.isStopped();
    woken = false;
    return sampling;
  }

  private synchronized void stopSampling() {
    sampling = false;
  }

  private List<Shown> shown() {
    return registry.views(true).stream()
        .map(write -> new Shown(write, timelines.getOrDefault(write.id(), new Timeline())))
        .toList();
  }
}
