package org.questdbsf.spark.write.task;

import java.util.List;
import java.util.Map;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.spark.deadletter.executor.LetterLimit;
import org.questdbsf.spark.json.FieldWatch;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.keys.KeyHashes;
import org.questdbsf.spark.write.lane.Destinations;

/**
 * What a task that has committed tells the driver, through {@link TaskResults}.
 *
 * @param unsent how many of its rows its lanes have dropped; exact only for lanes in memory
 * @param tables those that it has written to, with the times of their rows
 * @param fields null without {@code json_column}
 * @param keys the hashes of its rows for tables with deduplication keys
 * @param sources how many tasks have made its rows; more than one after a shuffle by the sink
 * @param tally null unless the limit of dead letters is soft
 * @param placement null unless several tasks share an {@code Arrangement}
 * @param ids null without {@code exactly_once}
 */
public record SfCommitMessage(
    TaskReport report,
    long taskId,
    int partition,
    long unsent,
    boolean retried,
    Map<String, TimeSpan> tables,
    Destinations destinations,
    FieldWatch.Seen fields,
    KeyHashes keys,
    List<TextColumn> textColumns,
    InputSummary input,
    int sources,
    LetterLimit.Tally tally,
    Placement placement,
    IdDigest ids)
    implements WriterCommitMessage {

  /** The message of the calling task, before its decorators add to it. */
  public static SfCommitMessage of(
      TaskReport report,
      long taskId,
      long unsent,
      Map<String, TimeSpan> tables,
      Destinations destinations,
      FieldWatch.Seen fields,
      KeyHashes keys,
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
        destinations,
        fields,
        keys,
        textColumns,
        input,
        sources,
        null,
        null,
        null);
  }

  /** Adds the task's count of bad messages. */
  public SfCommitMessage with(LetterLimit.Tally counted) {
    return new SfCommitMessage(
        report,
        taskId,
        partition,
        unsent,
        retried,
        tables,
        destinations,
        fields,
        keys,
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
        destinations,
        fields,
        keys,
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
        destinations,
        fields,
        keys,
        textColumns,
        input,
        sources,
        tally,
        placement,
        given);
  }
}
