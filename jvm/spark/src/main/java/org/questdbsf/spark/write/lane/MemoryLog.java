package org.questdbsf.spark.write.lane;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.write.plan.LaneSettings;

/** The default log. Each lane keeps its rows in memory, and they end with the lane. */
public record MemoryLog(EngineContext engine) implements LaneLog {
  private static final PerContext<AtomicInteger> LANE_NUMBERS = PerContext.of(AtomicInteger::new);

  @Override
  public boolean isOnDisk() {
    return false;
  }

  @Override
  public Lane open(LaneDraft draft) throws InterruptedException {
    String name = "lane-" + LANE_NUMBERS.in(engine).incrementAndGet();
    Map<String, Long> repeated = new ConcurrentHashMap<>();
    draft.reportAs(name, (table, rows) -> repeated.merge(table, rows, Long::sum));
    return new Lane(
        draft.sender().name(name).build(),
        draft.check(),
        /* diskSlot= */ null,
        /* order= */ null,
        draft.frameRows(),
        repeated,
        Lane.nextRisingId(engine));
  }

  @Override
  public void taskBegins(LaneSettings task) {}

  @Override
  public void follow(OrderView undelivered) {}

  @Override
  public void laneFailed() {}

  @Override
  public Backlog backlog() {
    return Backlog.NONE;
  }

  @Override
  public void release() {}
}
