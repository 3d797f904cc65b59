package org.questdbsf.spark.store;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.write.lane.Housekeeper;

class OrderWorkerTest {
  @Test
  void scansGoOnAfterAnError() throws Exception {
    AtomicInteger scans = new AtomicInteger();
    Runnable scan =
        () -> {
          if (scans.incrementAndGet() == 1) {
            throw new OutOfMemoryError("injected");
          }
        };
    var steps = new OrderWorker.Steps(scan, () -> false, () -> false, failure -> {});
    try (Housekeeper housekeeper = new Housekeeper()) {
      var worker = new OrderWorker(EngineContext.shared().clock(), housekeeper, steps);
      Await.until(
          "a scan after the error",
          () -> {
            worker.requestScanAndExchange();
            return scans.get() > 1;
          });
    }
  }
}
