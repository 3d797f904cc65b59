package org.questdbsf.spark.internals;

import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.unsafe.Platform;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Direct access to the memory of Spark's rows and texts. A guard around each call would slow the
 * row path, so a caller asks {@link #isReadable} once, which tries all the other methods.
 */
public final class RowMemory {
  private RowMemory() {}

  /** Whether the other methods work in this Spark. */
  public static boolean isReadable() {
    return Hook.BYTES.run(RowMemory::tryAll);
  }

  private static void tryAll() {
    byte[] bytes = {0, 0, 0, 0, 0, 0, 0, 0, -1, -1, -1, -1, -1, -1, -1, -1};
    UnsafeRow row = newRow(1);
    point(row, bytes, arrayOffset(), bytes.length);
    long field = offset(row) + headerBytes(fields(row));
    byte[] copy = new byte[size(row)];
    copy(row, copy, 0);
    UTF8String text = UTF8String.fromBytes(copy, Long.BYTES, 1);
    copy(text, copy);
    if (longAt(base(row), field) != -1
        || intAt(base(row), field) != -1
        || byteAt(base(text), offset(text)) != -1
        || size(text) != 1) {
      throw new LinkageError("rows have another layout");
    }
  }

  /** The offset of a byte array's first element. */
  public static long arrayOffset() {
    return Platform.BYTE_ARRAY_OFFSET;
  }

  /** A row that has no memory until {@link #point}. */
  public static UnsafeRow newRow(int fields) {
    return new UnsafeRow(fields);
  }

  /** Makes a row a view of this memory. */
  public static void point(UnsafeRow row, Object base, long offset, int size) {
    row.pointTo(base, offset, size);
  }

  /** The number of a row's fields. */
  public static int fields(UnsafeRow row) {
    return row.numFields();
  }

  /** The size of the null bits before a row's first field. */
  public static int headerBytes(int fields) {
    return (fields + Long.SIZE - 1) / Long.SIZE * Long.BYTES;
  }

  /** The array that holds a row; null outside the heap. */
  public static Object base(UnsafeRow row) {
    return row.getBaseObject();
  }

  /** The array that holds a text; null outside the heap. */
  public static Object base(UTF8String text) {
    return text.getBaseObject();
  }

  /** Where a row begins in its base. */
  public static long offset(UnsafeRow row) {
    return row.getBaseOffset();
  }

  /** Where a text begins in its base. */
  public static long offset(UTF8String text) {
    return text.getBaseOffset();
  }

  /** The size of a row in bytes. */
  public static int size(UnsafeRow row) {
    return row.getSizeInBytes();
  }

  /** The size of a text in bytes. */
  public static int size(UTF8String text) {
    return text.numBytes();
  }

  /** Copies a row to an index of an array, without a check of bounds. */
  public static void copy(UnsafeRow row, byte[] target, int index) {
    row.writeToMemory(target, arrayOffset() + index);
  }

  /** Copies a text to the start of an array, without a check of bounds. */
  public static void copy(UTF8String text, byte[] target) {
    text.writeToMemory(target, arrayOffset());
  }

  /** Reads eight bytes in the processor's order. */
  public static long longAt(Object base, long offset) {
    return Platform.getLong(base, offset);
  }

  /** Reads four bytes in the processor's order. */
  public static int intAt(Object base, long offset) {
    return Platform.getInt(base, offset);
  }

  /** Reads one byte. */
  public static byte byteAt(Object base, long offset) {
    return Platform.getByte(base, offset);
  }
}
