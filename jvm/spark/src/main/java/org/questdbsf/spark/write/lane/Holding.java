package org.questdbsf.spark.write.lane;

import java.io.Serializable;
import java.util.Set;
import javax.annotation.Nullable;

/**
 * How the tasks of one batch keep their rows for the driver's commit.
 *
 * @param shareBytes how much of a task's rows the driver may keep in memory
 * @param maxBytes the limit of an atomic append
 * @param spill null if the write cannot use groups
 * @param stagingPrefix the start of those tables' names
 * @param hashesRows whether a later attempt must be able to recognize the rows
 * @param varying the columns that come from the clock or a random function, in lower case
 */
public record Holding(
    int tasks,
    long shareBytes,
    long maxBytes,
    @Nullable Spill spill,
    String stagingPrefix,
    boolean hashesRows,
    Set<String> varying)
    implements Serializable {
  /** The attempt under which the driver stages the frames that tasks have held. */
  public static final long DRIVER = 0;

  /** First attempts get consecutive numbers, which keeps the condition that selects them short. */
  public long attemptOf(int partition, long taskId, boolean isRetry) {
    return 1 + (isRetry ? tasks + taskId % (1 << 30) : partition);
  }
}
