package org.questdbsf.spark.write.task;

import javax.annotation.Nullable;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.error.SfException;
import org.questdbsf.order.Stamp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.deadletter.executor.RowDeadLetters;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.keys.KeyPlan;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.start.SparkRules;

/**
 * One attempt of a task, and what the driver has told it.
 *
 * @param schema of the rows that reach the {@link SfDataWriter}
 * @param ref all parts of the writer must share this object, because the limit of dead letters is
 *     keyed weakly by it
 * @param context null outside Spark
 * @param digests null if the driver has not looked the tables up
 * @param stamp null if the batch's order does not matter
 * @param holding null if the task writes to its tables itself
 * @param keys null if the task need not hash its rows
 */
public record WriteTask(
    LaneSettings settings,
    StructType schema,
    TaskRef ref,
    long id,
    LanePools pools,
    @Nullable TaskContext context,
    @Nullable TableDigests digests,
    @Nullable Stamp stamp,
    @Nullable Holding holding,
    @Nullable KeyPlan keys) {
  /** The epoch of a batch write. */
  public static final long NO_EPOCH = -1;

  private static final String BATCH_ID = "streaming.sql.batchId";

  /**
   * Describes the task of the calling thread.
   *
   * @throws SfException if the task belongs to a continuous trigger
   */
  public static WriteTask current(
      LanePools pools,
      LaneSettings settings,
      StructType schema,
      int partition,
      long taskId,
      long epoch,
      @Nullable TableDigests digests,
      @Nullable Stamp ofBatch) {
    TaskRef ref = RowDeadLetters.task(settings, epoch, partition, taskId);
    TaskContext context = TaskContext.get();
    if (epoch != NO_EPOCH && context != null && context.getLocalProperty(BATCH_ID) == null) {
      throw SparkRules.continuous();
    }
    Stamp stamp =
        ofBatch == null || context == null
            ? ofBatch
            : ofBatch.ofAttempt(context.attemptNumber() + context.stageAttemptNumber());
    return new WriteTask(settings, schema, ref, taskId, pools, context, digests, stamp, null, null);
  }

  public WriteTask with(@Nullable Holding forDriver) {
    return new WriteTask(
        settings, schema, ref, id, pools, context, digests, stamp, forDriver, keys);
  }

  public WriteTask comparing(@Nullable KeyPlan plan) {
    return new WriteTask(settings, schema, ref, id, pools, context, digests, stamp, holding, plan);
  }

  /** Whether another attempt may have run for its partition. */
  boolean isRetry() {
    return context != null && context.attemptNumber() + context.stageAttemptNumber() > 0;
  }

  public Clock clock() {
    return pools.clock();
  }

  /** Throws if Spark has killed the task. */
  public void failIfKilled() {
    KillableWriter.failIfKilled(context);
  }
}
