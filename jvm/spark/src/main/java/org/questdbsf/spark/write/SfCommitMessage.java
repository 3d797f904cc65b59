package org.questdbsf.spark.write;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.overwrite.Committed;
import org.questdbsf.spark.deadletter.RepeatedLetters;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;

/**
 * What a task that has committed tells the driver, through {@link TaskResults}.
 *
 * @param tables those that it has written to, for the lookup before the next micro-batch
 */
record SfCommitMessage(TaskReport report, long taskId, boolean retried, Map<String, Boolean> tables)
    implements WriterCommitMessage {
  static SfCommitMessage of(TaskReport report, long taskId, Map<String, Boolean> tables) {
    TaskContext task = TaskContext.get();
    return new SfCommitMessage(
        report,
        taskId,
        task != null && task.attemptNumber() + task.stageAttemptNumber() > 0,
        tables);
  }

  /** Leaves each dead letter of a batch once. Call it only when all its tasks have committed. */
  static void removeRepeatedLetters(
      LaneSettings settings, long epoch, List<SfCommitMessage> messages) {
    boolean anyRetried = messages.stream().anyMatch(SfCommitMessage::retried);
    boolean stored = settings.options().commitOn().onDisk();
    RepeatedLetters.remove(settings.letters(), stored, epoch, anyRetried);
  }

  /** What the tasks of a staged write have sent. Call it only when all have committed. */
  static Committed sent(LaneSettings settings, List<SfCommitMessage> messages) {
    List<Long> tasks = new ArrayList<>();
    long rows = 0;
    long bytes = 0;
    boolean repeated = SparkEnv.get().conf().getBoolean("spark.speculation", false);
    for (SfCommitMessage own : messages) {
      TaskReport report = own.report();
      tasks.add(own.taskId);
      rows += report.output().rows();
      bytes += report.output().bytes();
      repeated |= own.retried || report.snapshot().metrics().get(SfMetric.FRAMES_REPLAYED) > 0;
    }
    return new Committed(
        tasks,
        rows,
        bytes,
        settings.options().dropsUnfitRows() || settings.options().dropsRefusedFrames(),
        repeated);
  }

  /** Returns the task reports of one batch. */
  static List<TaskReport> reports(List<SfCommitMessage> messages) {
    return messages.stream().map(SfCommitMessage::report).toList();
  }
}
