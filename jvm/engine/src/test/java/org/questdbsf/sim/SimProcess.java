package org.questdbsf.sim;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlFailures;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.order.BatchOrder;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/** A client's process from its start to its crash, with its own clock and table cache. */
final class SimProcess implements Clock, SqlOverHttp.Transport {
  /** When every simulation begins by the wall clock. */
  static final Instant START = Instant.parse("2026-01-05T09:30:00Z");

  /** Work that blocks. It is interrupted when it is no longer wanted. */
  record Job(Blocking work, BooleanSupplier wanted) {}

  interface Blocking {
    void run() throws InterruptedException;
  }

  final EngineContext engine = new EngineContext(this, DiskIo.PRODUCTION);
  final BatchOrder order = new BatchOrder(1, this::reportSoon);
  final Set<String> halted = new HashSet<>(); // slots

  /** The columns that SQL has last listed to the running job. */
  final Map<ModelTable, ModelTable.Schema> described = new HashMap<>();

  long failedAt = -1; // when a statement last failed
  private boolean reporting;
  private final Simulation world;
  private final Scheduler time;
  private final long skew;
  private final ArrayDeque<Job> jobs = new ArrayDeque<>();
  private final Set<Endpoint> served = new HashSet<>();

  SimProcess(Simulation world, long skewMillis) {
    this.world = world;
    this.time = world.time;
    this.skew = skewMillis * Scheduler.MILLI;
    order.foundOnDisk(List.of(), order.diskVersion());
  }

  private void reportSoon() {
    if (!reporting) {
      reporting = true;
      time.after(
          100 * Scheduler.MILLI,
          () -> {
            reporting = false;
            reportSlots();
          });
    }
  }

  /** Tells the order which closed slots are out of reach, as a reading of the disk would. */
  void reportSlots() {
    order.foundOnDisk(
        order.onDisk().stream()
            .map(one -> one.as(one.slot(), halted.contains(one.slot()) ? "halted" : null))
            .toList(),
        order.diskVersion());
  }

  /** Runs jobs one at a time, as the process's one SQL connection would make them. */
  void submit(Job job) {
    jobs.add(job);
    if (jobs.size() == 1) {
      time.after(0, this::runNext);
    }
  }

  private void runNext() {
    try {
      checkWanted();
      described.clear();
      jobs.element().work.run();
    } catch (InterruptedException e) {
      world.oracle.reached.add("lookup interrupted");
    }
    jobs.remove();
    if (!jobs.isEmpty()) {
      time.after(0, this::runNext);
    }
  }

  private void checkWanted() throws InterruptedException {
    if (!jobs.element().wanted.getAsBoolean()) {
      throw new InterruptedException();
    }
  }

  private void block(long nanos) throws InterruptedException {
    if (world.isInStep()) {
      throw new AssertionError("the state machine has waited for something");
    }
    time.runUntil(time.now() + nanos);
    checkWanted();
  }

  @Override
  public SqlResult run(Endpoint host, String sql, long timeoutMillis)
      throws SqlFailure, InterruptedException {
    long askedAt = time.now();
    long slow = world.takeSqlDelay();
    boolean isLate = slow >= timeoutMillis * Scheduler.MILLI;
    block(world.latency + (isLate ? timeoutMillis * Scheduler.MILLI : slow / 2));
    long madeAt = time.now();
    SqlResult result = null;
    SqlFailure failure = isLate ? SqlFailures.unanswered("no response in time") : obstacle(host);
    try {
      if (failure == null) {
        served.add(host);
        result = world.sql.run(sql);
        described.putAll(world.sql.described);
        madeAt = world.server.tables().stream().anyMatch(ModelTable::hidesChange) ? 0 : madeAt;
      }
    } catch (SqlFailure refused) {
      block(world.latency);
      throw refused;
    }
    block(isLate ? 0 : world.latency + slow / 2);
    world.trace(sql);
    if (failure != null) {
      failedAt = time.now();
      if (failure.isNoSql()) {
        world.oracle.loginRefused(failure.isExpiredLogin());
      }
      throw failure;
    }
    world.oracle.told(madeAt, askedAt);
    return result;
  }

  private SqlFailure obstacle(Endpoint host) {
    if (world.isDown(host)) {
      return SqlFailures.unanswered("connection refused");
    } else if (!world.history.sql()) {
      return SqlFailures.denied(0, false); // as with sql_path=off
    } else if (world.isLoginExpired()) {
      return SqlFailures.denied(401, served.contains(host));
    }
    return world.isSqlFailing() ? SqlFailures.unavailable() : null;
  }

  @Override
  public long nanoTime() {
    return time.tick();
  }

  @Override
  public long epochMillis() {
    return now().toEpochMilli();
  }

  @Override
  public Instant now() {
    return START.plusNanos(time.now() + skew);
  }

  @Override
  public void sleep(long millis) throws InterruptedException {
    block(millis * Scheduler.MILLI);
  }
}
