package org.questdbsf.spark.wiring;

import java.time.ZoneId;
import java.util.function.Function;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.advice.RowAdvice;
import org.questdbsf.spark.checks.MistakeObserver;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.write.WriteFeatures;
import org.questdbsf.spark.write.WriteObserver;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.pool.LanePools;

/** Connects a write to store-and-forward, to the checks that observe it, and to the advice. */
public enum Features implements WriteFeatures {
  ALL;

  private static final PerContext<LanePools> POOLS =
      PerContext.with(engine -> LanePools.toShare(engine, SlotLogs::new));

  @Override
  public LanePools pools() {
    return POOLS.in(EngineContext.shared());
  }

  @Override
  public WriteObserver observer() {
    return new MistakeObserver();
  }

  @Override
  public Function<RowFault, String> adviceFor(FlatSchema columns, ZoneId sessionZone) {
    return new RowAdvice(columns, sessionZone)::explain;
  }
}
