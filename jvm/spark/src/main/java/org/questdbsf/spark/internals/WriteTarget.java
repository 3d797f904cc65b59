package org.questdbsf.spark.internals;

import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;

/** A table of the connector, whose writes need to know their plans. */
public interface WriteTarget extends SupportsWrite {
  /** Begins a write whose plan is known as far as it can be. */
  WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan);

  /** Spark calls this only if the extension has not handed over the plan. */
  @Override
  default WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
    WritePlan plan = PlanLookup.of(this, info);
    return newWriteBuilder(plan.corrected(info), plan);
  }

  /** Whether the rows of a write may come from this table. */
  boolean isReadBy(WritePlan plan);

  /** The error that refuses a statement on this table. */
  RuntimeException unsupported(String message);
}
