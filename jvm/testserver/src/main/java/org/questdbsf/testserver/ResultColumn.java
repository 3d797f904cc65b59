package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.questdb.cairo.ColumnType;
import io.questdb.cairo.sql.Record;
import java.util.BitSet;

/** Collects and encodes one column of a result batch. */
final class ResultColumn {
  private static final int BOOLEAN = 0x01;
  private static final int TIMESTAMP = 0x0A;
  private static final int DATE = 0x0B;
  private static final int GEOHASH = 0x0E;
  private static final int VARCHAR = 0x0F;
  private static final int TIMESTAMP_NS = 0x10;
  private static final int DECIMAL64 = 0x13;
  private static final int DECIMAL128 = 0x14;
  private static final int DECIMAL256 = 0x15;
  private static final int BINARY = 0x17;

  /** The null flag, a first offset or other prefix, and a last byte of the bitmap. */
  private static final int MAX_PREFIX_BYTES = 6;

  private final String name;
  private final int type;
  private final int wireType;
  private final ByteBuf values = Unpooled.buffer();
  private final ByteBuf ends = Unpooled.buffer();
  private final BitSet nulls = new BitSet();
  private int rows;
  private int valuesBeforeLast;
  private int endsBeforeLast;

  /** Refuses the types that the real server refuses. */
  ResultColumn(String name, int type) throws RefusedException {
    this.name = name;
    this.type = type;
    this.wireType = wireType(type);
  }

  private static int wireType(int type) throws RefusedException {
    return switch (ColumnType.tagOf(type)) {
      case ColumnType.BOOLEAN -> BOOLEAN;
      case ColumnType.BYTE -> 0x02;
      case ColumnType.SHORT -> 0x03;
      case ColumnType.INT -> 0x04;
      case ColumnType.LONG -> 0x05;
      case ColumnType.FLOAT -> 0x06;
      case ColumnType.DOUBLE -> 0x07;
      case ColumnType.SYMBOL -> 0x09;
      case ColumnType.TIMESTAMP -> ColumnType.isTimestampNano(type) ? TIMESTAMP_NS : TIMESTAMP;
      case ColumnType.DATE -> DATE;
      case ColumnType.UUID -> 0x0C;
      case ColumnType.LONG256 -> 0x0D;
      case ColumnType.GEOBYTE, ColumnType.GEOSHORT, ColumnType.GEOINT, ColumnType.GEOLONG ->
          GEOHASH;
      case ColumnType.STRING, ColumnType.VARCHAR -> VARCHAR;
      case ColumnType.ARRAY -> {
        if (ColumnType.decodeArrayElementType(type) != ColumnType.DOUBLE) {
          throw unsupported(type);
        }
        yield 0x11;
      }
      case ColumnType.DECIMAL64 -> DECIMAL64;
      case ColumnType.DECIMAL128 -> DECIMAL128;
      case ColumnType.DECIMAL256 -> DECIMAL256;
      case ColumnType.CHAR -> 0x16;
      case ColumnType.BINARY -> BINARY;
      case ColumnType.IPv4 -> 0x18;
      default -> throw unsupported(type);
    };
  }

  private static RefusedException unsupported(int type) {
    return new RefusedException(
        ReadFrames.INTERNAL, "QWP egress: unsupported column type " + ColumnType.nameOf(type));
  }

  void add(ResultCells cells, Record row, int column) {
    valuesBeforeLast = values.writerIndex();
    endsBeforeLast = ends.writerIndex();
    if (!cells.copy(row, column, type, values)) {
      values.writerIndex(valuesBeforeLast);
      nulls.set(rows);
    } else if (wireType == VARCHAR || wireType == BINARY) {
      ends.writeIntLE(values.writerIndex());
    }
    rows++;
  }

  void removeLast() {
    values.writerIndex(valuesBeforeLast);
    ends.writerIndex(endsBeforeLast);
    nulls.clear(--rows);
  }

  /** An upper bound for what {@link #writeSchema} and {@link #drainTo} write. */
  long maxBytes() {
    long schema = 3L * name.length() + MAX_PREFIX_BYTES;
    return schema + MAX_PREFIX_BYTES + rows / 8 + values.writerIndex() + ends.writerIndex();
  }

  void writeSchema(ByteBuf out) {
    ReadFrames.text(out, name);
    out.writeByte(wireType);
  }

  /** Writes the collected rows and forgets them. */
  void drainTo(ByteBuf out) {
    out.writeBoolean(!nulls.isEmpty());
    if (!nulls.isEmpty()) {
      writeBits(nulls, out);
    }
    switch (wireType) {
      case BOOLEAN -> {
        BitSet set = new BitSet();
        for (int row = 0; row < rows; row++) {
          set.set(row, values.getBoolean(row));
        }
        writeBits(set, out);
      }
      case TIMESTAMP, TIMESTAMP_NS, DATE -> GorillaWriter.write(values, out);
      case VARCHAR, BINARY -> out.writeIntLE(0).writeBytes(ends).writeBytes(values);
      case GEOHASH -> ReadFrames.varint(out, ColumnType.getGeoHashBits(type)).writeBytes(values);
      case DECIMAL64, DECIMAL128, DECIMAL256 ->
          out.writeByte(ColumnType.getDecimalScale(type)).writeBytes(values);
      default -> out.writeBytes(values);
    }
    values.clear();
    ends.clear();
    nulls.clear();
    rows = 0;
  }

  private void writeBits(BitSet bits, ByteBuf out) {
    byte[] bytes = bits.toByteArray();
    out.writeBytes(bytes).writeZero((rows + 7) / 8 - bytes.length);
  }
}
