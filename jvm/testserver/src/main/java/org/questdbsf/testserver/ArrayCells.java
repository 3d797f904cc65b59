package org.questdbsf.testserver;

import io.questdb.cairo.ColumnType;
import io.questdb.cairo.arr.DirectArray;
import org.questdbsf.qwp.decode.DecodedColumn;

/**
 * Writes to DOUBLE array columns, the only array type that the server creates. Double arrays must
 * match the column's dimensions. Long arrays are stored as raw bits, whatever their dimensions.
 * This reproduces a bug in the real server, so that tests catch a client that sends them.
 */
final class ArrayCells {
  private ArrayCells() {}

  static CellWriter ofDoubles(DecodedColumn values, Target target, DirectArray array)
      throws RefusedException {
    int sent = ColumnTypes.dimensions(values);
    if (!ColumnType.isArray(target.type())
        || sent != 0 && sent != ColumnType.decodeArrayDimensionality(target.type())) {
      return null;
    }
    return (row, i) -> {
      shape(array, ColumnType.DOUBLE, values.getShape(i));
      double[] flat = values.getDoubleArray(i);
      for (int k = 0; k < flat.length; k++) {
        array.putDouble(k, flat[k]);
      }
      row.putArray(target.index(), array);
    };
  }

  static CellWriter ofLongs(DecodedColumn values, Target target, DirectArray array) {
    if (!ColumnType.isArray(target.type())) {
      return null;
    }
    return (row, i) -> {
      shape(array, ColumnType.LONG, values.getShape(i));
      long[] flat = values.getLongArray(i);
      for (int k = 0; k < flat.length; k++) {
        array.putLong(k, flat[k]);
      }
      row.putArray(target.index(), array);
    };
  }

  private static void shape(DirectArray array, short element, int[] shape) {
    array.setType(ColumnType.encodeArrayType(element, shape.length));
    for (int d = 0; d < shape.length; d++) {
      array.setDimLen(d, shape[d]);
    }
    array.applyShape();
  }
}
