package org.questdbsf.spark.write.commit;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.spark.SparkEnv;
import org.questdbsf.spark.deadletter.RepeatedLetters;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.task.InputSummary;
import org.questdbsf.spark.write.task.Placement;
import org.questdbsf.spark.write.task.SfCommitMessage;
import org.questdbsf.staged.rows.Committed;

/** What the driver concludes from the commit messages of one batch's tasks. */
public final class TaskCommits {
  private TaskCommits() {}

  /**
   * Fails a batch whose tasks may have shared a key, and otherwise tells the run which ids the
   * batch has used. Call it only when all tasks have committed.
   */
  public static void checkArrangement(WriteRun run, List<SfCommitMessage> messages) {
    List<Placement> placements =
        messages.stream().map(SfCommitMessage::placement).filter(Objects::nonNull).toList();
    if (!Placement.areDisjoint(placements)) {
      String option =
          run.options().on(SfOption.EXACTLY_ONCE) ? "exactly_once=on" : "version_column";
      throw SinkException.of(
          OptionRules.unsupported(
              "%s asked Spark to bring the rows for %s that share a timestamp or key to one task, but they went to several. The batch is not committed, because its rows may have replaced each other. Turn off any plugin or extension that changes Spark's plans or shuffle, and run the write again, a stream with the same checkpoint."
                  .formatted(option, run.options().target())));
    }
    messages.stream()
        .map(SfCommitMessage::ids)
        .filter(Objects::nonNull)
        .reduce(IdDigest::plus)
        .ifPresent(run::usedIds);
  }

  public static InputSummary inputOf(List<SfCommitMessage> messages) {
    return messages.stream()
        .map(SfCommitMessage::input)
        .reduce(InputSummary.NONE, InputSummary::plus);
  }

  /** Tells the run if the reports cover all frames of their batch, as they do without retries. */
  public static void settle(WriteRun run, List<SfCommitMessage> messages) {
    if (messages.stream().noneMatch(SfCommitMessage::retried)) {
      run.committedAtOnce();
    }
  }

  /**
   * Leaves each dead letter of a batch once. Call it only when all its tasks have committed, and
   * the driver has sent their held rows.
   */
  public static void removeRepeatedLetters(
      LaneSettings settings,
      long epoch,
      List<SfCommitMessage> messages,
      Set<String> retriedWrites) {
    boolean anyRetried = messages.stream().anyMatch(SfCommitMessage::retried);
    boolean stored = settings.options().commitOn().onDisk();
    RepeatedLetters.remove(settings.letters(), stored, epoch, anyRetried, retriedWrites);
  }

  /** What the tasks of a staged write have sent. Call it only when all have committed. */
  public static Committed sent(List<SfCommitMessage> messages) {
    List<Long> tasks = new ArrayList<>();
    long rows = 0;
    long bytes = 0;
    long dropped = 0;
    long invalid = 0;
    long expired = 0;
    boolean repeated = false;
    Comparator<SfCommitMessage> byPartition = Comparator.comparingInt(SfCommitMessage::partition);
    for (SfCommitMessage own : messages.stream().sorted(byPartition).toList()) {
      TaskReport report = own.report();
      tasks.add(own.taskId());
      rows += report.output().rows();
      bytes += report.output().bytes();
      dropped += own.unsent();
      invalid += report.output().rowsDropped() - report.output().rowsExpired();
      expired += report.output().rowsExpired();
      repeated |= own.retried() || report.snapshot().metrics().get(SfMetric.FRAMES_REPLAYED) > 0;
    }
    var skipped = new Committed.Skipped(invalid, expired, inputOf(messages).isWhollyBlank());
    return new Committed(tasks, rows, bytes, dropped, repeated, skipped);
  }

  /** Whether a task may have had an attempt that does not count. */
  public static boolean mayHaveOtherAttempts(List<SfCommitMessage> messages) {
    return messages.stream().anyMatch(SfCommitMessage::retried)
        || SparkEnv.get().conf().getBoolean("spark.speculation", false);
  }

  /** Returns the task reports of one batch. */
  public static List<TaskReport> reports(List<SfCommitMessage> messages) {
    return messages.stream().map(SfCommitMessage::report).toList();
  }
}
