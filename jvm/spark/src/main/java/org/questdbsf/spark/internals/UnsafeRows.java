package org.questdbsf.spark.internals;

import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.catalyst.expressions.XXH64;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/** Spark's binary form of rows. Each function reuses one buffer, and so serves one thread. */
public final class UnsafeRows {
  private UnsafeRows() {}

  /** Copies rows into that form. */
  public static UnaryOperator<InternalRow> copier(StructType schema) {
    UnsafeProjection projection = UnsafeProjection.create(schema);
    return row -> projection.apply(row);
  }

  /** As {@link #copier}, but copies a row that has that form already in one piece. */
  public static UnaryOperator<InternalRow> cloner(StructType schema) {
    UnaryOperator<InternalRow> byField = copier(schema);
    if (!RowMemory.isReadable()) {
      return byField;
    }
    return new UnaryOperator<>() {
      private final UnsafeRow clone = RowMemory.newRow(schema.length());
      private byte[] bytes = {};

      @Override
      public InternalRow apply(InternalRow row) {
        if (!(row instanceof UnsafeRow packed)
            || RowMemory.fields(packed) != RowMemory.fields(clone)) {
          return byField.apply(row);
        }
        int size = RowMemory.size(packed);
        if (size > bytes.length) {
          bytes = new byte[Math.max(size, 2 * bytes.length)];
        }
        RowMemory.copy(packed, bytes, 0);
        RowMemory.point(clone, bytes, RowMemory.arrayOffset(), size);
        return clone;
      }
    };
  }

  /** Hides so many fields that follow those of the schema. */
  public static UnaryOperator<InternalRow> withoutLastFields(StructType schema, int fields) {
    if ((schema.length() - 1) / Long.SIZE != (schema.length() + fields - 1) / Long.SIZE) {
      return copier(schema); // their null bits take another word, which moves all values
    }
    if (!RowMemory.isReadable()) {
      return copier(schema);
    }
    UnsafeRow view = RowMemory.newRow(schema.length());
    return row -> {
      UnsafeRow whole = (UnsafeRow) row;
      RowMemory.point(view, RowMemory.base(whole), RowMemory.offset(whole), RowMemory.size(whole));
      return view;
    };
  }

  /** Adds a word to a hash of {@link #hasher}. */
  public static long mix(long word, long hash) {
    return XXH64.hashLong(word, hash);
  }

  /** Hashes the values of a column by that form. */
  public static ToLongFunction<Object> hasher(StructField column) {
    UnsafeProjection projection = UnsafeProjection.create(new StructType().add(column));
    InternalRow holder = new GenericInternalRow(1);
    return value -> {
      holder.update(0, value);
      UnsafeRow bytes = projection.apply(holder);
      return XXH64.hashUnsafeBytes(
          bytes.getBaseObject(), bytes.getBaseOffset(), bytes.getSizeInBytes(), 0);
    };
  }
}
