package org.questdbsf.bench;

import java.util.Arrays;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.Platform;
import org.apache.spark.unsafe.types.UTF8String;

/** Copies each cell into its column's array, and starts again when the arrays are full. */
final class FloorWriter implements DataWriter<InternalRow> {
  /** About the cells of a frame of 1 MiB, so that the arrays take as much cache as the sink's. */
  private static final int BLOCK_CELLS = 128 * 1024;

  private static final int LONG = 0;
  private static final int DOUBLE = 1;
  private static final int TEXT = 2;

  private final Column[] columns;
  private final int blockRows;
  private int row;
  private long rowsBefore;

  /** What a task reports. */
  record Copied(long rows) implements WriterCommitMessage {}

  FloorWriter(StructType schema) {
    blockRows = BLOCK_CELLS / schema.size();
    columns =
        Arrays.stream(schema.fields())
            .map(field -> new Column(kindOf(field.dataType()), blockRows))
            .toArray(Column[]::new);
  }

  private static int kindOf(DataType type) {
    if (type.equals(DataTypes.LongType) || type.equals(DataTypes.TimestampType)) {
      return LONG;
    }
    if (type.equals(DataTypes.DoubleType)) {
      return DOUBLE;
    }
    // An UnsafeRow holds arrays and wide decimals as it holds texts, so one copy moves each.
    if (type.equals(DataTypes.StringType)
        || type instanceof ArrayType
        || (type instanceof DecimalType decimal && decimal.precision() > 18)) {
      return TEXT;
    }
    throw new IllegalArgumentException("the floor has no array for " + type + "; add one");
  }

  @Override
  public void write(InternalRow cells) {
    for (int i = 0; i < columns.length; i++) {
      Column column = columns[i];
      if (cells.isNullAt(i)) {
        column.nulls[row] = true;
      } else if (column.kind == LONG) {
        column.values[row] = cells.getLong(i);
      } else if (column.kind == DOUBLE) {
        column.values[row] = Double.doubleToRawLongBits(cells.getDouble(i));
      } else {
        column.values[row] = column.append(cells.getUTF8String(i));
      }
    }
    if (++row == blockRows) {
      for (Column column : columns) {
        Arrays.fill(column.nulls, false);
        column.textEnd = 0;
      }
      rowsBefore += row;
      row = 0;
    }
  }

  @Override
  public WriterCommitMessage commit() {
    return new Copied(rowsBefore + row);
  }

  @Override
  public void abort() {}

  @Override
  public void close() {}

  private static final class Column {
    final int kind;
    final boolean[] nulls;

    /** A number's bits, or where a text ends. */
    final long[] values;

    byte[] text = new byte[0];
    int textEnd;

    Column(int kind, int rows) {
      this.kind = kind;
      nulls = new boolean[rows];
      values = new long[rows];
    }

    int append(UTF8String value) {
      if (textEnd > Long.BYTES * BLOCK_CELLS) { // long values fill a frame with fewer cells
        textEnd = 0;
      }
      int end = textEnd + value.numBytes();
      if (end > text.length) {
        text = Arrays.copyOf(text, 2 * end);
      }
      value.writeToMemory(text, Platform.BYTE_ARRAY_OFFSET + textEnd);
      textEnd = end;
      return end;
    }
  }
}
