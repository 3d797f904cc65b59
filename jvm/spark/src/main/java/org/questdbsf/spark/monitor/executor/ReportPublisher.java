package org.questdbsf.spark.monitor.executor;

import java.io.IOException;
import org.apache.spark.SparkEnv;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.TaskReport;
import org.slf4j.Logger;

/**
 * Sends an executor's reports to the driver between commits, if a {@link Channel} is connected.
 * Without one, the driver gets only the reports that tasks carry. Thread-safe.
 */
public final class ReportPublisher {
  private static final Logger LOG = EscapingLogger.of(ReportPublisher.class);

  /** A way to the driver: a call in local mode, otherwise the plugin's messages. */
  @FunctionalInterface
  public interface Channel {
    /** Sends a report without waiting for a reply. */
    void send(TaskReport report) throws IOException;
  }

  /** A channel ends with its Spark application, which a JVM may outlive. */
  private record Link(Channel channel, SparkEnv application) {
    boolean isLive() {
      return application == SparkEnv.get();
    }
  }

  private final ReportedPools pools;
  private final Reporter reporter;
  private volatile Link link;

  public ReportPublisher(ReportedPools pools, Reporter reporter) {
    this.pools = pools;
    this.reporter = reporter;
  }

  /** Sends reports between commits through this channel from now on. */
  public void connect(Channel channel) {
    link = new Link(channel, SparkEnv.get());
  }

  /** Sends the remaining reports when the executor shuts down. */
  public void disconnect() {
    publishAll();
    link = null;
  }

  public boolean isConnected() {
    Link to = link;
    return to != null && to.isLive();
  }

  /** Reports on every query that has open lanes or something new. Never waits. */
  public void publishAll() {
    pools.newestOfEachQuery().forEach(pool -> publish(pool.lastRun(), pool));
  }

  /** As {@link #publishAll}, for one run. The events of a lost report go into the next report. */
  public void publish(RunId run, MeteredPool runPool) {
    Link to = link;
    if (to == null || !to.isLive()) {
      return; // everything waits for the next commit
    }
    CounterSeries series = reporter.touchSeries(run);
    TaskReport report = reporter.report(run, runPool, TaskReport.Output.NONE);
    boolean idle = pools.poolsOfQuery(run).stream().allMatch(pool -> pool.openLanes().isEmpty());
    if (idle && hasNothingNew(report, series)) {
      return;
    }
    try {
      to.channel().send(report);
      series.published = report.snapshot();
    } catch (IOException | RuntimeException e) {
      runPool.events().putBack(report.events());
      WarningLog.status(
          LOG, "Cannot reach the driver; the next report will include {}.", report, e);
    }
  }

  private static boolean hasNothingNew(TaskReport report, CounterSeries series) {
    return report.events().isEmpty() && report.snapshot().repeats(series.published);
  }
}
