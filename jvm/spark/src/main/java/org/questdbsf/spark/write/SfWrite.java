package org.questdbsf.spark.write;

import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.write.commit.ExactCommit;
import org.questdbsf.spark.write.keys.KeyCheck;
import org.questdbsf.spark.write.task.TaskResults;
import org.questdbsf.staged.request.Replaced;

/**
 * One write: a batch write, or one micro-batch of a stream. Spark says which only by calling {@link
 * #toBatch} or {@link #toStreaming}.
 */
public final class SfWrite implements SinkWrite {
  private final WriteRequest request;
  private final WriteChecks checks;
  private final WriteStaging staging;
  private BatchWrite batch;
  private UnaryOperator<BatchWrite> watcher = UnaryOperator.identity();
  private Long loadedAt;
  private Arrangement arrangement; // null if the rows may arrive in any way
  private Runnable afterCommit = () -> {};

  public SfWrite(
      SfTable table, String queryId, StructType schema, WritePlan plan, Replaced replaced) {
    this.request = new WriteRequest(table, queryId, schema, plan, replaced);
    RowIdFallback fallback = new RowIdFallback(request);
    this.staging = new WriteStaging(request, fallback);
    this.checks = new WriteChecks(request, fallback, staging);
  }

  /** Lets an append take the lookup that its statement began at this time, in clock nanoseconds. */
  public SfWrite loadedAt(long time) {
    loadedAt = time;
    return this;
  }

  /**
   * Makes this the write of a run that the catalog has prepared. The staging table of a CREATE or a
   * REPLACE exists, and is this write's table.
   */
  public SfWrite into(StagedRun begun) {
    staging.adopt(begun);
    return this;
  }

  void watchedBy(UnaryOperator<BatchWrite> wrapper) {
    watcher = wrapper;
  }

  /** Runs an action after each commit, because Spark does not notify a catalog. */
  public SfWrite afterCommit(Runnable action) {
    afterCommit = action;
    return this;
  }

  @Override
  public void expect(Arrangement rows) {
    arrangement = rows;
  }

  @Override
  public String description() {
    return request.table().toString();
  }

  @Override
  public BatchWrite toBatch() {
    if (batch == null) {
      WriteRun run = new BatchStarter(request, checks, staging, loadedAt, arrangement).start();
      SfBatchWrite own =
          new SfBatchWrite(
              request.table().session(),
              request.features(),
              QueryRegistry.shared(),
              run,
              request.schema(),
              staging.schemaToFillIds(),
              staging.run(),
              arrangement,
              () ->
                  request
                      .plan()
                      .randomness()
                      .get()
                      .map(plan -> plan.varying(request.schema()))
                      .orElse(Set.of()),
              keyCheck(run),
              afterCommit);
      if (request.options().on(SfOption.ATOMIC)) {
        own.inOneTransaction();
      }
      batch = watcher.apply(own);
    }
    return batch;
  }

  @Override
  public StreamingWrite toStreaming() {
    WriteRun run = new StreamStarter(request, checks, arrangement).runOfBatch();
    TaskResults results = new TaskResults(request.context());
    return new SfStreamingWrite(
        request.context(),
        request.features(),
        run,
        request.schema(),
        arrangement,
        results,
        new ExactCommit(request.context(), request.features().pools(), run, results, Set::of),
        keyCheck(run),
        afterCommit);
  }

  private KeyCheck keyCheck(WriteRun run) {
    return new KeyCheck(run.settings(), () -> request.plan().ofDelivery().apply(request.schema()));
  }

  @Override
  public CustomMetric[] supportedCustomMetrics() {
    return Accumulators.showable(SfCustomMetrics.all());
  }

  @Override
  public String toString() {
    return "SfWrite[" + request.table() + "]";
  }
}
