package org.questdbsf.arrow;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.questdbsf.qwp.encode.BulkColumn;

/** Reads a buffer of numbers without loss: each as a Long, Float, Double or BigDecimal. */
public interface ArrowNumbers {
  Number get(int index);

  /** Integers of 1, 2, 4 or 8 bytes. */
  static ArrowNumbers integers(ByteBuffer values, int width, boolean signed) {
    ByteBuffer in = littleEndian(values);
    return index -> {
      long value = BulkColumn.integer(in, index, width, signed);
      if (signed || value >= 0) {
        return value;
      }
      return new BigDecimal(Long.toUnsignedString(value));
    };
  }

  /** Floating-point numbers of 4 or 8 bytes. */
  static ArrowNumbers floats(ByteBuffer values, int width) {
    ByteBuffer in = littleEndian(values);
    return width == Float.BYTES ? i -> in.getFloat(i * width) : i -> in.getDouble(i * width);
  }

  /** Decimals of one scale, as unscaled numbers in two's complement. */
  static ArrowNumbers decimals(ByteBuffer values, int width, int scale) {
    return index -> {
      byte[] bigEndian = new byte[width];
      for (int i = 0; i < width; i++) {
        bigEndian[width - 1 - i] = values.get(index * width + i);
      }
      return new BigDecimal(new BigInteger(bigEndian), scale);
    };
  }

  private static ByteBuffer littleEndian(ByteBuffer buffer) {
    return buffer.duplicate().order(ByteOrder.LITTLE_ENDIAN);
  }
}
