package org.questdbsf.spark.encode;

import java.nio.ByteOrder;
import java.util.Arrays;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.unsafe.Platform;
import org.questdbsf.qwp.encode.PackedColumns;

/**
 * Copies of a few {@link UnsafeRow}s, which are packed as {@link PackedColumns} reads them. Spark
 * reuses a row's memory, and encoding many rows by column is faster than one at a time. Not
 * thread-safe.
 */
public final class StagedRows {
  private static final int MAX_ROWS = 256;

  /** A run should stay in the processor's cache. */
  private static final int FULL_BYTES = 192 << 10;

  /** A larger row gains nothing from a run. */
  private static final int MAX_ROW_BYTES = 32 << 10;

  private static final boolean SAME_ORDER = ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN;

  private final int fields;
  private final UnsafeRow view;
  private final int[] starts = new int[MAX_ROWS + 1];
  private byte[] bytes = {};
  private int size;
  private int limit;
  private int largest;

  /** Takes no rows until {@link #restart}. */
  public StagedRows(int fields) {
    this.fields = fields;
    this.view = new UnsafeRow(fields);
  }

  /** Discards the rows and begins a run of at most {@code rows}. One row is not worth a run. */
  public void restart(int rows) {
    size = 0;
    largest = 0;
    limit = SAME_ORDER && rows > 1 ? Math.min(rows, MAX_ROWS) : 0;
  }

  /** Copies a row. Returns false if the row must be written by itself. */
  public boolean add(InternalRow row) {
    if (size >= limit
        || !(row instanceof UnsafeRow packed)
        || packed.numFields() != fields
        || packed.getSizeInBytes() > MAX_ROW_BYTES) {
      return false;
    }
    int at = starts[size];
    int length = packed.getSizeInBytes();
    if (at + length + PackedColumns.SLACK > bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * (at + length + PackedColumns.SLACK));
    }
    if (packed.getBaseObject() instanceof byte[] source) { // has fewer checks than the general copy
      int from = (int) (packed.getBaseOffset() - Platform.BYTE_ARRAY_OFFSET);
      System.arraycopy(source, from, bytes, at, length);
    } else {
      packed.writeToMemory(bytes, Platform.BYTE_ARRAY_OFFSET + (long) at);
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
    view.pointTo(
        bytes, Platform.BYTE_ARRAY_OFFSET + (long) starts[row], starts[row + 1] - starts[row]);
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
