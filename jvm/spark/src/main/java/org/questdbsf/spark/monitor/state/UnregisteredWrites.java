package org.questdbsf.spark.monitor.state;

import java.util.Map;
import java.util.UUID;
import javax.annotation.Nullable;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.Verdict;

/**
 * Records the end of writes that run no tasks, and so have no {@link WriteState}: a write that is
 * rejected at its start, and a DELETE. Their callers get the errors, so no event fires, except the
 * error of an outage.
 */
public final class UnregisteredWrites {
  private static final int MAX_RUNS = 64;

  private final DriverState driver;

  /** By the run of a stream whose {@code foreachBatch} has registered no write yet. */
  private final Map<UUID, LastWrites> early = new LruMap<>(MAX_RUNS);

  UnregisteredWrites(DriverState driver) {
    this.driver = driver;
  }

  /** Lists a failed write. Without a failure, it is a DELETE, which ends some earlier failures. */
  public void ended(WriteSpec spec, @Nullable WriteFailure failure) {
    QueryState query = QueryState.withoutStream(driver, spec, Caller.APPLICATION);
    query.isDelete = failure == null || failure.isOfDelete();
    if (failure == null) {
      driver.queryTable.markQueriesReplacedBy(query);
      return;
    }
    driver.queryTable.add(QueryTable.REFUSED_KEY_PREFIX + spec.queryId(), query);
    query.endsWithDelete = failure.endsWithDelete();
    query.setFailure(Advice.failed(driver.now.instant(), failure, query.isStream()));
    driver.queryTable.markQueriesReplacedBy(query);
    driver.queryTable.queryEnded(
        query, driver.event(SfEvent.Kind.FAILED, spec.queryId(), failure.cause()));
    driver.outageErrors().failedWithoutTasks(spec, failure);
    driver.events.keep(query.endEvent);
  }

  /**
   * Records the end in the stream whose {@code foreachBatch} has made the write.
   *
   * @param query null if that run has registered no write
   */
  public void endedIn(
      UUID run,
      @Nullable QueryState query,
      WriteSpec spec,
      long batch,
      @Nullable WriteFailure failure) {
    if (query != null) {
      driver.markChanged(query);
    }
    LastWrites writes =
        query != null
            ? query.stream.lastWrites
            : early.computeIfAbsent(run, id -> new LastWrites());
    writes.ended(spec, batch, driver.now.instant(), failure);
  }

  /** Hands a run's earlier writes to its state, once a write has registered it. */
  public void handOver(@Nullable UUID run, QueryState query) {
    LastWrites writes = early.remove(run);
    if (writes != null) {
      driver.markChanged(query);
      query.stream.lastWrites.addAll(writes);
    }
  }

  /**
   * What fails a wait for a run at once, even if it has no state; OK if nothing does.
   *
   * @param death the error that has ended the run; OK if there is none
   */
  public Verdict fatalVerdict(UUID run, @Nullable QueryState query, Verdict death) {
    LastWrites writes = query != null ? query.stream.lastWrites : early.get(run);
    return writes == null ? death : writes.withOwnAdvice(death).or(writes.doubt());
  }
}
