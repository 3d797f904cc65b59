package org.questdbsf.spark.query;

import java.util.List;
import java.util.Set;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.AdvisedSettings;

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

  /** The session that has asked for the table. A stream's thread has only a copy of it. */
  default SparkSession session() {
    return SparkSession.active();
  }

  /** Whether the rows of a write may come from this table. */
  boolean isReadBy(WritePlan plan);

  /** Whether this is the target of a REPLACE, which Spark may plan as an append. */
  default boolean replacesTable() {
    return false;
  }

  /** Its dedup keys, as far as they are known. */
  default List<String> keys() {
    return List.of();
  }

  /** Tells the user how to give the table dedup keys. */
  default String howToGiveKeys() {
    return "A table gets them in QuestDB itself, from ALTER TABLE … DEDUP ENABLE UPSERT KEYS(…).";
  }

  /** Ends a sentence on how to keep one row for each key, although its time changes. */
  default String howToKeepLatest() {
    return "use a table with timestamp=none.";
  }

  /** Names where an append's rows go, as the options of its write do; null if it is unknown. */
  default String destination() {
    return null;
  }

  /** The error that refuses a statement on this table. */
  RuntimeException unsupported(String message);

  /** For a message that advises an option. Only a catalog can add how SQL sets that. */
  default RuntimeException unsupported(String message, AdvisedSettings advised) {
    return unsupported(message);
  }

  /** Stands for a table in the plan of one write, and gives that write its record. */
  record PlannedTable(WriteTarget table, WritePlan plan) implements SupportsWrite {
    @Override
    public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
      return table.newWriteBuilder(plan.corrected(info), plan);
    }

    @Override
    public String name() {
      return table.name();
    }

    @Override
    @SuppressWarnings("deprecation")
    public StructType schema() {
      return table.schema();
    }

    @Override
    public Set<TableCapability> capabilities() {
      return table.capabilities();
    }

    /** The table that an object stands for, or else the object. */
    public static Object unwrap(Object table) {
      return table instanceof PlannedTable planned ? planned.table : table;
    }

    /** After a write, Spark refreshes the cached plans whose table equals this one. */
    @Override
    public boolean equals(Object other) {
      return table.equals(unwrap(other));
    }

    @Override
    public int hashCode() {
      return table.hashCode();
    }

    @Override
    public String toString() {
      return table.toString();
    }
  }
}
