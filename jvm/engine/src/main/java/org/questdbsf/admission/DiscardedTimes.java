package org.questdbsf.admission;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableState;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Finds the designated timestamps of a frame whose rows a table would acknowledge and then discard,
 * because of its TTL or a read-only partition. It also finds those that differ from a table's
 * hidden constant, whose rows would replace no other. Goes by one description of the table.
 * Immutable.
 */
public final class DiscardedTimes {
  private final TableState state;

  DiscardedTimes(TableState state) {
    this.state = state;
  }

  /**
   * Whether no designated timestamp of a frame can be in a read-only partition, or is too old.
   *
   * @param keptFrom the earliest time to take, or {@link RetentionFloor#NONE}
   */
  public boolean takesTimes(StoredFrame frame, long keptFrom) {
    return frame.columns().stream().allMatch(column -> isKept(column, frame.rows(), keptFrom));
  }

  /** Whether the table takes every timestamp from this one on, apart from its TTL. */
  public boolean takesAllFrom(long micros) {
    return micros >= state.readOnly().writableFrom() && !HiddenTime.isConstantIn(state.table());
  }

  /** As {@link #takesTimes}, for one column. True for any but the designated timestamp. */
  boolean isKept(StoredColumn column, int rows, long keptFrom) {
    if (column.name().isEmpty()
        && HiddenTime.isConstantIn(state.table())
        && IntStream.range(0, rows)
            .anyMatch(
                row -> !column.isNull(row) && micros(column, row) != HiddenTime.CONSTANT_VALUE)) {
      return false;
    }
    long from = column.name().isEmpty() ? Math.max(keptFrom, state.readOnly().writableFrom()) : 0;
    for (int row = 0; from > 0 && row < rows; row++) {
      long micros = column.isNull(row) ? from : micros(column, row);
      if (micros < from && (micros < keptFrom || state.readOnly().mayContain(micros))) {
        return false;
      }
    }
    return true;
  }

  private static long micros(StoredColumn column, int row) {
    long time = column.integer(row);
    return column.type() == QwpType.TIMESTAMP_NANOS ? time / 1000 : time;
  }

  /**
   * What a TTL makes of a frame.
   *
   * @param keptFrom see {@link RetentionFloor#keptFrom}
   * @param rows how many of its rows are older
   */
  public record Expiry(long keptFrom, int rows) {
    public static final Expiry NONE = new Expiry(RetentionFloor.NONE, 0);
  }

  /** Judges a frame's rows but the {@code unsent} ones, after they have raised the floor. */
  public Expiry expiry(StoredFrame frame, BitSet unsent, RetentionFloor floor, long nowMicros) {
    if (state.table() == null) {
      return Expiry.NONE;
    }
    StoredColumn time = frame.columns().stream().filter(this::isTime).findAny().orElse(null);
    long[] times =
        IntStream.range(0, time == null ? 0 : frame.rows())
            .filter(row -> !unsent.get(row))
            // In a named column, a null is rejected and does not stand for the server's time.
            .filter(row -> time.name().isEmpty() || !time.isNull(row))
            .mapToLong(row -> time.isNull(row) ? nowMicros : micros(time, row))
            .toArray();
    Arrays.stream(times).max().ifPresent(floor::observe);
    long keptFrom = floor.keptFrom(nowMicros, state.table().partitionBy());
    return new Expiry(keptFrom, (int) Arrays.stream(times).filter(one -> one < keptFrom).count());
  }

  /** A write that began in an outage may carry the timestamp as a column of the same name. */
  private boolean isTime(StoredColumn column) {
    String name = Names.fold(column.name());
    boolean hasTimes =
        column.type() == QwpType.TIMESTAMP || column.type() == QwpType.TIMESTAMP_NANOS;
    return name.isEmpty()
        || hasTimes && state.table().designated().map(Names::fold).filter(name::equals).isPresent();
  }
}
