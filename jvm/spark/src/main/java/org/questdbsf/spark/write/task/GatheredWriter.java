package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.internals.UnsafeRows;
import org.questdbsf.spark.query.GatherRule;

/**
 * Takes the columns of the {@link GatherRule} off rows that have them, and says where the rows of
 * another task begin. Other rows pass as they are. Not thread-safe.
 */
public final class GatheredWriter extends ForwardingWriter {
  private final SfDataWriter innermost;
  private final StructType schema;
  private final int columns;
  private UnaryOperator<InternalRow> withoutSource;
  private int source = -1;

  public GatheredWriter(DataWriter<InternalRow> writer, SfDataWriter innermost, StructType schema) {
    super(writer);
    this.innermost = innermost;
    this.schema = schema;
    this.columns = schema.length();
  }

  @Override
  public void write(InternalRow row) throws IOException {
    if (row.numFields() == columns) {
      writer.write(row);
      return;
    }
    int partition = GatherRule.partitionOf(row.getLong(row.numFields() - 1));
    if (partition != source) {
      source = partition;
      innermost.beginSource(source);
    }
    innermost.nextRowIsOf(source);
    if (row.numFields() > columns + 1) {
      innermost.nextRowIsFrom(row.getUTF8String(columns));
    }
    if (withoutSource == null) {
      // A plugin that replaces Spark's shuffle may have rows of its own kind.
      withoutSource =
          row instanceof UnsafeRow
              ? UnsafeRows.withoutLastFields(schema, row.numFields() - columns)
              : UnsafeRows.copier(schema);
    }
    writer.write(withoutSource.apply(row));
  }
}
