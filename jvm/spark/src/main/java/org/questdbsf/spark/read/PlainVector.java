package org.questdbsf.spark.read;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;

/** Values that Spark reads in place: numbers, text and bytes. */
final class PlainVector extends ReadVector {
  private static final int LONG_DIGITS = ColumnType.digits(QwpType.DECIMAL64);

  PlainVector(DataType type) {
    super(type);
  }

  @Override
  public boolean getBoolean(int row) {
    return column.bool(row);
  }

  @Override
  public byte getByte(int row) {
    return column.bytes()[column.at(row)];
  }

  @Override
  public short getShort(int row) {
    return LittleEndian.getShort(column.bytes(), column.at(row));
  }

  @Override
  public int getInt(int row) {
    return LittleEndian.getInt(column.bytes(), column.at(row));
  }

  @Override
  public long getLong(int row) {
    return LittleEndian.getLong(column.bytes(), column.at(row));
  }

  @Override
  public float getFloat(int row) {
    return Float.intBitsToFloat(getInt(row));
  }

  @Override
  public double getDouble(int row) {
    return Double.longBitsToDouble(getLong(row));
  }

  @Override
  public Decimal getDecimal(int row, int precision, int scale) {
    if (isNullAt(row)) {
      return null;
    }
    if (precision <= LONG_DIGITS) {
      return Decimal.apply(getLong(row), precision, scale);
    }
    BigDecimal value = decimal(column.bytes(), column.at(row), QwpType.DECIMAL128.width(), scale);
    return Decimal.apply(value, precision, scale);
  }

  /** Reads a little-endian decimal in two's complement. */
  static BigDecimal decimal(byte[] bytes, int at, int width, int scale) {
    byte[] bigEndian = new byte[width];
    for (int i = 0; i < width; i++) {
      bigEndian[i] = bytes[at + width - 1 - i];
    }
    return new BigDecimal(new BigInteger(bigEndian), scale);
  }

  @Override
  public UTF8String getUTF8String(int row) {
    if (isNullAt(row)) {
      return null;
    }
    int start = column.start(row);
    return UTF8String.fromBytes(column.bytes(), start, column.end(row) - start);
  }

  @Override
  public byte[] getBinary(int row) {
    return isNullAt(row)
        ? null
        : Arrays.copyOfRange(column.bytes(), column.start(row), column.end(row));
  }
}
