package org.questdbsf.read;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultColumn;

/**
 * Tracks the rows that a cursor has returned: all rows before a designated time, and a number of
 * rows at that time. If that number is zero, a new query can resume at that time without repeating
 * or omitting a row. Concurrent writes do not affect this, because a row's designated time never
 * changes.
 */
final class ReadPosition {
  /** The designated timestamp's position in a batch, or -1 if the rows cannot be continued. */
  private final int column;

  private final boolean descending;
  private long rows;
  private long rowsAtStart;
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

  /** Notes that a new query begins here. */
  void beginQuery() {
    rowsAtStart = rows;
  }

  /** Whether rows were handed out before the current query began. */
  boolean isContinued() {
    return rowsAtStart > 0;
  }

  /** Whether rows of the current query were handed out. */
  boolean hasAdvanced() {
    return rows > rowsAtStart;
  }

  long time() {
    return time;
  }

  long rowsAtTime() {
    return rowsAtTime;
  }

  /**
   * Checks that a new batch is in time order, because resuming a query relies on that order.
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
            "the server sent the timestamp "
                + next
                + " after "
                + last
                + ", against the query's order.");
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

  /**
   * Removes the rows that have the batch's last timestamp, and moves the position to that time. The
   * batch may become empty.
   */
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
