package org.questdbsf.spark.write.rowid;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.internals.RowSorter;
import org.questdbsf.spark.internals.UnsafeRows;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * Checks that rows come in the {@link RowIdOrder}, and completes that order. Not thread-safe.
 *
 * <p>Spark cannot sort by maps and variants, and a collation makes different texts tie. Rows with
 * such columns are sorted again here, with a hash of those columns to decide ties. The hash is not
 * part of the id, so a retry that computes other values still replaces its earlier rows.
 */
public final class OrderedWriter implements DataWriter<InternalRow> {
  private final DataWriter<InternalRow> writer;
  private final StructType frame;
  private final String target;
  private final List<IdColumns.Column> sorted;
  private final List<Comparator<Object>> orders;
  private final UnaryOperator<InternalRow> copy;
  private final ToLongFunction<InternalRow> group;
  private final ToLongFunction<InternalRow> tieHash; // null if rows that tie are equal

  private InternalRow previous; // null before the first row
  private long rank; // the same for rows that tie
  private RowSorter held; // null while no row waits

  public OrderedWriter(
      DataWriter<InternalRow> writer, SfOptions options, StructType frame, Set<String> random) {
    this.writer = writer;
    IdColumns columns = new IdColumns(new FlatSchema(options, frame), random);
    this.frame = frame;
    this.target = options.target();
    this.sorted = columns.sorted();
    this.orders = sorted.stream().map(one -> RowSorter.orderOf(one.field().dataType())).toList();
    this.copy = UnsafeRows.cloner(frame);
    this.group = columns.groupNumbers();
    this.tieHash = columns.unsorted().isEmpty() ? null : TieHash.ofColumns(columns.unsorted());
  }

  @Override
  public void write(InternalRow row) throws IOException {
    if (previous == null || follows(row)) {
      previous = copy.apply(row);
      rank++;
    }
    if (tieHash == null) {
      writer.write(row);
      return;
    }
    if (held == null) {
      held = new RowSorter(frame);
    }
    held.add(row, rank, group.applyAsLong(row), tieHash.applyAsLong(row));
  }

  /** Returns false for a row that ties with the previous one, and throws for an earlier row. */
  private boolean follows(InternalRow row) {
    for (int i = 0; i < sorted.size(); i++) {
      IdColumns.Column column = sorted.get(i);
      int order =
          orders.get(i).compare(column.reader().apply(previous), column.reader().apply(row));
      if (order > 0) {
        throw broken("they are out of order in column '%s'".formatted(column.field().name()));
      } else if (order < 0) {
        return true;
      }
    }
    return false;
  }

  private SfException broken(String how) {
    return OptionRules.unsupported(
        ("exactly_once=on asked Spark to sort the rows for %s, but %s. The task stopped, because"
                + " rows could get the same id and replace each other. Turn off any plugin or"
                + " extension that changes Spark's sort or shuffle, and restart the stream with the"
                + " same checkpoint.")
            .formatted(target, how));
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    if (held != null) {
      held.drainTo(writer);
    }
    return writer.commit();
  }

  @Override
  public void abort() throws IOException {
    writer.abort();
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }

  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    return writer.currentMetricsValues();
  }
}
