package org.questdbsf.spark.catalog;

import java.util.function.Supplier;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.SupportsDynamicOverwrite;
import org.apache.spark.sql.connector.write.SupportsOverwriteV2;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.internal.connector.SupportsStreamingUpdateAsAppend;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.advice.statement.Correction;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.write.Arrangement;
import org.questdbsf.spark.write.SfWrite;
import org.questdbsf.spark.write.SinkWrite;
import org.questdbsf.staged.request.Replaced;

/**
 * A write to a table of the catalog, and its builder. It becomes a write of the sink only when it
 * runs, so {@code explain()} changes nothing.
 */
final class CatalogWrite
    implements SinkWrite,
        SupportsOverwriteV2,
        SupportsDynamicOverwrite,
        SupportsStreamingUpdateAsAppend {
  /** Prepares the sink for a write. */
  interface Target {
    /** The catalog's name in Spark. */
    String catalog();

    SfWrite open(LogicalWriteInfo info, WritePlan plan, Replaced replaced, boolean streaming);

    /** Gives Spark a write, with what it must know about it before it plans the rows. */
    Write planned(SinkWrite write, LogicalWriteInfo info, WritePlan plan, boolean replaces);

    /** Adds to a refusal the write's other problems, and the corrected statement if it is known. */
    SfException corrected(
        SfException refusal, LogicalWriteInfo info, WritePlan plan, boolean replaces);

    /** The rows that a condition names. Spark asks only a table that offers it. */
    default Replaced where(Predicate[] conditions) {
      throw new UnsupportedOperationException("no overwrite by filter");
    }

    /** Lets the target watch the tasks of a batch. */
    default BatchWrite watched(BatchWrite write) {
      return write;
    }

    /** Runs after each commit. */
    default void committed(boolean streaming) {}
  }

  private final String name;
  private final Target target;
  private final LogicalWriteInfo info;
  private final WritePlan plan;
  private final Replaced replaced; // null for an append
  private SfWrite batch;
  private Arrangement arrangement;

  CatalogWrite(
      String name, Target target, LogicalWriteInfo info, WritePlan plan, Replaced replaced) {
    this.name = name;
    this.target = target;
    this.info = info;
    this.plan = plan;
    this.replaced = replaced;
  }

  @Override
  public WriteBuilder truncate() {
    return replacing(new Replaced.All());
  }

  @Override
  public WriteBuilder overwrite(Predicate[] conditions) {
    return replacing(SinkException.raised(() -> target.where(conditions)));
  }

  @Override
  public WriteBuilder overwriteDynamicPartitions() {
    return replacing(new Replaced.Touched(Sessions.zone(), Replaced.Column.OF_TABLE));
  }

  private WriteBuilder replacing(Replaced rows) {
    return new CatalogWrite(name, target, info, plan, rows);
  }

  @Override
  public Write build() {
    return SinkException.raised(
        () -> correcting(() -> target.planned(this, info, plan, replaced != null)));
  }

  private <T> T correcting(Supplier<T> step) {
    try {
      return step.get();
    } catch (SfException e) {
      throw Correction.suits(e) ? target.corrected(e, info, plan, replaced != null) : e;
    }
  }

  @Override
  public void expect(Arrangement rows) {
    arrangement = rows;
  }

  private SfWrite open(boolean streaming) {
    SfWrite write = correcting(() -> target.open(info, plan, replaced, streaming));
    write.expect(arrangement);
    return write;
  }

  @Override
  public BatchWrite toBatch() {
    return new SqlSettings(target.catalog(), this::startBatch);
  }

  private BatchWrite startBatch() {
    if (batch == null) {
      batch = SinkException.raised(() -> open(false));
    }
    return target.watched(batch.afterCommit(() -> target.committed(false)).toBatch());
  }

  @Override
  public StreamingWrite toStreaming() {
    SfWrite write = SinkException.raisedInQuery(() -> open(true));
    return write.afterCommit(() -> target.committed(true)).toStreaming();
  }

  @Override
  public CustomMetric[] supportedCustomMetrics() {
    return Accumulators.showable(SfCustomMetrics.all());
  }

  @Override
  public String description() {
    return toString();
  }

  @Override
  public String toString() {
    return "questdb-sf[table '" + name + "']";
  }
}
