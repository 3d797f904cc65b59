package org.questdbsf.spark.write.task;

import java.util.function.Function;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.TaskLanes;

/** Fails the task at its first bad row, and reports the error to the driver. */
public record FailPolicy(
    WriteTask task, TaskLanes lanes, InputPosition position, Function<RowFault, String> advice)
    implements RowErrorPolicy {

  @Override
  public void reject(InternalRow row, @Nullable MessageLetters.Part part, RowFault fault) {
    LaneSettings settings = task.settings();

    TaskRef ref = task.ref();
    TaskRef origin = new TaskRef(ref.queryId(), ref.batch(), position.source(), ref.attempt());
    String table = settings.userTable(settings.plan().table());
    lanes.reportError(SfErrorEvent.of(fault, origin, table, position.numberInSource()));
    String explained = advice.apply(fault);
    throw TaskErrors.brief(fault.code(), position.describe() + " cannot be written: " + explained);
  }

  @Override
  public boolean failsTask() {
    return true;
  }
}
