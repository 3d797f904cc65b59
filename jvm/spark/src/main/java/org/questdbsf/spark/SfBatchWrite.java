package org.questdbsf.spark;

import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.spark.driver.BatchRun;
import org.questdbsf.spark.plan.LaneSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One batch write on the driver. */
final class SfBatchWrite implements BatchWrite {
  private static final Logger LOG = LoggerFactory.getLogger(SfBatchWrite.class);

  private final SfTable table;
  private final LaneSettings settings;
  private final StructType schema;
  private final boolean overwrite;
  private BatchRun run;

  SfBatchWrite(SfTable table, LaneSettings settings, StructType schema, boolean overwrite) {
    this.table = table;
    this.settings = settings;
    this.schema = schema;
    this.overwrite = overwrite;
  }

  /** Called once, after the jobs that the rows depend on and before the first task. */
  @Override
  public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
    run = table.beginBatch(settings);
    if (overwrite) {
      run.truncate(settings);
    }
    return new SfWriterFactory(settings, schema);
  }

  /**
   * At-least-once needs no coordinator. With one, a slow commit under speculation fails the job.
   */
  @Override
  public boolean useCommitCoordinator() {
    return false;
  }

  @Override
  public void commit(WriterCommitMessage[] messages) {
    try (var scope = logContext().open()) {
      run.committed(SfCommitMessage.reports(messages));
    }
  }

  /** Never throws. Written rows stay: a batch write is not rolled back. */
  @Override
  public void abort(WriterCommitMessage[] messages) {
    try (var scope = logContext().open()) {
      run.aborted(SfCommitMessage.reports(messages));
    } catch (RuntimeException e) { // rethrowing would hide why the job failed
      LOG.warn("{}: cannot merge the task reports: {}", this, e.getMessage(), e);
    }
  }

  private LogContext logContext() {
    return LogContext.ofQuery(settings.queryId(), settings.plan().table());
  }

  @Override
  public String toString() {
    return "SfBatchWrite[" + table + "]";
  }
}
