package org.questdbsf.spark.write.rowid;

import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.MapData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.internals.UnsafeRows;

/**
 * Hashes whole values of one type, to order the rows that tie in Spark's sort. The order of a map's
 * entries does not count. It decides ids, and so must never change. Not thread-safe.
 */
final class TieHash {
  private final DataType type;
  private final List<TieHash> parts;
  private final ToLongFunction<Object> leaf; // null if the type has parts

  private TieHash(DataType type) {
    this.type = type;
    this.parts = partsOf(type).map(TieHash::new).toList();
    this.leaf =
        parts.isEmpty() ? UnsafeRows.hasher(DataTypes.createStructField("v", type, false)) : null;
  }

  /** Returns a function that hashes these columns of a row. */
  static ToLongFunction<InternalRow> ofColumns(List<IdColumns.Column> columns) {
    List<TieHash> hashes =
        columns.stream().map(one -> new TieHash(one.field().dataType())).toList();
    return row -> {
      long hash = 0;
      for (int i = 0; i < columns.size(); i++) {
        hash = UnsafeRows.mix(hashes.get(i).of(columns.get(i).reader().apply(row)), hash);
      }
      return hash;
    };
  }

  private static Stream<DataType> partsOf(DataType type) {
    if (type instanceof StructType struct) {
      return Stream.of(struct.fields()).map(StructField::dataType);
    } else if (type instanceof MapType map) {
      return Stream.of(map.keyType(), map.valueType());
    }
    return type instanceof ArrayType array ? Stream.of(array.elementType()) : Stream.empty();
  }

  private long at(SpecializedGetters holder, int index) {
    return of(holder.isNullAt(index) ? null : holder.get(index, type));
  }

  private long of(Object value) {
    if (value == null) {
      return 0;
    } else if (leaf != null) {
      return leaf.applyAsLong(value);
    }
    long hash = 1;
    if (value instanceof MapData map) {
      for (int i = 0; i < map.numElements(); i++) {
        hash +=
            UnsafeRows.mix(
                parts.get(0).at(map.keyArray(), i), parts.get(1).at(map.valueArray(), i));
      }
    } else if (value instanceof ArrayData array) {
      for (int i = 0; i < array.numElements(); i++) {
        hash = UnsafeRows.mix(parts.get(0).at(array, i), hash);
      }
    } else {
      for (int i = 0; i < parts.size(); i++) {
        hash = UnsafeRows.mix(parts.get(i).at((InternalRow) value, i), hash);
      }
    }
    return hash;
  }
}
