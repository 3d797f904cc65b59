package org.questdbsf.read;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultColumn;

/**
 * How far a cursor has handed out rows: all rows before a designated time, and some rows at that
 * time. If there are none at that time, a new query from it repeats no row and omits none, whatever
 * was written meanwhile, because a row never changes its designated time.
 */
final class ReadPosition {
  /** The designated timestamp's position in a batch, or -1 if the rows cannot be continued. */
  private final int column;

  private final boolean descending;
  private long rows;
  private long time;
  private long rowsAtTime;

  ReadPosition(int column, boolean descending) {
    this.column = column;
    this.descending = descending;
  }

  /** Whether the rows have an order by which they can be continued. */
  boolean isOrdered() {
    return column >= 0;
  }

  long rows() {
    return rows;
  }

  long time() {
    return time;
  }

  long rowsAtTime() {
    return rowsAtTime;
  }

  /**
   * Checks the order of a batch that has arrived, on which continuing depends.
   *
   * @param before the batch that is held back; it may have no rows
   */
  void inspect(ResultBatch batch, ResultBatch before) {
    if (!isOrdered()) {
      return;
    }
    ResultColumn times = batch.columns().get(column);
    if (times.hasNull()) {
      throw new SfException(
          ErrorCode.PROTOCOL_VIOLATION,
          "the server sent a row without its designated timestamp, so its answer is wrong. Read"
              + " again with pushdown=off.");
    }
    long last = before.rows() > 0 ? lastTime(before) : rows > 0 ? time : times.time(0);
    for (int row = 0; row < batch.rows(); row++) {
      long next = times.time(row);
      if (descending ? next > last : next < last) {
        throw new SfException(
            ErrorCode.PROTOCOL_VIOLATION,
            "the server sent the time " + next + " after " + last + ", against the query's order.");
      }
      last = next;
    }
  }

  /** Moves behind a batch that is handed out. */
  void advance(ResultBatch batch) {
    if (isOrdered()) {
      long last = lastTime(batch);
      rowsAtTime = (last == time ? rowsAtTime : 0) + batch.rows() - rowsBeforeLastTime(batch);
      time = last;
    }
    rows += batch.rows();
  }

  /** Whether {@link #stopWithin} would leave no row handed out at the time of the position. */
  boolean canStopWithin(ResultBatch next) {
    return isOrdered() && (rows == 0 || lastTime(next) != time);
  }

  /** Cuts the rows of its last time from the next batch, perhaps all, and moves to that time. */
  void stopWithin(ResultBatch next) {
    time = lastTime(next);
    rowsAtTime = 0;
    next.setRows(rowsBeforeLastTime(next));
    rows += next.rows();
  }

  private long lastTime(ResultBatch batch) {
    return batch.columns().get(column).time(batch.rows() - 1);
  }

  private int rowsBeforeLastTime(ResultBatch batch) {
    ResultColumn times = batch.columns().get(column);
    long last = lastTime(batch);
    int count = batch.rows() - 1;
    while (count > 0 && times.time(count - 1) == last) {
      count--;
    }
    return count;
  }
}
