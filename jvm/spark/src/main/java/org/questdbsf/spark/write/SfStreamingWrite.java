package org.questdbsf.spark.write;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.deadletter.write.BadMessages;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.query.GatherRule;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.write.commit.ExactCommit;
import org.questdbsf.spark.write.commit.TaskCommits;
import org.questdbsf.spark.write.gather.TaskShape;
import org.questdbsf.spark.write.gather.TinyTasks;
import org.questdbsf.spark.write.keys.KeyCheck;
import org.questdbsf.spark.write.task.SfCommitMessage;
import org.questdbsf.spark.write.task.TaskResults;
import org.slf4j.Logger;

/** One micro-batch on the driver. */
record SfStreamingWrite(
    SparkContext context,
    WriteFeatures features,
    WriteRun run,
    StructType schema,
    @Nullable Arrangement arrangement,
    TaskResults results,
    ExactCommit exact,
    KeyCheck keys,
    Runnable afterCommit)
    implements StreamingWrite {
  private static final Logger LOG = EscapingLogger.of(SfStreamingWrite.class);

  @Override
  public StreamingDataWriterFactory createStreamingWriterFactory(PhysicalWriteInfo info) {
    return SinkException.raisedInQuery(
        () -> run.options().ignoredWarnings().during(() -> writerFactory(info)));
  }

  private StreamingDataWriterFactory writerFactory(PhysicalWriteInfo info) {
    run.batchBegins(context);
    exact.identify();
    run.gate().enter();
    run.checkRemovals();
    run.awaitViewCheck();
    ConnectionBudget budget = run.budget(info.numPartitions());

    SfWriterFactory factory =
        new SfWriterFactory(
                features,
                run.settings(),
                schema,
                budget,
                results,
                run.digests(budget),
                run.place(),
                0)
            .expecting(arrangement, info.numPartitions());
    results.watchJob(context); // last, because Spark aborts only a job that has a factory
    return factory
        .holding(exact.begin(info.numPartitions(), budget))
        .comparing(keys.begin(info.numPartitions(), Sessions.maxResultBytes(context)));
  }

  /**
   * Spark accepts one result of each task without a coordinator. With one, a slow commit under
   * speculation fails the job.
   */
  @Override
  public boolean useCommitCoordinator() {
    return false;
  }

  @Override
  public void commit(long epochId, WriterCommitMessage[] tasks) {
    try (var scope = run.options().ignoredWarnings().open()) {
      commit(epochId, results.receiveAll(tasks.length));
    }
  }

  private void commit(long epochId, List<SfCommitMessage> messages) {
    TaskCommits.checkArrangement(run, messages);
    BadMessages.refuseIfMost(run.settings(), messages);
    Optional<SfException> merged =
        keys.check(messages.stream().map(SfCommitMessage::keys).toList());
    if (merged.isPresent()) {
      throw SinkException.of(merged.get());
    }
    features.observer().tasksCommitted(run, messages);
    TaskCommits.settle(run, messages);
    exact.commit(messages);
    TaskCommits.removeRepeatedLetters(run.settings(), epochId, messages, Set.of());
    StagedRun.afterCommit(() -> committed(messages));
  }

  private void committed(List<SfCommitMessage> messages) {
    features.observer().committed(run, results.job(), messages);
    end(messages, TaskCommits.reports(messages));
    TaskShape shape = TaskShape.of(messages);
    TinyTasks.judge(context, run, GatherRule.SINK, shape, exact.hasHeld(shape));
    afterCommit.run();
  }

  private void end(List<SfCommitMessage> messages, List<TaskReport> reports) {
    run.gate().leave();
    run.lookup().wrote(messages.stream().map(SfCommitMessage::tables).toList());

    messages.forEach(message -> run.wrote(message.tables()));
    run.commit(context, reports);
  }

  /** Never throws. */
  @Override
  public void abort(long epochId, WriterCommitMessage[] messages) {
    try {
      keys.close();
      List<SfCommitMessage> finished = results.receive();
      end(finished, exact.abort(TaskCommits.reports(finished)));
      features.observer().aborted(run, results.job(), CompletableFuture.completedFuture(null));
    } catch (RuntimeException e) { // rethrowing would hide why the batch failed
      WarningLog.warn(
          LOG,
          WarningCode.METRICS_INCOMPLETE,
          "{}: cannot merge the task reports: {}",
          this,
          e.getMessage(),
          e);
    }
    LOG.info(
        "Batch {} to {} was aborted. {}",
        epochId,
        run.options().target(),
        run.settings().route().holdsAllRows()
            ? "A restart stores its rows once."
            : "Rows of its finished tasks stay, and a restart sends them again.");
  }

  @Override
  public String toString() {
    return "SfStreamingWrite[" + run + "]";
  }
}
