package org.questdbsf.spark.write;

import java.util.function.Function;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.encode.RowFault;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.lane.TaskLanes;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.TaskRef;

/** Fails the task at its first bad row, and reports the error to the driver. */
record FailPolicy(
    WriteTask task, TaskLanes lanes, InputPosition position, Function<RowFault, String> advice)
    implements RowErrorPolicy {

  @Override
  public void reject(InternalRow row, @Nullable MessageLetters.Part part, RowFault fault) {
    LaneSettings settings = task.settings();
    SfException e = settings.forUser(fault);
    TaskRef ref = task.ref();
    TaskRef origin = new TaskRef(ref.queryId(), ref.batch(), position.source(), ref.attempt());
    String table = settings.forUser(settings.plan().table());
    lanes.reportError(SfErrorEvent.of(e, origin, table, position.numberInSource()));
    String explained = settings.forUser(advice.apply(fault));
    throw TaskErrors.brief(e.code(), position.describe() + " cannot be written: " + explained);
  }

  @Override
  public boolean failsTask() {
    return true;
  }
}
