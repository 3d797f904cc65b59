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
record SfWriteBuilder(SfTable table, LogicalWriteInfo info, boolean overwrite)
    implements SupportsTruncate, SupportsStreamingUpdateAsAppend {

  /** Called while the query is planned, also by {@code explain()}: nothing happens yet. */
  @Override
  public WriteBuilder truncate() {
    return new SfWriteBuilder(table, info, true);
  }

  @Override
  public Write build() {
    return new SfWrite(table, info.queryId(), info.schema(), overwrite);
  }

  @Override
  public String toString() {
    return "SfWriteBuilder[" + table + "]";
  }
}
