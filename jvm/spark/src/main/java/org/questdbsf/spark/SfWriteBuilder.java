package org.questdbsf.spark;

import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.SupportsTruncate;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.internal.connector.SupportsStreamingUpdateAsAppend;

/**
 * Builds an append, an update by key, or an overwrite. Spark also treats a stream in complete mode
 * as an overwrite; {@link SfWrite} distinguishes the two.
 */
final class SfWriteBuilder implements SupportsTruncate, SupportsStreamingUpdateAsAppend {
  private final SfTable table;
  private final LogicalWriteInfo info;
  private boolean overwrite;

  SfWriteBuilder(SfTable table, LogicalWriteInfo info) {
    this.table = table;
    this.info = info;
  }

  /** Called while the query is planned, also by {@code explain()}: nothing happens yet. */
  @Override
  public WriteBuilder truncate() {
    overwrite = true;
    return this;
  }

  @Override
  public Write build() {
    return new SfWrite(table, info, overwrite);
  }

  @Override
  public String toString() {
    return "SfWriteBuilder[" + table + "]";
  }
}
