package org.questdbsf.spark.read;

import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarArray;
import org.apache.spark.sql.vectorized.ColumnarMap;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.qwp.result.ResultColumn;

/** Shows a column of the current batch to Spark. A subclass has the getters of its types. */
abstract class ReadVector extends ColumnVector {
  /** Null in a vector of array elements, which are never null. */
  ResultColumn column;

  private int rows;

  ReadVector(DataType type) {
    super(type);
  }

  static ReadVector of(ReadColumn column) {
    ColumnType type = column.requireReadable();
    if (column.isConvertedNumber()) {
      return new NumberVector(column);
    }
    return switch (type.type()) {
      case TIMESTAMP, TIMESTAMP_NANOS, DATE -> new TimeVector(column);
      case CHAR, UUID, LONG256, GEOHASH, DECIMAL256 -> new TextVector(column);
      case DOUBLE_ARRAY -> new ArrayVector(column.dataType(), 0);
      case BOOLEAN,
          BYTE,
          SHORT,
          INT,
          LONG,
          FLOAT,
          DOUBLE,
          DECIMAL64,
          DECIMAL128,
          SYMBOL,
          VARCHAR,
          BINARY,
          IPV4,
          LONG_ARRAY ->
          new PlainVector(column.dataType());
    };
  }

  /** Moves on to another batch. */
  void load(ResultColumn values, int count) {
    column = values;
    rows = count;
  }

  @Override
  public boolean isNullAt(int row) {
    return column != null && column.isNull(row);
  }

  @Override
  public boolean hasNull() {
    return column != null && column.hasNull();
  }

  @Override
  public int numNulls() {
    int nulls = 0;
    for (int row = 0; row < rows; row++) {
      nulls += isNullAt(row) ? 1 : 0;
    }
    return nulls;
  }

  /** Holds only heap memory, and stays usable: some operators close a batch that is reused. */
  @Override
  public void close() {}

  @Override
  public boolean getBoolean(int row) {
    throw otherType();
  }

  @Override
  public byte getByte(int row) {
    throw otherType();
  }

  @Override
  public short getShort(int row) {
    throw otherType();
  }

  @Override
  public int getInt(int row) {
    throw otherType();
  }

  @Override
  public long getLong(int row) {
    throw otherType();
  }

  @Override
  public float getFloat(int row) {
    throw otherType();
  }

  @Override
  public double getDouble(int row) {
    throw otherType();
  }

  @Override
  public Decimal getDecimal(int row, int precision, int scale) {
    throw otherType();
  }

  @Override
  public UTF8String getUTF8String(int row) {
    throw otherType();
  }

  @Override
  public byte[] getBinary(int row) {
    throw otherType();
  }

  @Override
  public ColumnarArray getArray(int row) {
    throw otherType();
  }

  @Override
  public ColumnarMap getMap(int row) {
    throw otherType();
  }

  @Override
  public ColumnVector getChild(int ordinal) {
    throw otherType();
  }

  private UnsupportedOperationException otherType() {
    return new UnsupportedOperationException("the column is " + dataType().sql());
  }
}
