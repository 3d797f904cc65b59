package org.questdbsf.spark.store;

import java.util.List;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.runtime.Threads;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;

/**
 * Unlocks the {@linkplain org.questdbsf.spark slots} of a local-mode Spark application that stops
 * while QuestDB is down.
 *
 * <p>The JVM outlives the application, and its file locks would keep an operator from sending the
 * slots' rows with {@code questdb-sf slots drain}. So this class closes all senders. When a server
 * is back, it restarts the adopter.
 */
public final class AfterStop {
  private static final long PROBE_MILLIS = 2_000;

  private AfterStop() {}

  /**
   * Call this when the application stops. First waits up to {@code drain_on_stop_millis} for the
   * rows to be sent. Releases the slots only if rows remain and none of their servers answers.
   */
  public static void releaseSlots(LanePools pools) throws InterruptedException {
    SlotLogs logs = SlotLogs.of(pools);
    if (logs.waitingRunsIfAllAdoptable().isEmpty()) {
      return;
    }
    pools.drainAtExit();
    List<LaneSettings> waiting = logs.waitingRunsIfAllAdoptable();
    if (waiting.isEmpty()) {
      return;
    }
    for (LaneSettings run : waiting) {
      boolean serverIsUp = probeServer(run);
      if (serverIsUp) {
        // closeLanes() closes the senders of all queries, and would cut off this one's delivery.
        return;
      }
    }
    List<LaneSettings> runsWithAdopter = logs.adopterSettings();
    pools.closeLanes();
    runsWithAdopter.forEach(run -> adoptLater(pools, run));
  }

  /** Starts a thread that restarts a query's adopter once the query's server answers. */
  private static void adoptLater(LanePools pools, LaneSettings run) {
    Runnable watch =
        () -> {
          try {
            awaitServer(pools, run);
            pools.getOrCreatePool(run); // a new pool starts its adopter
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        };
    Threads.daemon("questdb-sf-after-stop", watch).start();
  }

  private static void awaitServer(LanePools pools, LaneSettings run) throws InterruptedException {
    boolean serverIsUp = false;
    while (!serverIsUp) {
      pools.clock().sleep(PROBE_MILLIS);
      serverIsUp = probeServer(run);
    }
  }

  /** Contacts the query's server, and returns whether it has answered. Blocks. */
  private static boolean probeServer(LaneSettings run) throws InterruptedException {
    return ServerProbe.outage(run.config().connectSettings().within(PROBE_MILLIS)).isEmpty();
  }
}
