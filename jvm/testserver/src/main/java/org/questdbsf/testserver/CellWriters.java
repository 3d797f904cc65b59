package org.questdbsf.testserver;

import io.questdb.cairo.ColumnType;
import io.questdb.cairo.arr.DirectArray;
import io.questdb.std.BinarySequence;
import io.questdb.std.str.Utf8String;
import org.questdbsf.qwp.decode.DecodedColumn;

/**
 * Selects the conversion from a wire type to a column type. Mirrors the real server, as recorded in
 * {@code integration/proofs/conformance/matrix.tsv}.
 *
 * <p>Many conversions silently change the value: integers become timestamps, LONG is rounded to
 * DOUBLE, timestamps lose their microseconds as text, strings are parsed as numbers, and CHAR keeps
 * only the first character. Only the client can prevent this.
 */
final class CellWriters {
  private CellWriters() {}

  /**
   * Returns the writer for a wire column and its target column.
   *
   * @param array scratch space for array values; must stay open until the last put
   * @throws RefusedException if the types are incompatible
   */
  static CellWriter of(DecodedColumn values, Target target, DirectArray array)
      throws RefusedException {
    CellWriter writer = find(values, target, array);
    if (writer == null) {
      throw TypeRefusals.of(values, target);
    }
    return writer;
  }

  private static CellWriter find(DecodedColumn values, Target target, DirectArray array)
      throws RefusedException {
    return switch (values.type()) {
      case BOOLEAN -> NumberCells.ofBoolean(values, target);
      case BYTE, SHORT, INT, LONG -> NumberCells.ofInteger(values, target);
      case FLOAT, DOUBLE -> NumberCells.ofFloating(values, target);
      case DECIMAL64, DECIMAL128, DECIMAL256 -> DecimalCells.ofDecimal(values, target);
      case TIMESTAMP, TIMESTAMP_NANOS -> TimeCells.ofTimestamp(values, target);
      case DATE -> TimeCells.ofDate(values, target);
      case SYMBOL -> TextCells.orSymbol(values::getText, target);
      case VARCHAR -> varchar(values, target);
      case CHAR -> character(values, target);
      case BINARY -> binary(values, target);
      case UUID -> uuid(values, target);
      case LONG256 -> long256(values, target);
      case GEOHASH -> geohash(values, target);
      case IPV4 -> ipv4(values, target);
      case DOUBLE_ARRAY -> ArrayCells.ofDoubles(values, target, array);
      case LONG_ARRAY -> ArrayCells.ofLongs(values, target, array);
    };
  }

  private static CellWriter varchar(DecodedColumn values, Target target) {
    return switch (target.tag()) {
      case ColumnType.STRING, ColumnType.VARCHAR, ColumnType.SYMBOL ->
          TextCells.orSymbol(values::getText, target);
      case ColumnType.BINARY -> bytes(values, target);
      default -> ParsedCells.of(values, target);
    };
  }

  /** Text columns refuse BINARY. Numeric and time columns parse it as text. */
  private static CellWriter binary(DecodedColumn values, Target target) {
    return switch (target.tag()) {
      case ColumnType.STRING, ColumnType.VARCHAR, ColumnType.SYMBOL, ColumnType.CHAR -> null;
      case ColumnType.BINARY -> bytes(values, target);
      default -> ParsedCells.of(values, target);
    };
  }

  private static CellWriter bytes(DecodedColumn values, Target target) {
    return (row, i) -> row.putBin(target.index(), new Bytes(values.getBytes(i)));
  }

  /** VARCHAR gets only the character's low byte, which corrupts anything but ASCII. */
  private static CellWriter character(DecodedColumn values, Target target) {
    int column = target.index();
    return switch (target.tag()) {
      case ColumnType.CHAR -> (row, i) -> row.putChar(column, (char) values.getLong(i));
      case ColumnType.STRING -> (row, i) -> row.putStr(column, (char) values.getLong(i));
      case ColumnType.VARCHAR ->
          (row, i) -> {
            byte[] utf8 = {(byte) values.getLong(i)};
            row.putVarchar(column, new Utf8String(utf8, utf8[0] >= 0));
          };
      default -> null;
    };
  }

  private static CellWriter uuid(DecodedColumn values, Target target) {
    return target.tag() == ColumnType.UUID
        ? (row, i) -> row.putLong128(target.index(), values.getUuidLo(i), values.getUuidHi(i))
        : TextCells.of(i -> TextCells.uuid(values, i), target);
  }

  private static CellWriter long256(DecodedColumn values, Target target) {
    return target.tag() == ColumnType.LONG256
        ? (row, i) ->
            row.putLong256(
                target.index(),
                values.getLong256(i, 0),
                values.getLong256(i, 1),
                values.getLong256(i, 2),
                values.getLong256(i, 3))
        : TextCells.of(i -> TextCells.long256(values, i), target);
  }

  private static CellWriter geohash(DecodedColumn values, Target target) {
    if (!ColumnType.isGeoHash(target.type())) {
      return TextCells.of(i -> TextCells.geohash(values, i), target);
    }
    return ColumnType.getGeoHashBits(target.type()) == values.precision()
        ? (row, i) -> row.putGeoHash(target.index(), values.getGeohash(i))
        : null;
  }

  private static CellWriter ipv4(DecodedColumn values, Target target) {
    return target.tag() == ColumnType.IPv4
        ? (row, i) -> row.putIPv4(target.index(), (int) values.getLong(i))
        : TextCells.of(i -> TextCells.ipv4(values, i), target);
  }

  /**
   * Wraps a BINARY value. QuestDB's address-and-length overload would store an empty value as null.
   */
  private record Bytes(byte[] bytes) implements BinarySequence {
    @Override
    public byte byteAt(long index) {
      return bytes[(int) index];
    }

    @Override
    public long length() {
      return bytes.length;
    }
  }
}
