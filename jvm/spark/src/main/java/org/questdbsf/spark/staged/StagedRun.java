package org.questdbsf.spark.staged;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.runtime.Threads;
import org.questdbsf.spark.internals.CancellableWait;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.report.StagedStep;
import org.questdbsf.staged.DefinedWrite;
import org.questdbsf.staged.OpenWrite;
import org.questdbsf.staged.PlannedWrite;
import org.questdbsf.staged.PreparedWrite;
import org.questdbsf.staged.StagedWrite;
import org.questdbsf.staged.request.KeptValues;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.VersionColumn;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.EqualKeys;

/**
 * A {@link StagedWrite} within its Spark statement. It shows the write's steps, and closes the
 * write when the statement has ended: Spark tells a write nothing if a stage before its own fails.
 *
 * <p>A thread of its own does both. It polls, because Spark's listener bus may drop events.
 */
public final class StagedRun {
  private static final long POLL_MILLIS = 100;

  private final StagedRuns runs;
  private final StagedWrite write;
  private final StepLog steps;

  // The write's phases, because Spark makes one call for each. Null until the phase is reached.
  private PreparedWrite prepared;
  private DefinedWrite defined;
  private PlannedWrite planned;
  private OpenWrite open;

  /** Null until the commit or the DELETE begins. From then on, only it closes the write. */
  private volatile StoppableCommit commit;

  private volatile boolean hasSucceeded;
  private volatile boolean isClosed;

  private StagedRun(StagedRuns runs, StagedWrite write, String operation) {
    this.runs = runs;
    this.write = write;
    this.steps = new StepLog(runs.clock, operation, write.table());
    write.showStepsThrough(steps::begin);
  }

  /** Prepares a write of new rows. Call this on the statement's thread. */
  public static StagedRun prepare(StagedRuns runs, StagedWrite write) throws InterruptedException {
    String operation =
        write.request().isCreation()
            ? "creation"
            : write.request().replaced() instanceof Replaced.None ? "atomic append" : "overwrite";
    return prepare(runs, write, operation);
  }

  /** As the above, with the name of the operation for the log and the tab. */
  public static StagedRun prepare(StagedRuns runs, StagedWrite write, String operation)
      throws InterruptedException {
    StagedRun run = new StagedRun(runs, write, operation);
    PlanLookup.whileRunning().ifPresent(run::watch);
    try {
      CancellableWait.beforeChange(() -> run.prepared = write.prepare());
    } catch (InterruptedException | RuntimeException e) {
      run.close();
      throw e;
    }
    run.steps.begin("computing the new rows");
    return run;
  }

  /**
   * Runs a whole DELETE; see {@link PreparedWrite#delete}.
   *
   * @param onLateEnd see {@link #whenEndedLate}
   */
  public static void delete(StagedRuns runs, StagedWrite write, Consumer<Throwable> onLateEnd)
      throws InterruptedException {
    StagedRun run = new StagedRun(runs, write, "deletion");
    run.watch(() -> true);
    try (RunningStatement statement = run.watchStatement()) {
      PreparedWrite prepared = write.prepare();
      run.finish(statement, prepared::delete);
    } finally {
      run.close();
      run.whenEndedLate(onLateEnd);
    }
  }

  /**
   * Runs what follows a successful commit, and delays an interrupt until then. A write that has
   * taken effect must not be reported as failed, or its user repeats it.
   */
  public static void afterCommit(Runnable rest) {
    boolean wasInterrupted = Thread.interrupted();
    try {
      rest.run();
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void watch(BooleanSupplier statementRuns) {
    if (runs.running.addIfAbsent(this)) {
      Threads.detached("questdb-sf-steps", () -> follow(statementRuns)).start();
    }
  }

  private void follow(BooleanSupplier statementRuns) {
    try {
      while (!isClosed && (commit != null || statementRuns.getAsBoolean())) {
        steps.showIfDue();
        runs.clock.sleep(POLL_MILLIS);
      }
      close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The write itself. Close it only through this class. */
  public StagedWrite write() {
    return write;
  }

  /** The first phase, in which the reads of the write's own table are guarded. */
  public PreparedWrite prepared() {
    return prepared;
  }

  /** See {@link PreparedWrite#defineTable}. */
  public void defineTable(String statement) throws InterruptedException {
    CancellableWait.beforeChange(() -> defined = prepared.defineTable(statement));
  }

  /** See {@link PreparedWrite#plan}. */
  public PlannedWrite plan(List<String> columns, boolean timedByServer) {
    planned =
        defined == null
            ? prepared.plan(columns, timedByServer)
            : defined.plan(columns, timedByServer);
    return planned;
  }

  /** The deduplication keys that the planned rows will have. */
  public List<String> keys() {
    return planned.keys();
  }

  /** See {@link OpenWrite#expectFreshIds}. */
  public long expectFreshIds(String column) {
    return open.expectFreshIds(column);
  }

  /** Makes an append fail if it would erase a value of these columns; see {@link KeptValues}. */
  public void keepValuesOf(OmittedColumns columns, boolean atomic) {
    open.keep(
        new KeptValues(
            columns.valueConditions(), columns.toString(), columns.adviceToKeep(), atomic));
  }

  /** See {@link OpenWrite#compare}. */
  public void compare(VersionColumn version) {
    open.compare(version);
  }

  /** See {@link OpenWrite#reject}. */
  public void reject(EqualKeys rule) {
    open.reject(rule);
  }

  StagedStep step() {
    return steps.current();
  }

  /** From here on Spark commits or aborts the write, even if its statement cannot be watched. */
  public void open() throws InterruptedException {
    watch(() -> true);
    CancellableWait.beforeChange(() -> open = planned.open());
  }

  /** Commits the write, and closes it. */
  public void commit(Committed sent) throws InterruptedException {
    try (RunningStatement statement = watchStatement()) {
      finish(statement, () -> open.commit(sent));
    }
  }

  /** As {@link #commit}, for a table that was defined, and gets no rows. */
  public void commitWithoutRows() throws InterruptedException {
    // No idle job: a first save that uses slots must have its table before its first job.
    try (RunningStatement statement =
        new RunningStatement(runs, step().title(), /* onCancel= */ null)) {
      finish(statement, defined::commitWithoutRows);
    }
  }

  private RunningStatement watchStatement() {
    return new RunningStatement(runs, step().title(), write::stop);
  }

  private void finish(RunningStatement statement, StoppableCommit.Change change)
      throws InterruptedException {
    synchronized (this) {
      commit = new StoppableCommit(write, runs.clock);
    }
    commit.run(
        statement,
        () -> {
          change.run();
          hasSucceeded = true;
        },
        this::cleanUp);
  }

  /**
   * If a stop has ended the statement before its change, passes on the later error of the change,
   * or null after a success. Returns whether that is so.
   */
  public boolean whenEndedLate(Consumer<Throwable> listener) {
    boolean isLate = commit != null && commit.isLate();
    if (isLate) {
      commit.whenEnded(listener);
    }
    return isLate;
  }

  /** Ends a write that has found no row to change. */
  public void succeedWithoutChange() {
    hasSucceeded = true;
    close();
  }

  /** Waits, for a bounded time, until a running commit has stopped. */
  void awaitStop() {
    if (commit != null) {
      commit.stopAndAwait();
    }
  }

  /** Closes the write, unless its commit does. Works on any thread, and more than once. */
  public void close() {
    if (commit == null) { // a commit may hold the lock for its whole cleanup
      closeUnlessCommitting();
    }
  }

  private synchronized void closeUnlessCommitting() {
    if (commit == null) {
      cleanUp();
    }
  }

  private synchronized void cleanUp() {
    if (isClosed) {
      return;
    }
    steps.begin("dropping the temporary tables");
    write.close();
    isClosed = true;
    runs.running.remove(this);
    steps.end(hasSucceeded);
  }
}
