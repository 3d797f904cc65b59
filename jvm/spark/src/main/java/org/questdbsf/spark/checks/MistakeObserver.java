package org.questdbsf.spark.checks;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.deadletter.write.BadMessages;
import org.questdbsf.spark.json.FieldWatch;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.watch.JobWatch;
import org.questdbsf.spark.write.WriteObserver;
import org.questdbsf.spark.write.commit.TaskCommits;
import org.questdbsf.spark.write.task.InputSummary;
import org.questdbsf.spark.write.task.SfCommitMessage;

/** Passes the batches of each write to the checks that only observe. */
public final class MistakeObserver implements WriteObserver {

  /** Warns of the mistakes that a batch shows in its messages, fields and options. */
  @Override
  public void tasksCommitted(WriteRun run, List<SfCommitMessage> messages) {
    QueryRegistry registry = QueryRegistry.shared();
    List<FieldWatch.Seen> seen =
        messages.stream().map(SfCommitMessage::fields).filter(Objects::nonNull).toList();
    List<Warning> warnings = new ArrayList<>();
    if (!seen.isEmpty()) {
      warnings.addAll(FieldWatch.of(run.options()).add(seen));
    }

    warnings.addAll(MistakeWatch.of(run).add(run.settings(), seen, warnings));
    BadMessages.warning(run.settings(), messages).ifPresent(warnings::add);
    warnings.forEach(warning ->
        registry.warn(run, warning.reworded(text -> run.options().target() + ": " + text)));
    List<TextColumn> texts = messages.stream().flatMap(one -> one.textColumns().stream()).toList();
    MistakeWatch.of(run)
        .addTextColumns(run.settings(), texts)
        .forEach(warning -> registry.warn(run, warning));
  }

  @Override
  public void committed(WriteRun run, JobWatch job, List<SfCommitMessage> messages) {
    warnIfBlank(run, messages);
    Set<Long> tasks = messages.stream().map(SfCommitMessage::taskId).collect(Collectors.toSet());
    DuplicateCheck.committed(run, job, tasks, messages.stream().anyMatch(SfCommitMessage::retried));
  }

  /** Warns of a batch that has succeeded with blank messages alone, once for a stream. */
  private static void warnIfBlank(WriteRun run, List<SfCommitMessage> messages) {
    InputSummary input = TaskCommits.inputOf(messages);
    if (input.isWhollyBlank() && MistakeWatch.of(run).isNewBlankInput()) {
      QueryRegistry.shared()
          .warn(
              run,
              new Warning(
                  WarningCode.BLANK_MESSAGES,
                  "%s: All messages of a batch were blank (%s), so it has written no rows. Check the export or the feed that fills json_column."
                      .formatted(run.options().target(), input.blanks())));
    }
  }

  @Override
  public void aborted(WriteRun run, JobWatch job, CompletableFuture<?> pending) {
    DuplicateCheck.aborted(run, job, pending);
  }
}
