package org.questdbsf.spark.write.pool;

import java.util.List;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.lane.LaneLog;
import org.questdbsf.spark.write.lane.LaneOpener;
import org.questdbsf.spark.write.plan.LaneSettings;

/** Gives each pool of an executor its {@link LaneLog}, and has what these logs share. */
public interface LaneLogs {
  /** Creates the logs of one executor. */
  @FunctionalInterface
  interface Factory {
    LaneLogs create(LaneOpener.Shared shared, Pools pools);
  }

  /** The executor's pools, as far as the logs need them. */
  interface Pools {
    List<MeteredPool> open();

    /** Takes a closing pool out of use. False if another thread has done so. */
    boolean detach(MeteredPool closing);

    /** Waits until a detached pool has closed, and sends its last report. */
    void awaitEnd(MeteredPool detached);

    /** Sends all reports to the driver. Never waits. */
    void publishSoon();
  }

  /**
   * Checks that the tasks of a write will be able to open their logs.
   *
   * @throws SfException if they will not
   */
  void prepare(SfOptions options) throws InterruptedException;

  /** Returns the log of a new pool. */
  LaneLog open(LaneSettings settings, SenderConfig config, int maxLanes);

  /** Deletes the empty logs of closed lanes, whose last reports the driver has. Never waits. */
  void deleteEmpty(List<SlotStatus> lanes);

  /** Call this every second. Never waits. */
  void tick();

  /** Stops the background senders. Later logs get new ones. */
  void stopSenders();
}
