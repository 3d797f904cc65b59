package org.questdbsf.spark.lane;

import java.util.List;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.runtime.Threads;
import org.questdbsf.spark.plan.LaneSettings;

/**
 * Releases the slots of a local application that stops during an outage. The JVM outlives the
 * application, and its locks would keep an operator from draining the slots. The slots that nobody
 * drains are adopted when their server is back.
 */
public final class AfterStop {
  private static final long PROBE_MILLIS = 2_000;

  private AfterStop() {}

  /** Call this when the application stops. The call first waits as an executor does at its exit. */
  public static void releaseSlots(LanePools pools) throws InterruptedException {
    if (pools.waitingInSlots().isEmpty()) {
      return;
    }
    pools.drainAtExit();
    List<LaneSettings> waiting = pools.waitingInSlots();
    for (LaneSettings run : waiting) {
      if (answers(run)) {
        return;
      }
    }
    if (!waiting.isEmpty()) {
      List<LaneSettings> adopting = pools.adopting();
      pools.closeLanes();
      adopting.forEach(run -> adoptLater(pools, run));
    }
  }

  private static void adoptLater(LanePools pools, LaneSettings run) {
    Runnable watch =
        () -> {
          try {
            do {
              pools.clock().sleep(PROBE_MILLIS);
            } while (!answers(run));
            pools.of(run);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        };
    Threads.daemon("questdb-sf-after-stop", watch).start();
  }

  private static boolean answers(LaneSettings run) throws InterruptedException {
    return ServerProbe.outage(run.config().connectSettings().within(PROBE_MILLIS)).isEmpty();
  }
}
