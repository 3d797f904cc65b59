package org.questdbsf.spark;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import java.io.IOException;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.ExecutorPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.apache.spark.api.plugin.SparkPlugin;
import org.questdbsf.Stable;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Redaction;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.executor.ReportedPools;
import org.questdbsf.spark.options.JavaRelease;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.Parcel;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.ReadWarning;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.store.AfterStop;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.pool.LanePools;

/**
 * Optional, {@code spark.plugins=org.questdbsf.spark.SfPlugin}. Executors report errors to the
 * driver at once and counters every few seconds. Every {@link SfMetric} is in Spark's metrics
 * system: the driver has the total over all queries, and each executor its part. Without the plugin
 * the sink works the same, and the driver gets a report with each commit.
 */
@Stable
public final class SfPlugin implements SparkPlugin {

  @Override
  public DriverPlugin driverPlugin() {
    return JavaRelease.isSupported() ? new Driver() : null;
  }

  @Override
  public ExecutorPlugin executorPlugin() {
    return JavaRelease.isSupported() ? new Executor() : null;
  }

  private static void register(MetricRegistry registry, ToLongFunction<SfMetric> value) {
    for (SfMetric metric : SfMetric.values()) {
      LongSupplier read = () -> value.applyAsLong(metric);
      boolean counts = metric.kind() == SfMetric.Kind.COUNTER;
      registry.register(metric.key(), counts ? counter(read) : (Gauge<Long>) read::getAsLong);
    }
  }

  private static Counter counter(LongSupplier read) {
    return new Counter() {
      @Override
      public long getCount() {
        return read.getAsLong();
      }
    };
  }

  private static final class Driver implements DriverPlugin {
    @Override
    public Map<String, String> init(SparkContext context, PluginContext plugin) {
      Redaction.extend(SparkEnv.get().conf()); // before the event log records the settings
      Redaction.ofSlowEvents(SparkEnv.get().conf());
      Hook.DISPLAY.run(() -> register(plugin.metricRegistry(), QueryRegistry.shared()::value));
      return Map.of();
    }

    /** Only a report on the order of batches gets a reply. */
    @Override
    @SuppressWarnings("PatternMatchingInstanceof") // this class is also compiled for Java 8
    public Object receive(Object message) {
      if (message instanceof TaskReport) {
        QueryRegistry.shared().receive((TaskReport) message);
      } else if (message instanceof ReadWait) {
        QueryRegistry.shared().receive((ReadWait) message);
      } else if (message instanceof ReadWarning) {
        QueryRegistry.shared().receive((ReadWarning) message);
      } else if (message instanceof OrderReport) {
        return Parcel.of(QueryRegistry.shared().exchange((OrderReport) message));
      }
      return null;
    }
  }

  private static final class Executor implements ExecutorPlugin {
    private volatile boolean local;

    @Override
    public void init(PluginContext plugin, Map<String, String> extra) {
      // Skip this in local mode: the lanes call the driver directly, and the executor's metric
      // names would collide with the driver's.
      local = "driver".equals(SparkEnv.get().executorId());
      if (!local) {
        LanePools lanes = Features.ALL.pools();
        ReportedPools pools = lanes.reported();
        lanes.publisher().connect(plugin::send);
        SlotLogs.of(lanes).orders().connect(plugin::ask);
        ReadWait.sendThrough(read -> send(plugin, read));
        ReadWarning.sendThrough(warning -> send(plugin, warning));
        Hook.DISPLAY.run(() -> register(plugin.metricRegistry(), pools::value));
      }
    }

    private static void send(PluginContext plugin, Object read) {
      try {
        plugin.send(read);
      } catch (IOException e) {
        EscapingLogger.of(SfPlugin.class).debug("The read's next attempt tells the driver.", e);
      }
    }

    @Override
    public void shutdown() {
      LanePools lanes = Features.ALL.pools();
      SlotLogs.of(lanes).orders().disconnect();
      lanes.publisher().disconnect();
      try {
        if (local) {
          AfterStop.releaseSlots(lanes);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
