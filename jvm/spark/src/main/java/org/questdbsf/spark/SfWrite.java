package org.questdbsf.spark;

import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.driver.SparkRules;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfCustomMetrics;

/** One write: a batch write, or one micro-batch of a stream. */
final class SfWrite implements Write {
  private final SfTable table;
  private final LogicalWriteInfo info;
  private final boolean overwrite;
  private SfBatchWrite batch;

  SfWrite(SfTable table, LogicalWriteInfo info, boolean overwrite) {
    this.table = table;
    this.info = info;
    this.overwrite = overwrite;
  }

  @Override
  public String description() {
    return table.toString();
  }

  @Override
  public BatchWrite toBatch() {
    if (batch == null) {
      LaneSettings settings = SinkException.raised(this::startBatch);
      batch = new SfBatchWrite(table, settings, info.schema(), overwrite);
    }
    return batch;
  }

  @Override
  public StreamingWrite toStreaming() {
    LaneSettings settings = SinkException.raisedInQuery(this::startStream);
    return new SfStreamingWrite(table, settings, info.schema());
  }

  private LaneSettings startBatch() {
    if (overwrite) {
      OptionRules.checkOverwrite(table.options());
    }
    return table.start(info, false, overwrite);
  }

  private LaneSettings startStream() {
    if (overwrite) {
      throw SparkRules.complete(table.options());
    }
    return table.start(info, true, false);
  }

  @Override
  public CustomMetric[] supportedCustomMetrics() {
    return SfCustomMetrics.all();
  }

  @Override
  public String toString() {
    return "SfWrite[" + table + "]";
  }
}
