package org.questdbsf.spark.merge;

import java.util.Set;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.SfTable;
import org.questdbsf.spark.write.SfWrite;

/** Takes the rows of a MERGE or an UPDATE, which have the table's columns as a read shows them. */
record MergeSink(
    WriteTarget target, SparkSession session, MergeSettings settings, ReadTable read, StagedRun run)
    implements WriteTarget {

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    StructType rows = named(info.schema());
    SfTable sink =
        SinkException.raised(
            () -> new SfTable(session, rows, settings.options(schema()), Features.ALL));
    return new WriteBuilder() {
      @Override
      public Write build() {
        return new SfWrite(sink, info.queryId(), rows, plan, /* replaced= */ null).into(run);
      }
    };
  }

  /** The metadata tells the unit of a time that is shown as a number. */
  private StructType named(StructType rows) {
    StructField[] fields = schema().fields().clone();
    for (int i = 0; i < fields.length; i++) {
      fields[i] =
          new StructField(
              fields[i].name(), rows.fields()[i].dataType(), true, fields[i].metadata());
    }
    return new StructType(fields);
  }

  @Override
  public String name() {
    return target.name();
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return read.schemaWithIds();
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(TableCapability.BATCH_WRITE, TableCapability.ACCEPT_ANY_SCHEMA);
  }

  /** The rows are materialized, so all reads have ended. */
  @Override
  public boolean isReadBy(WritePlan plan) {
    return false;
  }

  @Override
  public RuntimeException unsupported(String message) {
    return target.unsupported(message);
  }

  @Override
  public String toString() {
    return target.toString();
  }
}
