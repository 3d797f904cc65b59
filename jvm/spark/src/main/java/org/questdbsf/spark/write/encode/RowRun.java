package org.questdbsf.spark.write.encode;

import java.nio.ByteOrder;
import java.util.Arrays;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.questdbsf.qwp.encode.PackedColumns;
import org.questdbsf.spark.internals.RowMemory;

/**
 * Copies of a few {@link UnsafeRow}s, which are packed as {@link PackedColumns} reads them. Spark
 * reuses a row's memory, and encoding many rows by column is faster than one at a time. Not
 * thread-safe.
 */
public final class RowRun {
  public static final int MAX_ROWS = 256;

  /** A run should stay in the processor's cache. */
  private static final int FULL_BYTES = 192 << 10;

  /** A larger row gains nothing from a run. */
  private static final int MAX_ROW_BYTES = 32 << 10;

  private static final boolean SAME_ORDER = ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN;

  private final int fields;
  private final UnsafeRow view; // null if this Spark or processor allows no runs
  private final int[] starts = new int[MAX_ROWS + 1];
  private byte[] bytes = {};
  private int size;
  private int limit;
  private int largest;

  /** Takes no rows until {@link #restart}. */
  public RowRun(int fields) {
    this.fields = fields;
    this.view = SAME_ORDER && RowMemory.isReadable() ? RowMemory.newRow(fields) : null;
  }

  /** Discards the rows and begins a run of at most {@code rows}. One row is not worth a run. */
  public void restart(int rows) {
    size = 0;
    largest = 0;
    limit = view != null && rows > 1 ? Math.min(rows, MAX_ROWS) : 0;
  }

  /** Copies a row. Returns false if the row must be written by itself. */
  public boolean add(InternalRow row) {
    if (size >= limit
        || !(row instanceof UnsafeRow packed)
        || RowMemory.fields(packed) != fields
        || RowMemory.size(packed) > MAX_ROW_BYTES) {
      return false;
    }
    int at = starts[size];
    int length = RowMemory.size(packed);
    if (at + length + PackedColumns.SLACK > bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * (at + length + PackedColumns.SLACK));
    }
    if (RowMemory.base(packed) instanceof byte[] source) { // has fewer checks than the general copy
      int from = (int) (RowMemory.offset(packed) - RowMemory.arrayOffset());
      System.arraycopy(source, from, bytes, at, length);
    } else {
      RowMemory.copy(packed, bytes, at);
    }
    starts[++size] = at + length;
    largest = Math.max(largest, length);
    return true;
  }

  /** Whether the run should be written now. */
  public boolean isFull() {
    return size == limit || starts[size] >= FULL_BYTES;
  }

  public int size() {
    return size;
  }

  /** Returns a view that is valid until the next call. */
  public InternalRow get(int row) {
    RowMemory.point(
        view, bytes, RowMemory.arrayOffset() + starts[row], starts[row + 1] - starts[row]);
    return view;
  }

  /** The size of the largest row in bytes. */
  int largest() {
    return largest;
  }

  /** See {@link PackedColumns#read}. */
  int readBy(PackedColumns columns) {
    return columns.read(bytes, starts, size, fields);
  }
}
