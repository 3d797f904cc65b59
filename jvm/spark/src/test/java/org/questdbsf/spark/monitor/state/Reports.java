package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.status.SenderState;

/** Builds one report of an executor. By default it is empty and about run 1 of query q. */
public final class Reports {
  private final ExecutorId executor;
  private final MetricValues metrics = new MetricValues();
  private RunId run = new RunId("q", 1);
  private String disk;
  private long series;
  private long number;
  private Health health = Health.OK;
  private TaskReport.Output output = TaskReport.Output.NONE;
  private final List<SlotStatus> slots = new ArrayList<>();
  private boolean surveyed;

  public Reports(String executor) {
    this("h", executor);
  }

  Reports(String host, String executor) {
    this.executor = new ExecutorId(host, executor);
  }

  Reports run(long runNumber) {
    run = new RunId("q", runNumber);
    return this;
  }

  Reports disk(String id) {
    disk = id;
    return this;
  }

  public Reports at(long inSeries, long snapshotNumber) {
    series = inSeries;
    number = snapshotNumber;
    return this;
  }

  public Reports with(SfMetric metric, long value) {
    metrics.add(metric, value);
    return this;
  }

  public Reports health(SenderState.Kind kind) {
    health = new Health(kind, Instant.EPOCH, "why", "db:9000", 3);
    return this;
  }

  public Reports health(Health ofWorstLane) {
    health = ofWorstLane;
    return this;
  }

  public Reports wrote(long rows, TaskReport.Part... parts) {
    output = new TaskReport.Output(List.of(parts), rows, 0, 0);
    return this;
  }

  public Reports lane(String slot, long incarnation, long published, long acked) {
    slots.add(SlotStatus.ofLane(slot, SlotStatus.State.CLOSED, incarnation, published, acked));
    return this;
  }

  public Reports drained(String slot, long incarnation) {
    slots.add(SlotStatus.drained(slot, incarnation));
    return this;
  }

  public Reports found(SlotStatus... survey) {
    slots.addAll(List.of(survey));
    surveyed = true;
    return this;
  }

  public Reports dropped(long written, long dropped) {
    output = new TaskReport.Output(List.of(), written, 0, dropped);
    return this;
  }

  Reports expired(long written, long expired) {
    output = new TaskReport.Output(List.of(), written, 0, expired, expired, 0);
    return this;
  }

  public Reports expiredInLanes(long rows) {
    metrics.addExpiredRows(rows);
    return with(SfMetric.ROWS_DROPPED, rows);
  }

  public TaskReport build(SfEvent... events) {
    var snapshot =
        new Snapshot(
            executor, run, series, number, metrics, health, disk, slots, surveyed, false, List.of(),
            0);
    return new TaskReport(output, snapshot, List.of(events));
  }

  public void to(TestDriver.Write write) {
    write.commit(build());
  }
}
