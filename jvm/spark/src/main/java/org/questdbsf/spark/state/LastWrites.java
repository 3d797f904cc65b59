package org.questdbsf.spark.state;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.spark.report.Verdict;

/**
 * How the last write to each table of a {@code foreachBatch} has ended. The user's function may
 * catch an error, so the stream goes on although a table gets no rows.
 */
final class LastWrites {
  /**
   * How a write has ended.
   *
   * @param writeNumber higher for a write that began later
   * @param result OK, or the write's failure
   */
  private record Outcome(long writeNumber, long batch, Verdict result) {}

  /** By the server's address and the table's name. Covers the two latest micro-batches. */
  private final Map<List<String>, Outcome> byTable = new LinkedHashMap<>();

  /**
   * Records how a write has ended. The write that began last wins, because a failure may be
   * reported after its successful retry.
   */
  void ended(WriteSpec write, long batch, Verdict result) {
    // A table that the function no longer writes must not keep the stream unhealthy.
    byTable.values().removeIf(old -> old.batch < batch - 1);
    long writeNumber = write.run().number();
    Outcome known = byTable.get(write.tableKey());
    boolean isSuperseded = known != null && known.writeNumber > writeNumber;
    if (!isSuperseded) {
      byTable.put(write.tableKey(), new Outcome(writeNumber, batch, result));
    }
  }

  /** The worst failure in the micro-batches before {@code batch}; OK if there is none. */
  Verdict failureBefore(long batch) {
    return QueryHealth.worst(
        byTable.values().stream().filter(last -> last.batch < batch).map(Outcome::result));
  }
}
