package org.questdbsf.spark.write;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.spark.deadletter.RepeatedLetters;
import org.questdbsf.spark.driver.DuplicateCheck;
import org.questdbsf.spark.driver.QueryRegistry;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.driver.WriteRun;
import org.questdbsf.spark.driver.watch.JobWatch;
import org.questdbsf.spark.json.FieldWatch;
import org.questdbsf.spark.lane.LetterLimit;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.staged.rows.Committed;

/**
 * What a task that has committed tells the driver, through {@link TaskResults}.
 *
 * @param unsent how many of its rows its lanes have dropped; exact only for lanes in memory
 * @param tables those that it has written to, with the times of their rows
 * @param fields null without {@code json_column}
 * @param sources how many tasks have made its rows; more than one after a shuffle by the sink
 * @param tally null unless the limit of dead letters is soft
 * @param placement null unless several tasks share an {@link Arrangement}
 * @param ids null without {@code exactly_once}
 */
record SfCommitMessage(
    TaskReport report,
    long taskId,
    int partition,
    long unsent,
    boolean retried,
    Map<String, TimeSpan> tables,
    FieldWatch.Seen fields,
    Collisions collisions,
    List<TextColumn> textColumns,
    InputSummary input,
    int sources,
    LetterLimit.Tally tally,
    Placement placement,
    IdDigest ids)
    implements WriterCommitMessage {

  static SfCommitMessage of(
      TaskReport report,
      long taskId,
      long unsent,
      Map<String, TimeSpan> tables,
      FieldWatch.Seen fields,
      Collisions collisions,
      List<TextColumn> textColumns,
      InputSummary input,
      int sources) {
    TaskContext task = TaskContext.get();
    return new SfCommitMessage(
        report,
        taskId,
        TaskContext.getPartitionId(),
        unsent,
        task != null && task.attemptNumber() + task.stageAttemptNumber() > 0,
        tables,
        fields,
        collisions,
        textColumns,
        input,
        sources,
        null,
        null,
        null);
  }

  SfCommitMessage with(LetterLimit.Tally counted) {
    return new SfCommitMessage(
        report,
        taskId,
        partition,
        unsent,
        retried,
        tables,
        fields,
        collisions,
        textColumns,
        input,
        sources,
        counted,
        placement,
        ids);
  }

  SfCommitMessage with(Placement found) {
    return new SfCommitMessage(
        report,
        taskId,
        partition,
        unsent,
        retried,
        tables,
        fields,
        collisions,
        textColumns,
        input,
        sources,
        tally,
        found,
        ids);
  }

  SfCommitMessage with(IdDigest given) {
    return new SfCommitMessage(
        report,
        taskId,
        partition,
        unsent,
        retried,
        tables,
        fields,
        collisions,
        textColumns,
        input,
        sources,
        tally,
        placement,
        given);
  }

  /**
   * Fails a batch whose tasks may have shared a key, and otherwise tells the run which ids the
   * batch has used. Call it only when all tasks have committed.
   */
  static void checkArrangement(WriteRun run, List<SfCommitMessage> messages) {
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

  /** Warns of the mistakes that a batch shows in its messages, fields, keys and options. */
  static void watchFields(QueryRegistry registry, WriteRun run, List<SfCommitMessage> messages) {
    List<FieldWatch.Seen> seen =
        messages.stream().map(SfCommitMessage::fields).filter(Objects::nonNull).toList();
    List<Warning> warnings = new ArrayList<>();
    if (!seen.isEmpty()) {
      warnings.addAll(FieldWatch.of(run.options()).add(seen));
    }
    List<Collisions> collisions = messages.stream().map(SfCommitMessage::collisions).toList();
    warnings.addAll(MistakeWatch.of(run).add(run.settings(), collisions, seen, warnings));
    BadMessages.warning(run.settings(), messages).ifPresent(warnings::add);
    warnings.forEach(warning ->
        registry.warn(run, warning.reworded(text -> run.options().target() + ": " + text)));
    List<TextColumn> texts = messages.stream().flatMap(one -> one.textColumns.stream()).toList();
    MistakeWatch.of(run)
        .addTextColumns(run.settings(), texts)
        .forEach(warning -> registry.warn(run, warning));
  }

  private static InputSummary inputOf(List<SfCommitMessage> messages) {
    return messages.stream()
        .map(SfCommitMessage::input)
        .reduce(InputSummary.NONE, InputSummary::plus);
  }

  /** Warns of a batch that has succeeded with blank messages alone, once for a stream. */
  static void warnIfBlank(QueryRegistry registry, WriteRun run, List<SfCommitMessage> messages) {
    InputSummary input = inputOf(messages);
    if (input.isWhollyBlank() && MistakeWatch.of(run).isNewBlankInput()) {
      registry.warn(
          run,
          new Warning(
              WarningCode.BLANK_MESSAGES,
              "%s: All messages of a batch were blank (%s), so it has written no rows. Check the export or the feed that fills json_column."
                  .formatted(run.options().target(), input.blanks())));
    }
  }

  /** Tells the run if the reports cover all frames of their batch, as they do without retries. */
  static void settle(WriteRun run, List<SfCommitMessage> messages) {
    if (messages.stream().noneMatch(SfCommitMessage::retried)) {
      run.committedAtOnce();
    }
  }

  /**
   * Leaves each dead letter of a batch once. Call it only when all its tasks have committed, and
   * the driver has sent their held rows.
   */
  static void removeRepeatedLetters(
      LaneSettings settings,
      long epoch,
      List<SfCommitMessage> messages,
      Set<String> retriedWrites) {
    boolean anyRetried = messages.stream().anyMatch(SfCommitMessage::retried);
    boolean stored = settings.options().commitOn().onDisk();
    RepeatedLetters.remove(settings.letters(), stored, epoch, anyRetried, retriedWrites);
  }

  /** What the tasks of a staged write have sent. Call it only when all have committed. */
  static Committed sent(List<SfCommitMessage> messages) {
    List<Long> tasks = new ArrayList<>();
    long rows = 0;
    long bytes = 0;
    long dropped = 0;
    boolean repeated = false;
    Comparator<SfCommitMessage> byPartition = Comparator.comparingInt(SfCommitMessage::partition);
    for (SfCommitMessage own : messages.stream().sorted(byPartition).toList()) {
      TaskReport report = own.report();
      tasks.add(own.taskId);
      rows += report.output().rows();
      bytes += report.output().bytes();
      dropped += own.unsent;
      repeated |= own.retried || report.snapshot().metrics().get(SfMetric.FRAMES_REPLAYED) > 0;
    }
    return new Committed(tasks, rows, bytes, dropped, repeated, inputOf(messages).isWhollyBlank());
  }

  /** Warns of the possible duplicates of a batch. Call it only when all tasks have committed. */
  static void checkDuplicates(WriteRun run, JobWatch job, List<SfCommitMessage> messages) {
    Set<Long> tasks = messages.stream().map(SfCommitMessage::taskId).collect(Collectors.toSet());
    DuplicateCheck.committed(run, job, tasks, messages.stream().anyMatch(SfCommitMessage::retried));
  }

  /** Whether a task may have had an attempt that does not count. */
  static boolean mayHaveOtherAttempts(List<SfCommitMessage> messages) {
    return messages.stream().anyMatch(SfCommitMessage::retried)
        || SparkEnv.get().conf().getBoolean("spark.speculation", false);
  }

  /** Returns the task reports of one batch. */
  static List<TaskReport> reports(List<SfCommitMessage> messages) {
    return messages.stream().map(SfCommitMessage::report).toList();
  }
}
