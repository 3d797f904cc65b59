package org.questdbsf.spark.write;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.deadletter.write.BadMessages;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.ui.QuestDbTab;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.write.commit.ExactCommit;
import org.questdbsf.spark.write.commit.SplitAppend;
import org.questdbsf.spark.write.commit.TaskCommits;
import org.questdbsf.spark.write.gather.TaskShape;
import org.questdbsf.spark.write.gather.TinyTasks;
import org.questdbsf.spark.write.keys.KeyCheck;
import org.questdbsf.spark.write.task.SfCommitMessage;
import org.questdbsf.spark.write.task.TaskResults;
import org.questdbsf.spark.write.task.WriteTask;
import org.questdbsf.staged.rows.EqualKeys;
import org.slf4j.Logger;

/** One batch write on the driver. */
final class SfBatchWrite implements BatchWrite {
  private static final Logger LOG = EscapingLogger.of(SfBatchWrite.class);

  private final SparkSession session;
  private final WriteFeatures features;
  private final QueryRegistry registry;
  private final WriteRun run;
  private final StructType schema;
  private final StructType withIds; // null unless rows without an id get one
  private final StagedRun staged; // null for a plain append
  private final Arrangement arrangement; // null if the rows may arrive in any way
  private final TaskResults results;
  private final Runnable afterCommit;
  private final ExactCommit exact;
  private final KeyCheck keys;
  private BatchJob job;
  private Set<String> retriedWrites;

  SfBatchWrite(
      SparkSession session,
      WriteFeatures features,
      QueryRegistry registry,
      WriteRun run,
      StructType schema,
      StructType withIds,
      StagedRun staged,
      Arrangement arrangement,
      Supplier<Set<String>> varying,
      KeyCheck keys,
      Runnable afterCommit) {
    this.arrangement = arrangement;
    this.keys = keys;
    this.afterCommit = afterCommit;
    this.staged = staged;
    this.session = session;
    this.features = features;
    this.registry = registry;
    this.run = run;
    this.schema = schema;
    this.withIds = withIds;
    this.results = new TaskResults(session.sparkContext());
    this.exact = new ExactCommit(session.sparkContext(), features.pools(), run, results, varying);
  }

  /** See {@link ExactCommit#inOneTransaction}. */
  void inOneTransaction() {
    exact.inOneTransaction();
  }

  /** Called once, after the jobs that the rows depend on and before the first task. */
  @Override
  public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
    return run.options().ignoredWarnings().during(() -> writerFactory(info));
  }

  private DataWriterFactory writerFactory(PhysicalWriteInfo info) {
    job = BatchJob.begin(session, registry, run, staged);
    QuestDbTab.show(session.sparkContext(), registry);
    exact.identify();
    job.awaitServer(session);
    retriedWrites = job.claimRowIds();
    if (staged != null) {
      job.stage();
      boolean atomic = run.options().on(SfOption.ATOMIC);
      run.omitted().ifPresent(columns -> staged.keepValuesOf(columns, atomic));
      if (run.settings().staged().appends()) {
        run.versionColumn().ifPresent(staged::compare);
      }
    }
    run.checkRemovals();
    run.awaitViewCheck();
    ConnectionBudget budget = run.budget(info.numPartitions());
    long waited = run.gate() == null ? 0 : run.gate().waitedInVainMillis();

    SfWriterFactory factory =
        new SfWriterFactory(
                features,
                run.settings(),
                schema,
                budget,
                results,
                run.digests(budget),
                run.place(),
                waited)
            .expecting(arrangement, info.numPartitions());
    if (withIds != null) {
      factory.fillingIds(withIds, staged.expectFreshIds(TableSpec.ROW_ID));
    }
    if (staged != null && run.settings().staged().comparesKeys()) {
      String version = run.settings().options().text(SfOption.VERSION_COLUMN).orElse(null);
      staged.reject(new EqualKeys(version, /* keepsIdentical= */ withIds != null));
    }
    job.starts(results.watchJob(session.sparkContext()));
    return factory
        .holding(exact.begin(info.numPartitions(), budget))
        .comparing(
            keys.begin(info.numPartitions(), Sessions.maxResultBytes(session.sparkContext())));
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
  public void commit(WriterCommitMessage[] tasks) {
    try (var scope = logContext().open()) {
      var messages = results.receiveAll(tasks.length);
      TaskCommits.checkArrangement(run, messages);
      BadMessages.refuseIfMost(run.settings(), messages);
      Optional<SfException> merged =
          keys.check(messages.stream().map(SfCommitMessage::keys).toList());
      if (merged.isPresent()) {
        throw SinkException.of(merged.get());
      }
      features.observer().tasksCommitted(run, messages);
      TaskCommits.settle(run, messages);
      if (staged == null) {
        job.commitHeld(() -> {
          SplitAppend.rejectIfSplit(run, messages);
          exact.commit(messages);
        });
        StagedRun.afterCommit(() -> {
          review(messages, run.options().target());
          committed(messages);
        });
      } else {
        review(messages, null);
        job.commitStaged(TaskCommits.sent(messages));
        StagedRun.afterCommit(() -> committed(messages));
      }
    }
  }

  private void review(List<SfCommitMessage> messages, String destination) {
    TaskCommits.removeRepeatedLetters(run.settings(), WriteTask.NO_EPOCH, messages, retriedWrites);
    TaskShape shape = TaskShape.of(messages);
    TinyTasks.judge(session.sparkContext(), run, destination, shape, exact.hasHeld(shape));
  }

  private void committed(List<SfCommitMessage> messages) {

    if (staged == null) {
      messages.forEach(message -> run.wrote(message.tables()));
    } else {
      run.copiedFromStaging(timesOf(messages));
    }
    features.observer().committed(run, results.job(), messages);
    job.committed(TaskCommits.reports(messages));
    afterCommit.run();
  }

  private static TimeSpan timesOf(List<SfCommitMessage> messages) {
    return messages.stream()
        .flatMap(message -> message.tables().values().stream())
        .reduce(TimeSpan.NONE, TimeSpan::plus);
  }

  /** Never throws. The rows that tasks have written to the table themselves stay. */
  @Override
  public void abort(WriterCommitMessage[] messages) {
    try (var scope = logContext().open()) {
      keys.close();
      job.aborted(exact.abort(TaskCommits.reports(results.receive())), features.observer());
    } catch (RuntimeException e) { // rethrowing would hide why the job failed
      WarningLog.warn(
          LOG,
          WarningCode.METRICS_INCOMPLETE,
          "{}: cannot merge the task reports: {}",
          this,
          e.getMessage(),
          e);
    }
  }

  private LogContext logContext() {
    return LogContext.ofQuery(run.queryId(), run.options().text(SfOption.TABLE).orElse(null))
        .ignoring(run.options().ignoredWarnings());
  }

  @Override
  public String toString() {
    return "SfBatchWrite[" + run + "]";
  }
}
