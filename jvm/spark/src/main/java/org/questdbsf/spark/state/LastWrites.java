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
  /** How a write has ended. A later write has a higher number in {@code write}. */
  private record Outcome(long write, long batch, Verdict failure) {}

  /**
   * By {@link WriteSpec#tableKey}. An outcome is forgotten when a write ends two micro-batches
   * later.
   */
  private final Map<List<String>, Outcome> byTable = new LinkedHashMap<>();

  /**
   * Records how a write has ended. The write that began last wins, because a failure may be
   * reported after its successful retry.
   *
   * @param failure OK for a success
   */
  void ended(WriteSpec write, long batch, Verdict failure) {
    byTable.values().removeIf(old -> old.batch < batch - 1);
    byTable.merge(
        write.tableKey(),
        new Outcome(write.run().number(), batch, failure),
        (known, next) -> next.write < known.write ? known : next);
  }

  /** The first failure in the micro-batches before {@code batch}; OK if there is none. */
  Verdict failureBefore(long batch) {
    return QueryHealth.worst(
        byTable.values().stream().filter(last -> last.batch < batch).map(Outcome::failure));
  }
}
