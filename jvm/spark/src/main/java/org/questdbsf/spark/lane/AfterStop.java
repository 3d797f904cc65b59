package org.questdbsf.spark.lane;

import java.util.List;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.plan.LaneSettings;

/**
 * A local application's JVM outlives it. If it stops during an outage, its slots are released, so
 * that an operator can drain them. Those that are left are adopted when their server is back.
 */
public final class AfterStop {
  private static final long PROBE_MILLIS = 2_000;

  private AfterStop() {}

  /** Call it when the application stops. It waits as an executor does at its exit. */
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
              Thread.sleep(PROBE_MILLIS);
            } while (!answers(run));
            pools.of(run);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        };
    Thread thread = new Thread(watch, "questdb-sf-after-stop");
    thread.setDaemon(true);
    thread.start();
  }

  private static boolean answers(LaneSettings run) throws InterruptedException {
    SqlOverHttp sql = new SqlOverHttp(run.config().connectSettings().within(PROBE_MILLIS));
    for (Endpoint host : run.config().endpoints()) {
      try {
        sql.query(host, "SELECT 1");
        return true;
      } catch (SqlFailure e) {
        if (e.httpStatus() != 0 && e.httpStatus() < 500) { // a proxy may answer for its server
          return true;
        }
      }
    }
    return false;
  }
}
