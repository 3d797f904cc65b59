package org.questdbsf.spark.write.task;

import org.apache.spark.sql.types.StructType;
import org.questdbsf.order.Stamp;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.SfWriterFactory;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;

/** Builds the writer of partition 0 without its decorators. */
public final class Writers {
  private Writers() {}

  static SfDataWriter of(
      LanePools pools, LaneSettings settings, StructType schema, long taskId, long epoch) {
    return SfWriterFactory.innermost(
        Features.ALL,
        WriteTask.current(pools, settings, schema, 0, taskId, epoch, null, null),
        TaskIds.none());
  }

  public static SfDataWriter stamped(
      LanePools pools, LaneSettings settings, StructType schema, long epoch, Stamp stamp) {
    return SfWriterFactory.innermost(
        Features.ALL,
        WriteTask.current(pools, settings, schema, 0, 0, epoch, null, stamp),
        TaskIds.none());
  }
}
