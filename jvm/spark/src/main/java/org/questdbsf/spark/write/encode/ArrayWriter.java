package org.questdbsf.spark.write.encode;

import java.util.Arrays;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.spark.write.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Writes nested arrays of numbers, which must be rectangular. QuestDB reads a NaN element as null.
 */
final class ArrayWriter implements FieldWriter {
  private final ColumnConverter converter;

  private final SparkType leaf;
  private final int dimensions;

  // State of the current row.
  private final int[] shape;
  private double[] elements = new double[0];
  private int count;

  ArrayWriter(ColumnPlan column, ColumnConverter converter) {
    this.converter = converter;
    this.dimensions = SparkType.dimensions(column.source());
    this.shape = new int[dimensions];
    this.leaf = SparkType.of(SparkType.leaf(column.source()));
  }

  @Override
  public void write(SpecializedGetters row, int ordinal, ColumnBuffer out) {
    Arrays.fill(shape, -1);
    count = 0;
    flatten(row.getArray(ordinal), 0);
    for (int i = 0; i < dimensions; i++) {
      shape[i] = Math.max(0, shape[i]); // dimensions below an empty array are still -1
    }
    converter.putArray(elements, count, shape, out);
  }

  private void flatten(ArrayData array, int level) {
    int length = array.numElements();
    if (shape[level] < 0) {
      shape[level] = length;
    } else if (shape[level] != length) {
      throw FieldWriters.invalid(
          "the array is not rectangular: dimension %s has %s and %s elements"
              .formatted(level + 1, shape[level], length));
    }
    boolean last = level == dimensions - 1;
    if (last) {
      reserve(length);
    }
    for (int i = 0; i < length; i++) {
      if (last && array.isNullAt(i)) {
        elements[count++] = Double.NaN;
      } else if (array.isNullAt(i)) {
        throw FieldWriters.invalid(
            "the array has a null at index " + i + " of dimension " + (level + 1));
      } else if (last) {
        add(array, i);
      } else {
        flatten(array.getArray(i), level + 1);
      }
    }
  }

  private void reserve(int more) {
    if (elements.length < count + more) {
      elements = Arrays.copyOf(elements, Math.max(count + more, 2 * elements.length));
    }
  }

  private void add(ArrayData array, int i) {
    switch (leaf) {
      case DOUBLE -> elements[count++] = array.getDouble(i);
      case FLOAT -> elements[count++] = array.getFloat(i);
      case BYTE -> elements[count++] = converter.element(array.getByte(i));
      case SHORT -> elements[count++] = converter.element(array.getShort(i));
      case INT -> elements[count++] = converter.element(array.getInt(i));
      case LONG -> elements[count++] = converter.element(array.getLong(i));
      default -> throw new IllegalStateException("unsupported array element type " + leaf);
    }
  }
}
