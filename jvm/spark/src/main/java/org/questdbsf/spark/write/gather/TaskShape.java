package org.questdbsf.spark.write.gather;

import java.util.List;
import org.questdbsf.spark.write.task.SfCommitMessage;

/**
 * How the rows of a batch were spread over the tasks that made them.
 *
 * @param tasks only those with rows, because the others cost the server nothing
 */
public record TaskShape(int tasks, long rows) {
  public static TaskShape of(List<SfCommitMessage> messages) {
    return new TaskShape(
        messages.stream().mapToInt(SfCommitMessage::sources).sum(),
        messages.stream().mapToLong(message -> message.report().output().rows()).sum());
  }
}
