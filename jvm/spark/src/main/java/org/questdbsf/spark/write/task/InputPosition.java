package org.questdbsf.spark.write.task;

import org.questdbsf.spark.deadletter.executor.RowDeadLetters;

/**
 * Where the current row is in a task's input. After a shuffle by {@code TinyTasks}, users see a row
 * numbered within its source, which is the task that would have written it. Not thread-safe.
 */
public final class InputPosition {
  private final WriteTask task;
  private final RowSources sources = new RowSources();
  private long number;
  private int source;
  private long rowsBeforeSource;

  public InputPosition(WriteTask task) {
    this.task = task;
    this.source = task.ref().partition();
  }

  public void advance(int rows) {
    number += rows;
  }

  /** The current row's number in the task, from 1. */
  public long number() {
    return number;
  }

  /** The current row's number in its source, from 1. */
  public long numberInSource() {
    return number - rowsBeforeSource;
  }

  /** The partition by which the current row is numbered. */
  int source() {
    return source;
  }

  /** Numbers the next rows from 1, as those of another partition. */
  void beginSource(int partition) {
    source = partition;
    rowsBeforeSource = number;
  }

  /** Notes the source of the next row. Each further source has its own limit of dead letters. */
  void nextRowIsOf(int partition) {
    if (sources.add(partition) && sources.count() > 1) {
      RowDeadLetters.renewLimit(task.settings(), task.ref());
    }
  }

  /** What {@link #nextRowIsOf} was told of the current row; 0 if it is never called. */
  public int notedSource() {
    return sources.of(number);
  }

  /** How many sources {@link #nextRowIsOf} has noted. */
  int sourceCount() {
    return sources.count();
  }

  /** Names the current row in a message. */
  public String describe() {
    long batch = task.ref().batch();
    String ofBatch = batch == WriteTask.NO_EPOCH ? "" : ", batch " + batch + ",";
    return "row %s of partition %s%s".formatted(numberInSource(), source, ofBatch);
  }
}
