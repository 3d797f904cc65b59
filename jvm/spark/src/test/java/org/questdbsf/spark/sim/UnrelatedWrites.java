package org.questdbsf.spark.sim;

import java.util.List;
import javax.annotation.Nullable;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.monitor.state.DriverState;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.monitor.state.WriteState;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.LaneSettings;

/** Batch writes, or the writes of one {@code foreachBatch}, to a table of no job. Some fail. */
final class UnrelatedWrites {
  private final World world;
  private final LaneSettings settings = Route.settings("other", false, "other");
  private final WriteSpec.Kind kind;
  @Nullable private QueryState stream;

  UnrelatedWrites(World world) {
    this.world = world;
    this.kind = world.oneIn(3) ? WriteSpec.Kind.FOREACH_BATCH : WriteSpec.Kind.BATCH;
  }

  void write(int count) {
    for (int i = 0; i < count; i++) {
      world.post(this::writeOnce);
    }
  }

  private void writeOnce(DriverState state) {
    long number = world.nextNumber();
    var run = new RunId("other-" + number, number);
    boolean isBatch = kind == WriteSpec.Kind.BATCH;
    var spec =
        new WriteSpec(
            run,
            isBatch ? run.queryId() : "other",
            kind,
            settings.options(),
            settings,
            WriteSpec.Lanes.NONE);
    if (!isBatch && stream == null) {
      stream = state.streamBegan(spec, null, null, Findings.NONE, verdict -> {});
    }
    WriteState write = state.writeBegan(stream, spec);
    var snapshot =
        new Snapshot(
            new ExecutorId("z", "0"),
            run,
            number,
            number,
            new MetricValues(),
            Health.OK,
            null,
            List.of(),
            true,
            false,
            List.of(),
            0);
    var report = new TaskReport(new TaskReport.Output(List.of(), 1, 0, 0), snapshot, List.of());
    state.tasksCommitted(write, List.of(report), List.of());
    state.writeEnded(
        write, number % 16 == 0 ? SfEvent.Kind.FAILED : SfEvent.Kind.ENDED, "ended", null);
  }
}
