package org.questdbsf.spark.write.task;

import java.util.function.UnaryOperator;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * The input of a task whose rows are table rows. Flattens their structs, and collects them in a
 * {@link RowRun}, which is encoded faster than single rows. Not thread-safe.
 */
public final class PlainInput implements RowInput {
  private final WriteTask task;
  private final UnaryOperator<InternalRow> flatten;
  private final RowRun run;
  private final InputPosition position;
  private final LaneWriter output;
  private final RowErrorPolicy errors;

  public PlainInput(
      WriteTask task,
      FlatSchema flat,
      InputPosition position,
      LaneWriter output,
      RowErrorPolicy errors) {
    this.task = task;
    this.flatten = flat.rows();
    this.run = new RowRun(flat.schema().fields().length);
    this.position = position;
    this.output = output;
    this.errors = errors;
  }

  @Override
  public void write(InternalRow given) throws InterruptedException {
    InternalRow row = flatten.apply(given);
    if (!run.add(row)) {
      writeRows(row);
    } else if (run.isFull()) {
      writeRows(null);
    }
  }

  @Override
  public void writeAtOnce(InternalRow row) throws InterruptedException {
    writeRows(flatten.apply(row));
  }

  @Override
  public void flush() throws InterruptedException {
    writeRows(null);
  }

  /** Writes the run's rows, and then {@code last} unless it is null. */
  private void writeRows(@Nullable InternalRow last) throws InterruptedException {
    task.failIfKilled();
    try {
      for (int i = run.size() == 0 ? 0 : writeRun(); i < run.size(); i++) {
        writeRow(run.get(i));
      }
      if (last != null) {
        writeRow(last);
      }
    } finally {
      run.restart(output.runLimit());
    }
  }

  /** Returns how many of the run's rows it has written. The others must go one at a time. */
  private int writeRun() throws InterruptedException {
    int count = output.appendRun(run, position.number() + 1);
    position.advance(count);
    return count;
  }

  private void writeRow(InternalRow row) throws InterruptedException {
    position.advance(1);
    RowFault fault = output.append(row, position.number());
    if (fault != null) {
      errors.reject(row, fault);
    }
  }
}
