package org.questdbsf.spark.write;

import java.util.function.UnaryOperator;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.SupportsTruncate;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.internal.connector.SupportsStreamingUpdateAsAppend;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.overwrite.OverwriteMode;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.staged.request.Replaced;

/**
 * Builds an append, an update by key, or an overwrite. Spark also treats a stream in complete mode
 * as an overwrite; {@link SfWrite} distinguishes the two.
 */
record SfWriteBuilder(
    SfTable table,
    LogicalWriteInfo info,
    WritePlan plan,
    boolean overwrite,
    UnaryOperator<BatchWrite> ofOverwrite)
    implements SupportsTruncate, SupportsStreamingUpdateAsAppend {

  /** Called while the query is planned, also by {@code explain()}: nothing happens yet. */
  @Override
  public WriteBuilder truncate() {
    return new SfWriteBuilder(table, info, plan, true, ofOverwrite);
  }

  @Override
  public Write build() {
    Replaced replaced = overwrite ? OverwriteMode.ofFormat(table.options()) : null;
    SfWrite write = new SfWrite(table, info.queryId(), info.schema(), plan, replaced);
    if (overwrite) {
      write.watchedBy(ofOverwrite);
    }
    if (table.options().isSet(SfOption.VERSION_COLUMN)) {
      return SinkException.raised(() -> VersionOrder.of(write, table, info, info.schema(), plan));
    }
    if (table.options().on(SfOption.EXACTLY_ONCE)) {
      return SinkException.raised(
          () -> ShuffledWrite.inRowIdOrder(write, table, info, info.schema(), plan));
    }
    if (overwrite || table.options().on(SfOption.ATOMIC)) { // its rows go to a staging table
      return write;
    }
    return ShuffledWrite.ifItReadsItsTable(
        write,
        table.session(),
        info,
        table.readsIn(plan),
        () ->
            table
                .firstSeen()
                .filter(HiddenTime::isConstantIn)
                .map(ShuffledWrite::sharedByEqualKeys)
                .or(() -> table.options().text(SfOption.TIMESTAMP))
                .orElse(null));
  }

  @Override
  public String toString() {
    return "SfWriteBuilder[" + table + "]";
  }
}
