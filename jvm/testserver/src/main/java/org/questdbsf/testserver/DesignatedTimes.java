package org.questdbsf.testserver;

import io.questdb.cairo.ColumnType;
import io.questdb.cairo.TableWriter;
import io.questdb.cairo.wal.WalWriter;
import io.questdb.std.Numbers;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.qwp.decode.DecodedColumn;
import org.questdbsf.testserver.CellWriter.ValueRefusedException;

/**
 * Supplies a block's designated timestamps, from the unnamed column or from a column named like the
 * table's designated timestamp.
 *
 * <p>Sending both corrupts the table, as on the real server. Both are appended to the same column,
 * which shifts the timestamps of this message and later ones.
 */
final class DesignatedTimes {
  private final WalWriter writer;
  private final int column;
  private final boolean nanos;
  private final long now;
  private final List<DecodedColumn> sent = new ArrayList<>();

  DesignatedTimes(WalWriter writer) {
    this.writer = writer;
    this.column = writer.getMetadata().getTimestampIndex();
    int type = writer.getMetadata().getColumnType(column);
    this.nanos = ColumnType.isTimestampNano(type);
    this.now = ColumnType.getTimestampDriver(type).getTicks();
  }

  void add(DecodedColumn times) throws RefusedException {
    switch (times.type()) {
      case TIMESTAMP, TIMESTAMP_NANOS, DATE, LONG, DOUBLE -> sent.add(times);
      case BYTE, SHORT, INT, FLOAT, CHAR, IPV4, UUID, LONG256 ->
          throw new RefusedException(
              RefusedException.WRITE_ERROR,
              "designated timestamp of type " + times.type() + ": not read by this server");
      default ->
          throw new RefusedException(
              RefusedException.INTERNAL_ERROR,
              "unexpected error: class " + times.type() + " cannot be cast to class TIMESTAMP");
    }
  }

  /** Returns a row's value in the last timestamp column, or the server's time if it has none. */
  long at(int row) throws RefusedException, ValueRefusedException {
    if (sent.isEmpty()) {
      return now;
    }
    DecodedColumn times = sent.get(sent.size() - 1);
    if (!times.isNull(row)) {
      return value(times, row);
    }
    if (!times.hasBitmap()) {
      throw new RefusedException(
          RefusedException.WRITE_ERROR, "designated timestamp column cannot be NULL");
    }
    return now;
  }

  /** Appends all timestamp columns but the last, which shifts every later value. */
  void appendSurplus() throws ValueRefusedException {
    for (DecodedColumn times : sent.subList(0, Math.max(0, sent.size() - 1))) {
      TableWriter.Row anywhere = writer.newRowDeferTimestamp();
      for (int row = 0; row < times.rows(); row++) {
        anywhere.putLong(column, times.isNull(row) ? Numbers.LONG_NULL : value(times, row));
      }
    }
  }

  /** Converts a timestamp to the column's unit. Returns the raw bits of other types. */
  private long value(DecodedColumn times, int row) throws ValueRefusedException {
    return switch (times.type()) {
      case TIMESTAMP, TIMESTAMP_NANOS -> TimeCells.convert(times.getLong(row), times.type(), nanos);
      case DOUBLE -> Double.doubleToRawLongBits(times.getDouble(row));
      default -> times.getLong(row);
    };
  }
}
