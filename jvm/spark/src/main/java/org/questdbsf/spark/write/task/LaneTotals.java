package org.questdbsf.spark.write.task;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.spark.report.SentRows;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.Destinations;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.TaskRows;
import org.questdbsf.spark.write.lane.TaskTextColumns;
import org.questdbsf.spark.write.plan.LaneSettings;

/** Adds up what a task has committed to each of its lanes, for the driver. Not thread-safe. */
final class LaneTotals {
  private final LaneSettings settings;
  private final List<TaskReport.Part> parts = new ArrayList<>();
  private final Map<String, TimeSpan> tables = new HashMap<>();
  private final List<TextColumn> textColumns = new ArrayList<>();
  private final SentRows sent;
  private Destinations destinations = Destinations.NONE;
  private long unsent;
  private long rowsInParts;

  LaneTotals(WriteTask task) {
    int attempt = task.context() == null ? 0 : task.context().attemptNumber();
    this.settings = task.settings();
    this.sent = new SentRows(task.id(), task.ref().partition(), attempt);
  }

  /** Takes a lane's rows after their commit, and the task's count of rows in all lanes. */
  void addCommitted(TaskRows rows, long written) {
    textColumns.addAll(TaskTextColumns.of(rows, settings));
    rows.moveSentRowsTo(sent);
    unsent += rows.unsentRows();
    destinations = destinations.plus(rows.destinations());
    rows.tables().forEach((table, times) -> tables.merge(table, times, TimeSpan::plus));
    if (rows.lastFsn() >= 0) {
      Lane lane = rows.lane();
      parts.add(
          new TaskReport.Part(
              lane.slot(), lane.incarnation(), rows.lastFsn(), written - rowsInParts));
      rowsInParts = written;
    }
  }

  List<TaskReport.Part> parts() {
    return List.copyOf(parts);
  }

  /** As {@link TaskRows#tables}. A staged write has only its staging table. */
  Map<String, TimeSpan> tables() {
    return tables;
  }

  Destinations destinations() {
    return destinations;
  }

  List<TextColumn> textColumns() {
    return textColumns;
  }

  SentRows sent() {
    return sent;
  }

  /** How many of the written rows the lanes have dropped. */
  long unsent() {
    return unsent;
  }
}
