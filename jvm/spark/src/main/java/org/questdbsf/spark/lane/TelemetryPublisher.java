package org.questdbsf.spark.lane;

import java.io.IOException;
import java.util.function.Consumer;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.plugin.PluginContext;
import org.questdbsf.spark.report.TelemetryMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the reports of this JVM's pools to the driver between commits: directly in local mode, or
 * through {@code SfPlugin} if it is enabled. Otherwise they wait for the next commit message. Each
 * increment and event is reported once, by whichever route comes first.
 */
public final class TelemetryPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(TelemetryPublisher.class);
  private static final String DRIVER = "driver";

  private TelemetryPublisher() {}

  /** Registers the receiver of reports when the driver is in this JVM. */
  public static void connect(Consumer<TelemetryMessage> driver) {
    ExecutorJvm.here().ownDriver = driver;
  }

  /** Registers the plugin's channel to the driver. */
  public static void connect(PluginContext context) {
    ExecutorJvm.here().plugin = context;
  }

  /** Sends the remaining reports when the executor shuts down. */
  public static void disconnect() {
    LanePools.publishAll();
    ExecutorJvm.here().plugin = null;
  }

  /** Reports a pool now; never waits. */
  static void publish(LanePool pool) {
    SparkEnv env = SparkEnv.get();
    if (env == null) {
      return;
    }
    ExecutorJvm here = ExecutorJvm.here();
    PluginContext context = here.plugin;
    Consumer<TelemetryMessage> driver = DRIVER.equals(env.executorId()) ? here.ownDriver : null;
    if (driver != null) {
      driver.accept(new TelemetryMessage(pool.telemetry().queryId(), pool.report()));
    } else if (context != null) {
      send(context, pool);
    }
  }

  /** Sends a report. If that fails, its content goes into the next one. */
  static void send(PluginContext context, LanePool pool) {
    TelemetryMessage message = new TelemetryMessage(pool.telemetry().queryId(), pool.report());
    try {
      context.send(message);
    } catch (IOException | RuntimeException e) {
      pool.telemetry().undelivered(message.report());
      LOG.warn("Cannot reach the driver; the next report will include {}.", message, e);
    }
  }
}
