package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.spark.report.FailureCause;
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
   * @param failure null after a success
   */
  private record Outcome(long writeNumber, long batch, Instant at, @Nullable WriteFailure failure) {
    Verdict verdict() {
      return failure == null ? Verdict.OK : Advice.failed(at, failure, /* isStream= */ true);
    }

    boolean leavesDoubt() {
      return failure != null && failure.leavesDoubt();
    }
  }

  /**
   * By the server's address and the table's name. Covers the two latest micro-batches. A DELETE has
   * a key of its own, because it does not make up for the rows of a failed write.
   */
  private final Map<List<String>, Outcome> byTable = new LinkedHashMap<>();

  /**
   * The staged writes that may have left their tables without some rows. Only a later staged write
   * restores those, so neither time nor an append ends the doubt.
   */
  private final Map<List<String>, Outcome> doubts = new LinkedHashMap<>();

  /**
   * Records how a write has ended. The write that began last wins, because a failure may be
   * reported after its successful retry.
   */
  void ended(WriteSpec write, long batch, Instant at, @Nullable WriteFailure failure) {
    // A table that the function no longer writes must not keep the stream unhealthy.
    byTable.values().removeIf(old -> old.batch < batch - 1);
    Outcome outcome = new Outcome(write.run().number(), batch, at, failure);
    List<String> table = write.tableKey();
    List<String> ofDelete = Stream.concat(table.stream(), Stream.of("DELETE")).toList();
    // No other write succeeds without settings.
    boolean isDelete = failure == null ? write.settings() == null : failure.isOfDelete();
    byTable.merge(isDelete ? ofDelete : table, outcome, LastWrites::later);
    if (!isDelete) {
      byTable.computeIfPresent(
          ofDelete, (key, old) -> later(old, outcome).equals(old) ? old : null);
    }
    if (outcome.leavesDoubt()) {
      doubts.put(isDelete ? ofDelete : table, outcome);
    } else if (failure == null && (write.usesStagingTable() || isDelete)) {
      doubts.remove(ofDelete);
      Outcome doubt = doubts.get(table);
      if (doubt != null && (!isDelete || doubt.failure.endsWithDelete())) {
        doubts.remove(table);
        byTable.remove(table, doubt);
      }
    }
  }

  private static Outcome later(Outcome known, Outcome other) {
    return known.writeNumber > other.writeNumber ? known : other;
  }

  void addAll(LastWrites earlier) {
    earlier.byTable.forEach((table, outcome) -> byTable.merge(table, outcome, LastWrites::later));
    earlier.doubts.forEach(doubts::putIfAbsent);
  }

  /** The worst failure in the micro-batches before {@code batch}; OK if there is none. */
  Verdict failureBefore(long batch) {
    return QueryHealth.worst(
        byTable.values().stream().filter(last -> last.batch < batch).map(Outcome::verdict));
  }

  /** The failure of a write whose table may lack rows; OK if there is none. */
  Verdict doubt() {
    return QueryHealth.worst(doubts.values().stream().map(Outcome::verdict));
  }

  /**
   * Gives a stream's failure the advice of the staged write that has caused it. Spark passes on
   * only the text of an error, so that is the last write if its error has the same code.
   */
  Verdict withOwnAdvice(Verdict death) {
    return byTable.values().stream()
        .max(Comparator.comparingLong(Outcome::writeNumber))
        .filter(last -> death.needsAttention() && last.failure != null)
        .filter(last -> last.failure.table() != null)
        .filter(last ->
            FailureCause.codeOf(last.failure.cause()).equals(FailureCause.codeOf(death.cause())))
        .map(last -> death.withAdvice(last.verdict().advice()))
        .orElse(death);
  }
}
