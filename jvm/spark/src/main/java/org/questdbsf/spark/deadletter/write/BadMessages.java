package org.questdbsf.spark.deadletter.write;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.spark.deadletter.executor.LetterLimit;
import org.questdbsf.spark.deadletter.executor.LetterLimit.Tally;
import org.questdbsf.spark.deadletter.executor.RowDeadLetters;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.spark.write.task.ForwardingWriter;
import org.questdbsf.spark.write.task.SfCommitMessage;
import org.questdbsf.spark.write.task.SfDataWriter;

/** Judges a micro-batch by its share of bad messages, under a soft {@link LetterLimit}. */
public final class BadMessages {
  private static final String DUPLICATES =
      ". A restart writes the good rows of this micro-batch again, so the table may get duplicates";

  private BadMessages() {}

  /**
   * On an executor: returns a writer whose commit message has the task's tally. Blank messages are
   * left out, or a double-spaced file could never be mostly bad.
   */
  public static DataWriter<InternalRow> counting(
      DataWriter<InternalRow> next, SfDataWriter innermost, LaneSettings settings, TaskRef task) {
    if (!LetterLimit.isSoft(settings)) {
      return next;
    }
    LetterLimit limit = LetterLimit.of(settings, task);
    return new ForwardingWriter(next) {
      private long messages;

      @Override
      public void write(InternalRow row) throws IOException {
        messages++;
        writer.write(row);
      }

      @Override
      public WriterCommitMessage commit() throws IOException {
        SfCommitMessage done = (SfCommitMessage) writer.commit();
        long blanks = innermost.blankMessages();
        return done.with(limit.end(messages - blanks, done.report().output().totalRows() - blanks));
      }
    };
  }

  /**
   * On the driver: fails a batch that is mostly bad. The letters of the failing tasks are deleted,
   * as those of an aborted task are, because a restart reads their messages again.
   */
  public static void refuseIfMost(LaneSettings settings, List<SfCommitMessage> tasks) {
    List<Tally> batch = tallies(tasks);
    List<Tally> failing = batch.stream().filter(task -> task.failsAmong(batch)).toList();
    if (failing.isEmpty()) {
      return;
    }
    failing.forEach(task -> RowDeadLetters.delete(settings.letters(), task.attempt()));
    String text =
        ("%s, and most of its messages are bad (%s of %s). Correct the job, or raise"
                + " max_dead_letter_rows to keep them all as dead letters%s; last error: %s")
            .formatted(
                LetterLimit.tooMany(LetterLimit.valueIn(settings), "micro-batch"),
                Math.round(batch.stream().mapToDouble(Tally::bad).sum()),
                batch.stream().mapToLong(Tally::messages).sum(),
                settings.route() == Route.Direct.AT_LEAST_ONCE ? DUPLICATES : "",
                failing.get(0).lastError());
    throw SinkException.of(new SfException(failing.get(0).code(), text));
  }

  /** On the driver: one warning for a batch in which tasks have passed the limit. */
  public static Optional<Warning> warning(LaneSettings settings, List<SfCommitMessage> tasks) {
    return tallies(tasks).stream()
        .filter(Tally::exceeded)
        .findFirst()
        .map(task -> LetterLimit.warning(LetterLimit.valueIn(settings), task.lastError()));
  }

  private static List<Tally> tallies(List<SfCommitMessage> tasks) {
    return tasks.stream().map(SfCommitMessage::tally).filter(Objects::nonNull).toList();
  }
}
