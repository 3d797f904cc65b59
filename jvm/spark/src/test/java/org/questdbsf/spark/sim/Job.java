package org.questdbsf.spark.sim;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.annotation.Nullable;
import org.questdbsf.spark.losses.BatchStart;
import org.questdbsf.spark.losses.StreamChecks;
import org.questdbsf.spark.monitor.state.Caller;
import org.questdbsf.spark.monitor.state.DriverState;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.monitor.state.WriteState;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;

/**
 * A user's stream, or series of batch writes. Sends the events that {@code StreamWatch} and {@code
 * WriteRun} send, and keeps the truth about the job.
 */
final class Job {
  final String id;
  final WriteSpec.Kind kind;
  final boolean stores;
  final String login;

  /** Whether a {@code foreachBatch} writes from other threads than its stream's. */
  final boolean usesPool;

  final List<Route> routes = new ArrayList<>();
  final List<Rows> rows = new ArrayList<>();
  final Checkpoint checkpoint;

  /** The runs of a stream so far. The batch writes of one driver count as one run. */
  int runs;

  boolean running;
  boolean failed;
  boolean hadBadBatch;
  boolean hadExpiredBatch;

  /** The rows of a micro-batch that has begun, and that has no core yet. */
  int queuedRows;

  /** The dead letters of this run that the user knows of from {@code await_visible}. */
  long raisedLetters;

  /** Whether a batch was bad, and the user has not both heard of it and seen good rows follow. */
  boolean hasOpenBadBatch;

  private boolean raisedSinceBadBatch;

  /** The rows that this run has written or taken over, and those that its tasks have dropped. */
  long rowsOfRun;

  long droppedByTasks;
  long expiredByTasks;
  long writtenInRun;

  /** The rows that were sent in this run, and that a received report has counted. */
  final Set<Rows> counted = new HashSet<>();

  /** The id that the user asks for. Absent until the job has run in this driver. */
  @Nullable String queryId;

  @Nullable StreamChecks checks;
  Verdict displayed = Verdict.OK;

  private final World world;
  @Nullable private QueryState stream;
  private WriteSpec spec;
  private WriteState write;

  Job(World world, String id) {
    this.world = world;
    this.id = id;
    this.kind = world.pick(List.of(WriteSpec.Kind.values()));
    this.stores = !world.oneIn(3);
    this.login = world.pick(List.of("sales", "payroll"));
    this.usesPool = kind == WriteSpec.Kind.FOREACH_BATCH && world.oneIn(2);
    this.checkpoint = new Checkpoint(world);
    routes.add(new Route(this, id + "1"));
    if (kind == WriteSpec.Kind.FOREACH_BATCH && world.oneIn(2)) {
      routes.add(new Route(this, id + "2"));
    }
  }

  boolean isStream() {
    return kind != WriteSpec.Kind.BATCH;
  }

  boolean isOfSession() {
    return !isStream() || usesPool;
  }

  /** Begins a micro-batch while the tasks of another job hold all cores. */
  void queueBatch() {
    queuedRows = 20;
    world.post(state -> state.streamIsInBatch(stream, true));
  }

  void lettersWereRaised() {
    raisedSinceBadBatch = true;
    raisedLetters = droppedByTasks + counted.stream().mapToLong(sent -> sent.refused).sum();
  }

  /** Starts a sink without input, or else runs one batch. */
  void advance() {
    if (kind == WriteSpec.Kind.SINK && !running) {
      register(routes.get(0));
      return;
    }
    List<Rows> batch = new ArrayList<>();
    for (Route route : routes) {
      if (kind != WriteSpec.Kind.SINK) {
        register(route);
        world.oracle.check(this);
      }
      if (kind == WriteSpec.Kind.FOREACH_BATCH
          && world.draws(Fault.CAUGHT_ERROR)
          && world.oneIn(3)) {
        failAndCatch(route);
        continue;
      }
      if (!beginTasks()) {
        endWrite(SfEvent.Kind.FAILED);
        end("the server stayed away");
        return;
      }
      batch.addAll(runTasks(route));
      endWrite(SfEvent.Kind.ENDED);
      route.skippedRows = 0;
    }
    batch.forEach(written -> written.committed = true);
    if (isStream()) {
      var start = new BatchStart(checkpoint.nextBatch++, "now", List.of());
      var next = new BatchStart(checkpoint.nextBatch, null, List.of());
      world.post(state -> state.batchCommitted(stream, start, next));
      world.post(state -> state.triggerEnded(stream));
      queuedRows = 0;
    }
  }

  private void failAndCatch(Route route) {
    world.note("error caught", route.table);
    world.post(state -> state.batchBegan(write, checkpoint.nextBatch));
    world.post(state -> state.writeEnded(write, SfEvent.Kind.FAILED, "a task has failed", null));
    route.skippedRows = 20;
    route.forgetDropsAtEnd();
  }

  private WriteState writeBegan(DriverState state) {
    return isOfSession()
        ? state.batchWriteBegan(stream, spec, Caller.APPLICATION)
        : state.writeBegan(stream, spec);
  }

  private void register(Route route) {
    long number = world.nextNumber();
    var run = new RunId(kind == WriteSpec.Kind.SINK ? id : id + "-" + number, number);
    queryId = isStream() ? id : run.queryId();
    spec =
        new WriteSpec(
            run, queryId, kind, route.settings.options(), route.settings, WriteSpec.Lanes.NONE);
    failed = false;
    if (isStream() && !running) {
      beginRun();
    } else {
      write = world.ask(this::writeBegan);
    }
    world.post(state -> {
      Health found = world.attempt(this);
      state.writeChecked(write, spec, "started", found.cause(), found.causeKind());
    });
    if (isStream() && world.oneIn(2)) {
      look();
    }
  }

  private void beginRun() {
    if (checks != null) {
      world.join(checks.close());
    }
    world.note(runs == 0 ? "start" : "restart", this);
    forgetRun();
    running = true;
    checkpoint.runBegins();
    checks =
        new StreamChecks(
            id,
            checkpoint,
            new ModelAudits(world, routes),
            world,
            world.clock,
            warning -> world.note("warning", warning),
            this::postFindings);
    checks.open(
        CompletableFuture.completedFuture(null),
        kind == WriteSpec.Kind.SINK ? Long.MAX_VALUE : checkpoint.nextBatch,
        runs == 1);
    world.post(state -> {
      stream = state.streamBegan(spec, id, checks, checks.findings(), shown -> displayed = shown);
      write = writeBegan(state);
    });
    checks.writesTo(spec.settings().config().connectSettings(), kind == WriteSpec.Kind.SINK);
  }

  private void postFindings() {
    if (stream != null) {
      world.post(state -> state.ledgerFound(stream, checks.findings()));
    }
  }

  private void forgetRun() {
    runs++;
    stream = null;
    rowsOfRun = rows.stream().filter(old -> !old.reported).mapToLong(old -> old.count).sum();
    routes.forEach(route -> route.rowsOfRun = 0);
    rows.forEach(old -> old.route.rowsOfRun += old.reported ? 0 : old.count);
    rows.forEach(old -> old.reported &= old.receiptSaved);
    droppedByTasks = 0;
    expiredByTasks = 0;
    writtenInRun = 0;
    counted.clear();
    raisedLetters = 0;
    queuedRows = 0;
    for (Route route : routes) {
      route.droppedLastBatch = false;
      route.skippedRows = 0;
      route.forgetDropsAtEnd();
    }
  }

  void driverKilled() {
    forgetRun();
    rows.forEach(old -> old.forgotten |= !old.slotSaved);
    routes.forEach(route -> route.pools.clear());
    running = false;
    queryId = null;
    checks = null;
  }

  /** With {@code ack}, the driver holds a batch back in an outage. Returns false if it gives up. */
  private boolean beginTasks() {
    if (!stores && !world.accepts(this)) {
      world.post(state -> state.driverFailed(write, world.attempt(this), true));
      world.oracle.requireAlarm(this, "a batch is held back");
      if (world.oneIn(3)) {
        world.post(state -> state.batchReleased(write, 1));
        return false;
      }
      world.startServer();
      world.post(state -> state.serverAnswered(write));
    }
    if (isStream()) {
      checks.attempted(checkpoint.nextBatch, null, null);
    }
    world.post(
        state -> state.batchBegan(write, isStream() ? checkpoint.nextBatch : WriteSpec.NO_BATCH));
    return true;
  }

  private List<Rows> runTasks(Route route) {
    boolean bad = world.draws(Fault.BAD_BATCH) && world.oneIn(3);
    boolean expired = !bad && world.draws(Fault.EXPIRED_BATCH) && world.oneIn(3);
    boolean unfit = expired || bad && world.oneIn(2);
    hadExpiredBatch |= expired;
    hadBadBatch |= bad;
    hasOpenBadBatch |= bad;
    int count = world.oneIn(2) ? 20 : 1000;
    int refused = bad ? count : world.draws(Fault.FEW_BAD_ROWS) ? count / 10 : 0;
    List<Rows> written = new ArrayList<>();
    List<Pool.Message> messages = new ArrayList<>();
    do {
      Pool pool = pool(route, world.executorOn(world.pick(World.HOSTS)), spec.run());
      world.whileTaskHoldsCores(this, pool);
      var output = new TaskReport.Output(List.of(), 0, 0, count, expired ? count : 0, 0);
      if (!unfit) {
        Rows task = new Rows(route, count, refused);
        written.add(task);
        output = new TaskReport.Output(List.of(pool.write(task)), count, 0, 0);
      }
      world.note("task", output, refused);
      messages.add(pool.report(output, false));
      rowsOfRun += expired ? 0 : count;
    } while (world.oneIn(3));
    rows.addAll(written);
    world.whileTasksRun(this);
    world.note("commit", this);
    List<TaskReport> reports = messages.stream().map(Pool.Message::report).toList();
    world.post(state -> state.tasksCommitted(write, reports, List.of(route.table)));
    messages.forEach(world::received);
    writtenInRun += (long) count * written.size();
    route.rowsOfRun += (long) count * written.size();
    route.droppedLastBatch = unfit;
    raisedSinceBadBatch &= !bad;
    boolean allTablesHaveNewRows = routes.size() == 1 && !stores && !unfit;
    if (raisedSinceBadBatch && allTablesHaveNewRows) {
      hasOpenBadBatch = false;
    }
    long dropped = unfit ? (long) count * messages.size() : 0;
    if (expired) {
      expiredByTasks += dropped;
      route.expiredAtEnd += dropped;
    } else {
      droppedByTasks += dropped;
      route.badAtEnd += dropped;
    }
    if (unfit) {
      world.oracle.requireAlarm(this, "a batch was dropped");
    } else {
      route.forgetDropsAtEnd();
    }
    return written;
  }

  private Pool pool(Route route, ExecutorId executor, RunId run) {
    Pool pool =
        route.pools.computeIfAbsent(executor.host(), host -> new Pool(world, route, executor, run));
    pool.usedBy(run);
    return pool;
  }

  private void endWrite(SfEvent.Kind how) {
    failed = how == SfEvent.Kind.FAILED;
    if (kind != WriteSpec.Kind.SINK) {
      world.post(state -> state.writeEnded(write, how, "ended", null));
    }
  }

  void end(@Nullable String failure) {
    if (running) {
      running = false;
      failed = failure != null;
      world.post(state -> state.streamEnded(stream, failure));
      world.join(checks.end());
      if (checks.findings().awaitsLook()) {
        look();
      }
    }
  }

  /** The driver watches the server for each running stream. */
  void serverReturned() {
    if (running) {
      checks.reconnected();
      world.post(state -> state.serverTried(routes.get(0).login(), Health.OK));
    }
    if (running && kind == WriteSpec.Kind.SINK) {
      world.post(state -> state.serverAnswered(write));
    }
  }

  List<QueryState> find() {
    return queryId == null
        ? List.of()
        : world.ask(state -> state.queries().find(queryId)).stream().toList();
  }

  void look() {
    look(find());
  }

  /** As {@code SlotLookout.look}. */
  void look(List<QueryState> queries) {
    if (!stores) {
      return;
    }
    world.note("look", this);
    for (WriteSpec reporter : world.ask(state -> state.queries().reporters(queries))) {
      Route route =
          routes.stream()
              .filter(own -> own.table.equals(reporter.settings().plan().table()))
              .findFirst()
              .orElse(null);
      if (route == null) {
        continue; // another job's write
      }
      for (ExecutorId executor : world.executors.values()) {
        world.deliver(pool(route, executor, reporter.run()).report(TaskReport.Output.NONE, true));
      }
      world.post(state -> state.lookEnded(reporter, List.copyOf(world.executors.keySet())));
    }
  }

  List<Pool> pools() {
    return routes.stream().flatMap(route -> route.pools.values().stream()).toList();
  }

  @Override
  public String toString() {
    return id + " " + kind + (stores ? " store" : " ack") + (usesPool ? " pool " : " ") + login;
  }
}
