package org.questdbsf.spark.write.keys;

import java.io.Serializable;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.spark.internals.DriverInbox;

/**
 * How the tasks of one batch hash their rows, and bring the hashes to the driver.
 *
 * @param ignored the folded names of the columns that only say how a row was delivered
 * @param shareBytes how much a task may put into its result
 * @param driver takes the rest; null if tasks cannot reach it, so that they keep a sample
 */
public record KeyPlan(
    Order order,
    boolean hasManyTables,
    Set<String> ignored,
    long shareBytes,
    @Nullable DriverInbox.Address driver)
    implements Serializable {
  /** What decides between two rows with equal keys. */
  public enum Order {
    NONE,
    /** The later row wins within one task and one input file. */
    INPUT,
    /** The higher version wins. Each task gets the rows of its keys sorted by it. */
    VERSION
  }

  /** The bits of a tag that number the runs. The others number the task's tables. */
  int runBits() {
    return hasManyTables ? 18 : Integer.SIZE - 1;
  }
}
