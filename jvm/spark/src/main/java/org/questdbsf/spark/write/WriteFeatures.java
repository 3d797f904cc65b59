package org.questdbsf.spark.write;

import java.io.Serializable;
import java.time.ZoneId;
import java.util.function.Function;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.pool.LanePools;

/**
 * What a write takes from outside its own packages. The write only knows these interfaces, and
 * {@code wiring.Features} chooses what is behind them. Serialized to the executors.
 */
public interface WriteFeatures extends Serializable {
  /** The pools of this JVM, whose lanes each have a {@code LaneLog}. */
  LanePools pools();

  WriteObserver observer();

  /** Returns what adds the fix to the error of a row that fails its task. */
  Function<RowFault, String> adviceFor(FlatSchema columns, ZoneId sessionZone);
}
