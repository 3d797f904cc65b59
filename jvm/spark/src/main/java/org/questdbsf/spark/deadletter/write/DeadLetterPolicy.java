package org.questdbsf.spark.deadletter.write;

import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.spark.deadletter.executor.RowDeadLetters;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.questdbsf.spark.write.task.InputPosition;
import org.questdbsf.spark.write.task.RowErrorPolicy;
import org.questdbsf.spark.write.task.WriteTask;

/** Saves a task's bad rows as dead letters, and tells the driver of them. Not thread-safe. */
public final class DeadLetterPolicy implements RowErrorPolicy {
  private final WriteTask task;
  private final TaskLanes lanes;
  private final InputPosition position;
  private final RowDeadLetters letters;
  private final Consumer<InternalRow> onLetter;
  private String firstLetter;
  private boolean announced;

  /** Shows each row that becomes a dead letter to {@code onLetter}. */
  public DeadLetterPolicy(
      WriteTask task,
      TaskLanes lanes,
      InputPosition position,
      RowDeadLetters letters,
      Consumer<InternalRow> onLetter) {
    this.task = task;
    this.lanes = lanes;
    this.position = position;
    this.letters = letters;
    this.onLetter = onLetter;
  }

  @Override
  public void reject(InternalRow row, @Nullable MessageLetters.Part part, RowFault fault) {
    onLetter.accept(row);
    letters.add(row, position.numberInSource(), position.notedSource(), part, fault);
    if (firstLetter == null) {
      firstLetter =
          "%s goes to dead_letter_dir when its batch ends: %s"
              .formatted(position.describe(), fault.getMessage());
    }
  }

  @Override
  public boolean failsTask() {
    return false;
  }

  @Override
  public void beginSource(int partition) {
    letters.beginSource(partition);
  }

  @Override
  public void announceFirst() {
    if (firstLetter != null && !announced) {
      announced = true;
      lanes.announce(SfEvent.ofDeadLetters(task.ref().queryId(), firstLetter));
    }
  }

  @Override
  public void commit() {
    letters.commit();
    letters.event().ifPresent(lanes::enqueue);
  }

  @Override
  public void abort() {
    letters.abort();
  }

  @Override
  public long dropped() {
    return letters.rows();
  }

  @Override
  public long expired() {
    return letters.expiredRows();
  }
}
