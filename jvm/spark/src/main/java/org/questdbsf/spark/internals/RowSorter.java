package org.questdbsf.spark.internals;

import java.io.IOException;
import java.util.Comparator;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.JoinedRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.catalyst.util.TypeUtils$;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.execution.UnsafeExternalRowSorter;
import org.apache.spark.sql.execution.UnsafeExternalRowSorter.PrefixComputer;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.Platform;
import org.apache.spark.util.collection.unsafe.sort.PrefixComparators;
import org.apache.spark.util.collection.unsafe.sort.RecordComparator;

/**
 * Sorts rows by three numbers, once. It uses the memory of the calling task, and spills to disk as
 * Spark's own sorts do. The end of the task frees both. Not thread-safe.
 */
public final class RowSorter {
  private static final long PAGE_BYTES = 4 << 20;

  private final PrefixComputer.Prefix prefix = new PrefixComputer.Prefix();
  private final InternalRow keys = new GenericInternalRow(2);
  private final JoinedRow joined = new JoinedRow();
  private final UnaryOperator<InternalRow> withKeys;
  private final UnaryOperator<InternalRow> withoutKeys;
  private final UnsafeExternalRowSorter sorter;

  /** Takes the schema of the rows. */
  public RowSorter(StructType schema) throws IOException {
    StructType keyed = schema.add("second", DataTypes.LongType).add("third", DataTypes.LongType);
    long offset =
        UnsafeRow.calculateBitSetWidthInBytes(keyed.length()) + (long) schema.length() * Long.BYTES;
    this.withKeys = UnsafeRows.copier(keyed);
    this.withoutKeys = UnsafeRows.copier(schema);
    PrefixComputer firstKey =
        new PrefixComputer() {
          @Override
          public Prefix computePrefix(InternalRow row) {
            return prefix;
          }
        };
    this.sorter =
        UnsafeExternalRowSorter.createWithRecordComparator(
            keyed, () -> byWordsAt(offset), PrefixComparators.LONG, firstKey, PAGE_BYTES, false);
  }

  /** Spark's ascending order of a type's values, with its rules for collations, NaN and -0.0. */
  @SuppressWarnings("unchecked") // an ordering of Scala is a Comparator
  public static Comparator<Object> orderOf(DataType type) {
    try {
      return Comparator.nullsFirst(
          (Comparator<Object>) Scala.call(TypeUtils$.MODULE$, "getInterpretedOrdering", type));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.toString(), e);
    }
  }

  private static RecordComparator byWordsAt(long offset) {
    return new RecordComparator() {
      @Override
      public int compare(
          Object left, long leftAt, int leftBytes, Object right, long rightAt, int rightBytes) {
        int order = 0;
        for (long at = offset; order == 0 && at <= offset + Long.BYTES; at += Long.BYTES) {
          order =
              Long.compare(
                  Platform.getLong(left, leftAt + at), Platform.getLong(right, rightAt + at));
        }
        return order;
      }
    };
  }

  /** Copies a row. */
  public void add(InternalRow row, long first, long second, long third) throws IOException {
    prefix.value = first;
    keys.setLong(0, second);
    keys.setLong(1, third);
    sorter.insertRow((UnsafeRow) withKeys.apply(joined.apply(row, keys)));
  }

  /** Writes all rows in their order, and frees the memory. */
  public void drainTo(DataWriter<InternalRow> writer) throws IOException {
    for (var rows = sorter.sort(); rows.hasNext(); ) {
      writer.write(withoutKeys.apply(rows.next()));
    }
  }
}
