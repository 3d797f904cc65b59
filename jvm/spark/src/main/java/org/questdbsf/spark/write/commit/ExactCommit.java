package org.questdbsf.spark.write.commit;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.BatchHistory;
import org.questdbsf.exact.Durability;
import org.questdbsf.exact.ExactAppend;
import org.questdbsf.exact.Part;
import org.questdbsf.exact.TemporaryTables;
import org.questdbsf.exact.VersionAppend;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.frame.FrameHash;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.DriverInbox;
import org.questdbsf.spark.internals.IdleJob;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.watch.JobWatch;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.gather.TaskShape;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.lane.Spill;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.questdbsf.spark.write.plan.TxnOptions;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.task.SfCommitMessage;
import org.questdbsf.spark.write.task.TaskResults;
import org.slf4j.Logger;

/**
 * The driver's part of one exactly-once append or micro-batch, or of one that compares versions: it
 * tells the tasks to hold their rows, and commits those with an {@link ExactAppend} or a {@link
 * VersionAppend}. For any other write, it does nothing. Used by the thread that runs the write.
 */
public final class ExactCommit {
  private static final Logger LOG = EscapingLogger.of(ExactCommit.class);

  /** A killed task usually ends within milliseconds. Until then, it can create a staging table. */
  private static final long KILLED_TASKS_SECONDS = 2;

  private final SparkContext context;
  private final LanePools pools;
  private final WriteRun run;
  private final TaskResults results;
  private final Supplier<Set<String>> varying;

  private AppendKey key = AppendKey.PLAIN;
  private BatchHistory history = new BatchHistory();
  private Holding holding; // null unless the tasks hold rows
  private ConnectionBudget budget;
  private LargeAppend large; // null unless the write may use groups
  private DriverInbox inbox; // null unless its tasks may spill

  private boolean isAtomic;
  private long reservedBytes;
  private long heldRows;
  private Optional<IdleJob> job; // null until the commit takes a while
  private boolean hasCommitted; // or has tried to

  /** Takes what gives the columns that a retry computes anew, in lower case. */
  public ExactCommit(
      SparkContext context,
      LanePools pools,
      WriteRun run,
      TaskResults results,
      Supplier<Set<String>> varying) {
    this.varying = varying;
    this.context = context;
    this.pools = pools;
    this.run = run;
    this.results = results;
  }

  /** For {@code atomic=on}: the write uses no groups, and is limited in size. */
  public void inOneTransaction() {
    isAtomic = true;
  }

  /** Identifies the write. Call this before any wait, so that a checkpoint knows this release. */
  public void identify() {
    SfOptions options = run.options();
    if (!(run.settings().route() instanceof Route.Held held) || held == Route.Held.VERSIONS) {
      // Another write of a foreachBatch, as to a table with keys, says nothing about the markers.
      if (run.settings().streaming() || ExactWrites.areTurnedOff(options)) {
        run.writesDirectly();
      }
      return;
    }
    run.commitHistory(context)
        .ifPresent(batch -> {
          AppendKey.Kind kind =
              run.settings().streaming() ? AppendKey.Kind.SINK : AppendKey.Kind.FOREACH_BATCH;
          long writer =
              kind == AppendKey.Kind.SINK
                  ? 0
                  : options.text(SfOption.SENDER_ID).map(FrameHash::of).orElse(0L);
          key = batch.key(kind, run.shownAs(), writer);
          history = batch.history();
        });
    if (options.isSet(SfOption.TXN_VERSION)) {
      key = key.withVersion(options.get(SfOption.TXN_APP_ID), TxnOptions.version(options));
      run.writesUnmarked();
    }
  }

  /** Call this last before the tasks start, because Spark aborts only a job that has a factory. */
  @Nullable
  public Holding begin(int tasks, ConnectionBudget connections) {
    if (run.settings().route() instanceof Route.Held) {

      budget = connections;

      reservedBytes = HeldMemory.shared().reserve(writer(), Sessions.maxResultBytes(context) / 2);
      String prefix = TemporaryTables.newStagingPrefix(EngineContext.shared().clock());
      holding =
          new Holding(
              tasks,
              reservedBytes / Math.max(1, tasks),
              isAtomic
                  ? run.options().number(SfOption.ATOMIC_MAX_BYTES).orElseThrow()
                  : Long.MAX_VALUE,
              openSpill(tasks, prefix),
              prefix,
              key.stream() != null,
              key.stream() == null ? Set.of() : varying.get());
    }
    return holding;
  }

  /** Returns null if the write cannot use groups. */
  @Nullable
  private Spill openSpill(int tasks, String stagingPrefix) {
    LaneSettings settings = run.settings();
    int writers = Math.min(tasks, budget.executors() * TaskSlots.lanes(run.options()));
    int connections = budget.forGroups(writers);
    boolean isOfOneTable = settings.plan().table() != null;
    // Groups are late rows to each other, for which a live view may lose its history.
    boolean hasLiveView = settings.times() != null && !settings.times().history().view().isEmpty();
    if (settings.route() == Route.Held.VERSIONS
        || isAtomic
        || !isOfOneTable
        || hasLiveView
        || connections == 0) {
      return null;
    }
    LargeAppend append =
        DriverInbox.folder()
            .map(
                folder -> new LargeAppend(pools, settings, key, stagingPrefix, folder, connections))
            .orElse(null);
    inbox = append == null ? null : DriverInbox.open(append::put).orElse(null);
    if (inbox == null) {
      return null;
    }
    large = append;
    // A group would create an unknown table, and be sent in vain for a repeated write.
    if (settings.route() == Route.Held.EXACT && !history.mayHave(key)) {
      pools.publisher().connect(QueryRegistry.shared()::receive);
      large.sendEarly(tasks, results::heldAfter);
    }
    return new ToDriver(inbox.address());
  }

  private record ToDriver(DriverInbox.Address inbox) implements Spill {
    @Override
    public long put(byte[] frame) throws InterruptedException {
      return inbox.ask(frame);
    }
  }

  private String writer() {
    return run.shownAs() + " " + run.options().target();
  }

  /** Stores the held rows. Call it only when all tasks have committed. */
  public void commit(List<SfCommitMessage> messages) {
    if (holding == null) {
      return;
    }
    List<HeldOutput.Result> held = results.takeHeld();
    if (held.size() != holding.tasks()) {
      throw new SfException(
          ErrorCode.INTERNAL_FAULT,
          "Spark gave the rows of %s of %s tasks. Run the write again."
              .formatted(held.size(), holding.tasks()));
    }
    heldRows = held.stream().flatMap(task -> task.parts().stream()).mapToLong(Part::rows).sum();
    try {
      Route.checkSize(TaskCommits.sent(messages).bytes(), holding.maxBytes());
      noteNeed(held);
      if (held.stream().anyMatch(task -> !task.parts().isEmpty())) {
        commit(held, TaskCommits.mayHaveOtherAttempts(messages));
      }
    } catch (SfException e) {
      throw SinkException.of(e);
    } finally {
      release();
    }
  }

  private void commit(List<HeldOutput.Result> held, boolean hadRetries) {
    LaneSettings settings = run.settings();
    boolean isRouteless = isRouteless();
    if (isRouteless && settings.route() == Route.Held.VERSIONS) {
      throw new SfException(
          ErrorCode.CONNECT_FAILED,
          "Cannot write to %s with version_column, because only the executors reach QuestDB, and the driver compares the versions. No row was stored. Give the driver a route to the server."
              .formatted(settings.options().target()));
    } else if (isRouteless) {
      throw new SfException(
          ErrorCode.ATOMIC_UNAVAILABLE,
          "Cannot write to %s exactly once, because only the executors reach QuestDB, and the driver commits the rows. No row was stored. Give the driver a route to the server, or give the table deduplication keys. To accept duplicates after a retry, set atomic=off."
              .formatted(settings.options().target()));
    }
    QueryRegistry registry = QueryRegistry.shared();
    pools.publisher().connect(registry::receive);
    ConnectSettings servers = settings.config().connectSettings();
    DriverRows rows = new DriverRows(pools, settings, holding, held, large, budget, this::waits);
    var append =
        new ExactAppend(
            new SqlOverHttp(servers),
            servers,
            settings.config().reconnectMaxDurationMillis(),
            key,
            history,
            rows,
            ExactWrites.durability(settings.options()));
    hasCommitted = true;
    try (rows) {
      if (settings.route() == Route.Held.VERSIONS) {
        new VersionAppend(
                servers,
                settings.config().reconnectMaxDurationMillis(),
                run.versionColumn().orElseThrow(),
                rows,
                warning -> registry.warn(run, warning))
            .run();
        return;
      }
      long skipped = append.run();
      history.takeRestoredTables().forEach(table -> warnOfRestoredRows(registry, table));
      if (skipped > 0) {
        LOG.info(
            "{}: {} was skipped, because an earlier attempt has stored its rows ({}).",
            run,
            key.describe(),
            skipped);
      }
    } catch (InterruptedException e) {
      endJob();
      throw interrupted(e);
    } catch (SfException e) {
      String cure = e.code() == ErrorCode.OUTAGE_BUDGET_EXHAUSTED ? settings.outageCure() : "";
      throw e.restated(e.detail().replaceFirst("[^.]$", "$0.") + rows.failedRows() + cure);
    } finally {
      endJobQuietly();
      registry.receive(rows.report());
      if ((rows.mayHaveStaged() || hadRetries) && !append.keepsStagingTables()) {
        dropStagingTables();
      }
    }
  }

  /** The stream's {@code RemovalCheck} warns for other writes, without the markers' evidence. */
  private void warnOfRestoredRows(QueryRegistry registry, String table) {
    if (run.settings().route().holdsAllRows()) {
      registry.warn(
          run,
          new Warning(
              WarningCode.DELETED_ROWS_MAY_RETURN,
              "%s was stored in table '%s' again, because the rows of its first attempt had been removed. If they must stay removed, repeat that DELETE or overwrite. It then applies to newer rows too."
                  .formatted(key.describe(), table)));
    }
  }

  /** After the commit: whether no task of this batch has written to a table itself. */
  public boolean hasHeld(TaskShape batch) {
    return holding != null && heldRows >= batch.rows();
  }

  private boolean isRouteless() {
    try {
      return run.gate() != null && run.gate().isRouteless();
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static UncheckedIOException interrupted(InterruptedException e) {
    return new UncheckedIOException(SinkException.interrupted(e, "interrupted before the commit"));
  }

  private void noteNeed(List<HeldOutput.Result> held) {
    // A write with replicated acknowledgements cannot be staged, so its share must not shrink.
    if (key.stream() != null && ExactWrites.durability(run.options()) != Durability.REPLICATED) {
      long largest = held.stream().mapToLong(HeldOutput.Result::bytes).max().orElse(0);
      boolean fitted = held.stream().allMatch(task -> task.fits(holding));
      HeldMemory.shared()
          .needed(writer(), fitted ? OptionalLong.of(largest * held.size()) : OptionalLong.empty());
    }
  }

  /** Spark cancels only jobs, and a stream's stop does not interrupt every {@code foreachBatch}. */
  private void waits() throws InterruptedException {
    if (job == null && !run.settings().streaming()) {
      job = IdleJob.start(context, "Committing to " + run.options().target());
    }
    if (context.isStopped() || (run.gate() != null && run.gate().isStopped())) {
      throw new InterruptedException();
    }
  }

  /** Throws Spark's error if the job was cancelled. */
  private void endJob() {
    Optional<IdleJob> ending = job == null ? Optional.empty() : job;
    job = Optional.empty();
    ending.ifPresent(IdleJob::end);
  }

  /** A cancellation that came too late must not hide the write's outcome. */
  private void endJobQuietly() {
    try {
      endJob();
    } catch (Exception late) { // Spark's own error, which is checked and undeclared
      LOG.debug("{} was cancelled after its commit was sent.", run, late);
    }
  }

  /**
   * Cleans up after a failure, and returns the tasks' reports without the rows that were only held.
   * Never throws.
   */
  public List<TaskReport> abort(List<TaskReport> reports) {
    if (holding == null) {
      return reports;
    }
    results.forgetHeld();
    if (!hasCommitted) {
      JobWatch.await(results.job().tasksEnded, KILLED_TASKS_SECONDS);
    }
    release();
    if (!hasCommitted) {
      dropStagingTables();
    }
    return !run.settings().route().holdsAllRows()
        ? reports
        : reports.stream()
            .map(report ->
                new TaskReport(
                    TaskReport.Output.NONE, report.snapshot(), report.events(), report.order()))
            .toList();
  }

  private void release() {
    HeldMemory.shared().release(reservedBytes);
    reservedBytes = 0;
    if (inbox != null) {
      inbox.close();
      inbox = null;
      large.close();
    }
  }

  private void dropStagingTables() {
    ConnectSettings servers = run.settings().config().connectSettings();
    TemporaryTables.dropStaging(
        new SqlOverHttp(servers), servers.endpoints(), holding.stagingPrefix());
  }
}
