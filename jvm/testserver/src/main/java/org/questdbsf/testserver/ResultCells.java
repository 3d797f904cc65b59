package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;
import io.questdb.cairo.ColumnType;
import io.questdb.cairo.GeoHashes;
import io.questdb.cairo.arr.ArrayView;
import io.questdb.cairo.sql.Record;
import io.questdb.std.BinarySequence;
import io.questdb.std.Decimal128;
import io.questdb.std.Decimal256;
import io.questdb.std.Long256;
import io.questdb.std.Long256Impl;
import io.questdb.std.str.Utf8Sequence;
import java.nio.charset.StandardCharsets;

/** Copies one value of a result row in its wire form. */
final class ResultCells {
  private final ResultSymbols symbols;
  private final Decimal128 decimal128 = new Decimal128();
  private final Decimal256 decimal256 = new Decimal256();

  ResultCells(ResultSymbols symbols) {
    this.symbols = symbols;
  }

  /** Returns false for a null. The caller then discards what was written. */
  boolean copy(Record row, int column, int type, ByteBuf out) {
    switch (ColumnType.tagOf(type)) {
      case ColumnType.BOOLEAN -> out.writeBoolean(row.getBool(column));
      case ColumnType.BYTE -> out.writeByte(row.getByte(column));
      case ColumnType.SHORT -> out.writeShortLE(row.getShort(column));
      case ColumnType.CHAR -> out.writeShortLE(row.getChar(column));
      default -> {
        return copyNullable(row, column, type, out);
      }
    }
    return true;
  }

  private boolean copyNullable(Record row, int column, int type, ByteBuf out) {
    return switch (ColumnType.tagOf(type)) {
      case ColumnType.INT -> int32(row.getInt(column), Integer.MIN_VALUE, out);
      case ColumnType.IPv4 -> int32(row.getIPv4(column), 0, out);
      case ColumnType.LONG -> int64(row.getLong(column), out);
      case ColumnType.DATE -> int64(row.getDate(column), out);
      case ColumnType.TIMESTAMP -> int64(row.getTimestamp(column), out);
      case ColumnType.DECIMAL64 -> int64(row.getDecimal64(column), out);
      case ColumnType.FLOAT -> float32(row.getFloat(column), out);
      case ColumnType.DOUBLE -> float64(row.getDouble(column), out);
      case ColumnType.SYMBOL -> symbol(row.getSymA(column), out);
      case ColumnType.STRING -> string(row.getStrA(column), out);
      case ColumnType.VARCHAR -> varchar(row.getVarcharA(column), out);
      case ColumnType.BINARY -> binary(row.getBin(column), out);
      case ColumnType.UUID -> uuid(row.getLong128Lo(column), row.getLong128Hi(column), out);
      case ColumnType.LONG256 -> long256(row.getLong256A(column), out);
      case ColumnType.GEOBYTE -> geohash(row.getGeoByte(column), type, out);
      case ColumnType.GEOSHORT -> geohash(row.getGeoShort(column), type, out);
      case ColumnType.GEOINT -> geohash(row.getGeoInt(column), type, out);
      case ColumnType.GEOLONG -> geohash(row.getGeoLong(column), type, out);
      case ColumnType.DECIMAL128 -> decimal128(row, column, out);
      case ColumnType.DECIMAL256 -> decimal256(row, column, out);
      case ColumnType.ARRAY -> array(row.getArray(column, type), out);
      default -> throw new IllegalStateException("no wire form for " + ColumnType.nameOf(type));
    };
  }

  private static boolean int32(int value, int nullValue, ByteBuf out) {
    out.writeIntLE(value);
    return value != nullValue;
  }

  private static boolean int64(long value, ByteBuf out) {
    out.writeLongLE(value);
    return value != Long.MIN_VALUE;
  }

  private static boolean float32(float value, ByteBuf out) {
    out.writeFloatLE(value);
    return !Float.isNaN(value);
  }

  private static boolean float64(double value, ByteBuf out) {
    out.writeDoubleLE(value);
    return !Double.isNaN(value);
  }

  private boolean symbol(CharSequence value, ByteBuf out) {
    if (value != null) {
      ReadFrames.varint(out, symbols.idOf(value));
    }
    return value != null;
  }

  private static boolean string(CharSequence value, ByteBuf out) {
    if (value != null) {
      out.writeBytes(value.toString().getBytes(StandardCharsets.UTF_8));
    }
    return value != null;
  }

  private static boolean varchar(Utf8Sequence value, ByteBuf out) {
    for (int i = 0; value != null && i < value.size(); i++) {
      out.writeByte(value.byteAt(i));
    }
    return value != null;
  }

  private static boolean binary(BinarySequence value, ByteBuf out) {
    for (long i = 0; value != null && i < value.length(); i++) {
      out.writeByte(value.byteAt(i));
    }
    return value != null;
  }

  private static boolean uuid(long low, long high, ByteBuf out) {
    out.writeLongLE(low).writeLongLE(high);
    return low != Long.MIN_VALUE || high != Long.MIN_VALUE;
  }

  private static boolean long256(Long256 value, ByteBuf out) {
    out.writeLongLE(value.getLong0()).writeLongLE(value.getLong1());
    out.writeLongLE(value.getLong2()).writeLongLE(value.getLong3());
    return !Long256Impl.isNull(value);
  }

  private static boolean geohash(long value, int type, ByteBuf out) {
    for (int shift = 0; shift < ColumnType.getGeoHashBits(type); shift += 8) {
      out.writeByte((int) (value >>> shift));
    }
    return value != GeoHashes.NULL;
  }

  private boolean decimal128(Record row, int column, ByteBuf out) {
    row.getDecimal128(column, decimal128);
    out.writeLongLE(decimal128.getLow()).writeLongLE(decimal128.getHigh());
    return !decimal128.isNull();
  }

  private boolean decimal256(Record row, int column, ByteBuf out) {
    row.getDecimal256(column, decimal256);
    out.writeLongLE(decimal256.getLl()).writeLongLE(decimal256.getLh());
    out.writeLongLE(decimal256.getHl()).writeLongLE(decimal256.getHh());
    return !decimal256.isNull();
  }

  private static boolean array(ArrayView value, ByteBuf out) {
    if (value == null || value.isNull()) {
      return false;
    }
    out.writeByte(value.getDimCount());
    for (int dimension = 0; dimension < value.getDimCount(); dimension++) {
      out.writeIntLE(value.getDimLen(dimension));
    }
    if (!value.isEmpty()) {
      elements(value, 0, 0, out);
    }
    return true;
  }

  /** Goes by strides, because a slice or a transposed array is not contiguous. */
  private static void elements(ArrayView array, int dimension, int index, ByteBuf out) {
    if (dimension == array.getDimCount()) {
      out.writeDoubleLE(array.getDouble(index));
      return;
    }
    for (int i = 0; i < array.getDimLen(dimension); i++) {
      elements(array, dimension + 1, index + i * array.getStride(dimension), out);
    }
  }
}
