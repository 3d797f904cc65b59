package org.questdbsf.spark.write.task;

import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.keys.KeyHashes;
import org.questdbsf.spark.write.keys.TaskKeys;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.TaskRows;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.TaskLanes;

/**
 * Appends a task's table rows to a lane. Borrows the lane at the first row, and changes to another
 * when it has too many symbols or tables. Not thread-safe.
 */
public final class LaneWriter {
  private final WriteTask task;
  private final TaskLanes lanes;
  private final InputPosition position;
  private final LongSupplier rowNumbers; // null unless the write is staged
  @Nullable private final TaskKeys keys;
  private final LaneOrder order;
  private final LaneTotals totals;
  private final HeldOutput held; // null if the task writes to its tables itself
  private TaskRows rows; // null without a lane
  private long written;
  private long bytesOfEarlierLanes;

  public LaneWriter(WriteTask task, TaskLanes lanes, InputPosition position) {
    LaneSettings settings = task.settings();
    this.task = task;
    this.lanes = lanes;
    this.position = position;
    this.rowNumbers = settings.isStaged() ? settings.staged().numbering().of(task.id()) : null;
    this.keys = task.keys() == null ? null : new TaskKeys(task.keys(), settings);
    this.order = new LaneOrder(task.stamp());
    this.totals = new LaneTotals(task);
    Holding holding = task.holding();
    this.held =
        holding == null
            ? null
            : new HeldOutput(
                settings,
                holding,
                holding.attemptOf(task.ref().partition(), task.id(), task.isRetry()));
  }

  /** How many rows the next {@link #appendRun} may take. */
  int runLimit() {
    return rows == null ? 0 : rows.runLimit();
  }

  /** As {@link TaskRows#appendRun}, and publishes the rows that are due. */
  int appendRun(RowRun run, long firstNumber) throws InterruptedException {
    int count = rows.appendRun(run, firstNumber);
    if (count > 0) {

      appended(count);
    }
    return count;
  }

  /** Appends a row, and publishes the rows that are due. Returns the row's fault, or null. */
  @Nullable
  public RowFault append(InternalRow row, long number) throws InterruptedException {
    try {
      ensureLane();
      rows.append(row, number);

    } catch (SfException e) {
      return faultOrThrow(e);
    }
    appended(1);
    return null;
  }

  /**
   * Returns an error that is the fault of the current row. Any other error ends the task, because a
   * failed lane can have the same code as a bad row.
   */
  public RowFault faultOrThrow(SfException e) {
    if (e instanceof RowFault fault && TaskErrors.isAboutData(fault)) {
      return fault;
    }
    throw withContext(e);
  }

  public void ensureLane() throws InterruptedException {
    if (rows == null) {
      borrowLane();
    }
  }

  private void borrowLane() throws InterruptedException {
    Lane lane = lanes.borrow();
    lane.take(task.digests());
    order.enter(lane);
    rows = new TaskRows(task.settings(), lane, task.ref(), task.clock());
    rows.holdIn(held);
    rows.hashWith(keys);
    if (rowNumbers != null) {
      rows.numberWith(rowNumbers);
    }
  }

  private void appended(int count) throws InterruptedException {
    written += count;
    try {
      rows.publishDue();
      if (rows.wantsNewLane() || position.sourceCount() > 1 && rows.hasMostTables()) {
        changeLane();
      }
    } catch (SfException e) {
      throw withContext(e);
    }
  }

  /** Commits and returns the lane. The next row borrows another. */
  private void changeLane() throws InterruptedException {
    commit();
    order.leave(rows);
    bytesOfEarlierLanes += rows.bytes();
    lanes.release(true);

    rows = null;
  }

  /** Commits the rows in the lane, and keeps the lane. An error lacks {@link #withContext}. */
  void commit() throws InterruptedException {
    if (rows != null) {
      rows.commit();
      lanes.waited(rows.ackWaitNanos());
      totals.addCommitted(rows, written);
    }
  }

  /** Adds what a failed task may have stored to the totals. Call it after the lane's release. */
  void countSentRows() {
    if (rows != null) {
      rows.moveSentRowsTo(totals.sent());
    }
  }

  /** Publishes all rows, although they fill no frame. */
  void publish() throws InterruptedException {
    try {
      if (rows != null) {
        rows.publishAll();
      }
    } catch (SfException e) {
      throw withContext(e);
    }
  }

  /** Throws the error that has ended the lane, if there is one. */
  void checkLane() {
    try {
      if (rows != null) {
        rows.checkLane();
      }
    } catch (SfException e) {
      throw withContext(e);
    }
  }

  /** Adds what the lane knows of an error that ends the task. */
  SfException withContext(SfException e) {
    return TaskErrors.withContext(e, task.settings(), rows);
  }

  /** The deduplication keys of the last row's table; empty if they are unknown. */
  public List<String> keysOfLastTable() {
    return rows == null ? List.of() : rows.keysOfLastTable().orElse(List.of());
  }

  /** The deduplication keys of a row's table; empty if they are unknown. Needs a lane. */
  public List<String> keysFor(InternalRow row) throws InterruptedException {
    return rows.keysFor(row).orElse(List.of());
  }

  long written() {
    return written;
  }

  long bytes() {
    return bytesOfEarlierLanes + (rows == null ? 0 : rows.bytes());
  }

  /** After the commit: the rows that are left to the driver. */
  Optional<HeldOutput.Result> held() {
    return Optional.ofNullable(held).map(output -> output.result(totals.unsent()));
  }

  LaneTotals totals() {
    return totals;
  }

  /** Says that the next rows have no order with the earlier ones. */
  void beginRun(boolean isOfFile) throws InterruptedException {
    if (rows != null) {
      rows.hashKeys();
    }
    keys.beginRun(isOfFile);
  }

  /** Call it once, after the commit. */
  KeyHashes keyHashes() throws InterruptedException {
    return keys == null ? KeyHashes.NONE : keys.finish();
  }
}
