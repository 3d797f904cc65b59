package org.questdbsf.spark.sim;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.spark.losses.Scheduler;
import org.questdbsf.spark.monitor.state.DriverState;
import org.questdbsf.spark.monitor.state.Moment;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.status.SenderState;

/** One seed: a driver, its jobs and executors, a server and a storage, on one thread and clock. */
final class World implements Scheduler, DriverState.Output {
  static final List<String> HOSTS = List.of("x", "y");

  /** Longer than the ledger's longest pause between two attempts, and than a gauge's life. */
  private static final long REST_MILLIS = 65_000;

  private record Task(long dueMillis, long number, Runnable work, Future<?> handle) {}

  final ManualClock clock = new ManualClock();
  final Oracle oracle = new Oracle(this);
  final List<Job> jobs = new ArrayList<>();
  final Map<String, ExecutorId> executors = new TreeMap<>();

  /** The kinds of step that have happened. */
  final Set<String> reached = new HashSet<>();

  private Health connection = Health.OK;
  long serverStartNanos;
  boolean storageFails;
  boolean refusesAudits;

  private final SplittableRandom random;
  private final List<Fault> faults = new ArrayList<>();
  private final List<Pool.Message> inTransit = new ArrayList<>();
  private final Queue<Task> tasks =
      new PriorityQueue<>(
          Comparator.comparingLong(Task::dueMillis).thenComparingLong(Task::number));
  @Nullable private final StringBuilder trace;
  private DriverState driver = new DriverState(this);
  private long storageTrustedAt;
  private long numbers;
  @Nullable private String refusedLogin;
  private Instant refusedSince;

  World(long seed, @Nullable StringBuilder trace) {
    this.random = new SplittableRandom(seed);
    this.trace = trace;
  }

  /** Runs the seed. Throws {@link Oracle.Violation} at the first wrong answer. */
  void run() {
    Stream.of(Fault.values()).filter(fault -> oneIn(3)).forEach(faults::add);
    do {
      jobs.add(new Job(this, Character.toString('a' + jobs.size())));
    } while (jobs.size() < 3 && oneIn(2));
    HOSTS.forEach(this::executorOn);
    int steps = 5 + random.nextInt(35);
    int floodAt = oneIn(100) ? random.nextInt(steps) : -1;
    for (int i = 0; i < steps; i++) {
      Job job = pick(jobs);
      step(job);
      if (i == floodAt) {
        flood();
        jobs.forEach(this::await);
      }
      oracle.check(job);
    }
    recover();
  }

  private void step(Job job) {
    clock.pass(1_000_000);
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3, 4 -> job.advance();
      case 5, 6, 7, 8, 9 -> {
        if (!faults.isEmpty()) {
          inject(pick(faults), job);
        }
      }
      case 10 -> await(job);
      case 11 -> rest();
      default -> background(job);
    }
  }

  /** What executors, the network, the server and the ledger's thread do at any time. */
  void background(Job job) {
    for (Pool pool : job.pools()) {
      if (oneIn(2)) {
        pool.send();
      }
      if (oneIn(2)) {
        transmit(pool.report(TaskReport.Output.NONE, false));
      }
    }
    if (!inTransit.isEmpty() && oneIn(2)) {
      deliver(inTransit.remove(random.nextInt(inTransit.size())));
    }
    if (oneIn(3)) {
      pick(job.routes).apply();
    }
    pass(oneIn(2) ? 1 : 1500);
  }

  /** Other streams queue behind a task, which then loses its server. Only its lane can tell. */
  void whileTaskHoldsCores(Job job, Pool pool) {
    if (!draws(Fault.BUSY_CORES) || !oneIn(3)) {
      return;
    }
    List<Job> queued = jobs.stream().filter(other -> other != job && other.running).toList();
    queued.forEach(Job::queueBatch);
    if (oneIn(2)) {
      stopServer();
    } else {
      refuseLogin(job);
    }
    note("cores held", job, queued);
    pool.taskWaits = true;
    deliver(pool.report(TaskReport.Output.NONE, false));
    pass(3000);
    queued.forEach(other -> oracle.checkQueued(other, isServerUp() ? job.login : other.login));
    oracle.checkAge(job, 3000);
    pool.taskWaits = false;
    startServer();
    pool.reconnects++;
  }

  void whileTasksRun(Job job) {
    while (oneIn(3)) {
      background(job);
      if (oneIn(5) && draws(Fault.LOST_EXECUTOR)) {
        inject(Fault.LOST_EXECUTOR, job);
      }
      if (oneIn(5) && job.isStream()) {
        await(job);
      }
      oracle.check(job);
    }
  }

  private void await(Job job) {
    if (job.queryId != null) {
      new AwaitVisible(this, job).call();
    }
  }

  private void inject(Fault fault, Job job) {
    note(fault.name(), job);
    switch (fault) {
      case LOST_EXECUTOR -> loseExecutor(pick(HOSTS));
      case STOPPED_STREAM -> job.end(null);
      case FAILED_STREAM -> job.end("the source has failed");
      case KILLED_DRIVER -> killDriver();
      case OUTAGE -> {
        if (isServerUp()) {
          stopServer();
        } else {
          startServer();
        }
      }
      case REFUSED_LOGIN -> {
        if (refusedLogin == null) {
          refuseLogin(job);
        } else {
          startServer();
        }
      }
      case REFUSED_AUDIT -> refusesAudits = !refusesAudits;
      case RESTORE -> restore(job);
      case FAILING_STORAGE -> failStorage(!storageFails);
      case SUSPENDED_TABLE -> {
        Route route = pick(job.routes);
        route.suspended = !route.suspended;
        route.wasSuspended = true;
      }
      default -> background(job); // reports and batches draw their own faults
    }
  }

  private void loseExecutor(String host) {
    ExecutorId lost = executors.remove(host);
    if (lost != null) {
      note("removed", lost);
      jobs.forEach(job -> job.routes.forEach(route -> route.pools.remove(host)));
      post(state -> state.executorRemoved(lost.id()));
    }
  }

  ExecutorId executorOn(String host) {
    return executors.computeIfAbsent(host, key -> new ExecutorId(host, "" + nextNumber()));
  }

  private void killDriver() {
    jobs.forEach(Job::driverKilled);
    tasks.clear();
    inTransit.clear();
    executors.clear();
    driver = new DriverState(this);
    pass(5000);
    executorOn(pick(HOSTS));
    executorOn(pick(HOSTS));
  }

  boolean isServerUp() {
    return connection.isOk();
  }

  boolean accepts(Job job) {
    return isServerUp() && !job.login.equals(refusedLogin);
  }

  /** What a new attempt to connect finds. */
  Health attempt(Job job) {
    if (accepts(job)) {
      return Health.OK;
    }
    Instant since = isServerUp() ? refusedSince : connection.since();
    String cause = isServerUp() ? "HTTP 401" : connection.cause();
    CauseKind kind = isServerUp() ? CauseKind.LOGIN : CauseKind.OTHER;
    return new Health(
        SenderState.Kind.RECONNECTING, since, cause, kind, "db:9000", (int) nextNumber());
  }

  private void refuseLogin(Job job) {
    startServer();
    note("refused " + job.login);
    refusedLogin = job.login;
    refusedSince = clock.now();
  }

  private void stopServer() {
    if (isServerUp()) {
      note("server down");
      connection = new Health(SenderState.Kind.RECONNECTING, clock.now(), "refused", "db:9000", 1);
    }
  }

  /** Ends an outage, and the refusal of a login. */
  void startServer() {
    if (!isServerUp() || refusedLogin != null) {
      refusedLogin = null;
      note("server up");
      serverStartNanos = clock.nanoTime();
      connection = Health.OK;
      jobs.forEach(Job::serverReturned);
    }
  }

  /** No report is under way for as long as a restore takes. */
  private void restore(Job job) {
    stopServer();
    deliverAll();
    pass(5000);
    job.routes.forEach(route -> route.restore(random.nextInt(route.log.size() + 1)));
    startServer();
  }

  private void failStorage(boolean fails) {
    if (storageFails) {
      storageTrustedAt = clock.epochMillis() + REST_MILLIS;
    }
    storageFails = fails;
  }

  private void transmit(Pool.Message message) {
    if (draws(Fault.LOST_REPORT) && oneIn(2)) {
      note("report lost");
    } else if (draws(Fault.LATE_REPORT) && oneIn(2)) {
      inTransit.add(message);
    } else {
      deliver(message);
      if (draws(Fault.REPEATED_REPORT)) {
        inTransit.add(message);
      }
    }
  }

  void deliver(Pool.Message message) {
    Snapshot snapshot = message.report().snapshot();
    note("report", snapshot.executor(), snapshot.run(), snapshot.number(), message.counted());
    post(state -> state.reported(message.report()));
    received(message);
  }

  private void deliverAll() {
    inTransit.forEach(this::deliver);
    inTransit.clear();
  }

  void received(Pool.Message message) {
    for (Rows rows : message.receipts()) {
      rows.reported |= rows.sentInRun == rows.route.job.runs;
    }
    for (Rows rows : message.counted()) {
      if (rows.sentInRun == rows.route.job.runs) {
        rows.route.job.counted.add(rows);
      }
    }
  }

  /** Lets the driver learn all that executors and the server can tell. */
  private void rest() {
    note("rest");
    deliverAll();
    jobs.stream().filter(job -> job.running).forEach(Job::look);
    jobs.forEach(job -> job.pools().forEach(Pool::drain));
    reportAll();
    pass(REST_MILLIS);
    reportAll();
    jobs.forEach(oracle::checkAtRest);
  }

  private void reportAll() {
    jobs.forEach(
        job -> job.pools().forEach(pool -> deliver(pool.report(TaskReport.Output.NONE, false))));
  }

  /** Ends all faults. Each job then writes once more, and must get a final answer. */
  private void recover() {
    note("recovery");
    faults.clear();
    startServer();
    failStorage(false);
    refusesAudits = false;
    HOSTS.forEach(this::executorOn);
    for (Job job : jobs) {
      job.routes.forEach(route -> route.suspended = false);
      job.advance();
      job.look();
    }
    rest();
    for (Job job : jobs) {
      job.routes.forEach(Route::apply);
      oracle.checkFinalWait(job, new AwaitVisible(this, job).call());
    }
  }

  /** Makes more unrelated writes than the history holds. */
  private void flood() {
    note("hundreds of writes");
    List<Verdict> before = jobs.stream().map(oracle::verdict).toList();
    var others = new UnrelatedWrites(this);
    others.write(270);
    long size = Footprint.of(driver);
    others.write(60);
    if (oneIn(20)) {
      note("thousands of writes");
      others.write(2000);
    }
    oracle.checkGrowth(size, Footprint.of(driver));
    for (int i = 0; i < jobs.size(); i++) {
      oracle.checkUnchanged(jobs.get(i), before.get(i));
    }
  }

  @Override
  public Future<?> schedule(Runnable work, long delayMillis) {
    Future<?> handle = new FutureTask<>(work, null);
    tasks.add(new Task(clock.epochMillis() + delayMillis, nextNumber(), work, handle));
    return handle;
  }

  /** Lets time pass, in which the ledgers do their work. */
  private void pass(long millis) {
    long end = clock.epochMillis() + millis;
    while (!tasks.isEmpty() && tasks.peek().dueMillis <= end) {
      Task task = tasks.remove();
      advanceTo(task.dueMillis);
      if (!task.handle.isCancelled()) {
        task.work.run();
      }
    }
    advanceTo(end);
    if (millis >= 1000 && !storageFails && end >= storageTrustedAt) {
      note("time to save");
      for (Job job : jobs) {
        for (Rows rows : job.checks == null ? List.<Rows>of() : job.rows) {
          rows.slotSaved |= rows.committed;
          rows.receiptSaved |= rows.reported;
        }
      }
    }
  }

  private void advanceTo(long millis) {
    clock.pass(TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis - clock.epochMillis())));
  }

  /** Runs the work that a ledger has queued, and returns the result. */
  <T> T join(CompletableFuture<T> result) {
    pass(0);
    if (!result.isDone()) {
      throw new IllegalStateException("the ledger does not answer");
    }
    return result.join();
  }

  <T> T ask(Function<DriverState, T> event) {
    return driver.apply(event, new Moment(clock.now(), clock.nanoTime()));
  }

  void post(Consumer<DriverState> event) {
    ask(state -> {
      event.accept(state);
      return null;
    });
  }

  long nextNumber() {
    return ++numbers;
  }

  boolean draws(Fault fault) {
    return faults.contains(fault);
  }

  boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  void note(String step, Object... details) {
    reached.add(step);
    if (trace != null) {
      trace.append(clock.now()).append(' ').append(step);
      Stream.of(details).forEach(detail -> trace.append(' ').append(detail));
      trace.append('\n');
    }
  }

  @Override
  public void fire(SfEvent event) {
    if (event.kind() == SfEvent.Kind.HEALTH) {
      note("event", event.queryId(), event.message());
    }
  }

  @Override
  public void log(String queryId, String rest) {}

  @Override
  public void warn(String queryId, WarningCode code, String rest) {}

  @Override
  public void evicted(QueryState query) {}
}
