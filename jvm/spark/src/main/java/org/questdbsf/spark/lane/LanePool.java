package org.questdbsf.spark.lane;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.TaskReport;

/**
 * The lanes of one executor JVM for one set of settings. A task borrows a lane exclusively. If
 * {@code max_lanes} are in use, it waits interruptibly. Thread-safe.
 */
public final class LanePool {
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long UNUSED_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final long WATCH_MILLIS = 1000;

  private final LaneSettings settings;
  private final int maxLanes;
  private final LaneOpener opener;
  private final LaneTelemetry telemetry;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition laneFree = lock.newCondition();
  private final Condition settled = lock.newCondition(); // a lane has opened or closed
  private final ArrayDeque<Lane> idle = new ArrayDeque<>();
  private final Set<Lane> lent = new LinkedHashSet<>();

  /** Lanes that accept no more rows and close once their frames are acknowledged. */
  private final Set<Lane> retired = new LinkedHashSet<>();

  /** Lanes that are being closed. */
  private final Set<Lane> closing = new LinkedHashSet<>();

  private final ArrayDeque<SfException> unreportedFailures = new ArrayDeque<>();
  private int opening;
  private int failedSlots;
  private boolean closed;
  private final Clock clock = ExecutorJvm.ENGINE.clock();
  private long lastUsed = clock.nanoTime();

  /**
   * Creates an empty pool.
   *
   * @param adopter drains orphaned slots; may be null
   */
  LanePool(
      LaneSettings settings,
      SenderConfig config,
      int maxLanes,
      SegmentBudget budget,
      Adopter adopter,
      DeadLetterSink deadLetters) {
    this.telemetry = new LaneTelemetry(adopter, settings.queryId());
    this.settings = settings;
    this.maxLanes = maxLanes;
    LaneOpener.ErrorListener errors =
        (error, slot, rows) -> reportError(SfErrorEvent.of(error, slot, rows, telemetry.queryId()));
    this.opener =
        new LaneOpener(settings, config, budget, errors, telemetry.suspended(), deadLetters);
  }

  /**
   * Borrows a lane. Returns null if this pool is closed; the caller must then look it up again.
   *
   * @throws SfException if an earlier task's rows have an unreported error, or no lane can be
   *     opened
   */
  public Lane borrow() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (true) {
        if (closed) {
          return null;
        }
        lastUsed = clock.nanoTime();
        if (!unreportedFailures.isEmpty()) {
          laneFree.signal(); // pass the wake-up on to the next waiter
          throw unreportedFailures.removeFirst();
        }
        Lane lane = idle.pollLast();
        if (lane == null && lent.size() + opening < maxLanes) {
          break;
        }
        if (lane == null) {
          laneFree.await();
        } else if (lane.failed()) {
          closeFailed(lane);
        } else {
          lent.add(lane);
          return lane;
        }
      }
      opening++;
    } finally {
      lock.unlock();
    }
    return open();
  }

  private Lane open() throws InterruptedException {
    boolean handed = false;
    try {
      Lane lane = opener.open(this::openedLate);
      handed = true;
      onOpened(lane, false);
      return lane;
    } catch (LaneOpener.AbandonedException e) {
      handed = true;
      throw (InterruptedException) e.getCause();
    } finally {
      if (!handed) {
        failedToOpen();
      }
    }
  }

  /** A lane that opens after its task was interrupted goes to the next task. */
  private void openedLate(Lane lane, Throwable failure) {
    if (failure == null) {
      onOpened(lane, true);
    } else {
      failedToOpen();
    }
  }

  private void onOpened(Lane lane, boolean asIdle) {
    lock.lock();
    try {
      opening--;
      settled.signalAll();
      if (asIdle) {
        lane.idleFrom(clock.nanoTime());
        idle.addLast(lane);
        laneFree.signal();
      } else {
        lent.add(lane);
      }
    } finally {
      lock.unlock();
    }
  }

  private void failedToOpen() {
    lock.lock();
    try {
      opening--;
      settled.signalAll();
      laneFree.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Takes back a lane whose task committed or whose frames are on disk. */
  public void giveBack(Lane lane) {
    lock.lock();
    try {
      if (!lent.remove(lane)) {
        return;
      }
      lane.idleFrom(clock.nanoTime());
      if (lane.failed()) {
        closeFailed(lane);
      } else if (lane.mustRetire()) {
        retired.add(lane);
        Housekeeper.soon(this::evict);
      } else {
        idle.addLast(lane);
      }
      laneFree.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Closes an in-memory lane immediately and drops its rows. Spark's retry sends them again. */
  public void discard(Lane lane) {
    lock.lock();
    try {
      if (!lent.remove(lane)) {
        return;
      }
      closing.add(lane);
      laneFree.signal();
    } finally {
      lock.unlock();
    }
    try {
      lane.sender().discard();
    } finally {
      // After the discard, so that the last server replies are counted.
      onClosed(lane);
    }
  }

  private void onClosed(Lane lane) {
    lock.lock();
    try {
      closing.remove(lane);
      telemetry.departed(lane);
      settled.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Closes a failed lane. On disk its rows were committed, so the failure must be reported. */
  private void closeFailed(Lane lane) {
    closing.add(lane);
    SfException error = lane.terminal();
    if (settings.options().commitOn().onDisk() && error != null) {
      failedSlots++;
      String message =
          "rows of an earlier task stay in slot %s; inspect it with questdb-sf slots show. %s"
              .formatted(lane.slot(), error.detail());
      unreportedFailures.addLast(new SfException(error.code(), message, error));
      Housekeeper.runAsync(() -> closeAndWatch(lane));
    } else {
      Housekeeper.runAsync(() -> end(lane, lane::closeFailed));
    }
  }

  private void closeAndWatch(Lane failed) {
    try {
      end(failed, failed::closeFailed);
    } finally {
      watch(Path.of(failed.slot(), MetadataFile.FAILED));
    }
  }

  /** Stops counting a failed slot once it has no mark. May block on the disk. */
  private void watch(Path mark) {
    if (locked(() -> closed)) {
      return;
    }
    if (Files.notExists(mark)) {
      locked(() -> --failedSlots);
      TelemetryPublisher.publish(this);
    } else {
      Housekeeper.runLater(WATCH_MILLIS, () -> watch(mark));
    }
  }

  /** Starts closing long-idle and retired lanes once their frames are acknowledged. Never waits. */
  void evict() {
    List<Lane> ended = new ArrayList<>();
    lock.lock();
    try {
      long now = clock.nanoTime();
      collect(idle.iterator(), now, IDLE_NANOS, ended);
      collect(retired.iterator(), now, 0, ended);
      while (telemetry.hasAdopter() && retired.size() > maxLanes) {
        Lane oldest = retired.iterator().next(); // the adopter sends the rest, a few at a time
        retired.remove(oldest);
        ended.add(oldest);
      }
      closing.addAll(ended);
    } finally {
      lock.unlock();
    }
    ended.forEach(lane -> Housekeeper.runAsync(() -> end(lane, lane::end)));
  }

  private void end(Lane lane, Runnable how) {
    try {
      how.run();
    } finally {
      onClosed(lane);
    }
  }

  private void collect(Iterator<Lane> lanes, long now, long idleNanos, List<Lane> ended) {
    while (lanes.hasNext()) {
      Lane lane = lanes.next();
      if (lane.failed()) {
        lanes.remove();
        closeFailed(lane);
      } else if (lane.drained() && lane.idleNanos(now) >= idleNanos) {
        lanes.remove();
        ended.add(lane);
      }
    }
  }

  /**
   * Closes the pool long after its last task and its adopter's last drain, which only a pool can
   * report. The delay lets the next task claim the counters that the last one could not report.
   */
  boolean closeIfUnused(long nowNanos) {
    lock.lock();
    try {
      if (telemetry.isAdopterDraining()) {
        lastUsed = nowNanos;
      }
      closed = closed || empty() && nowNanos - lastUsed > UNUSED_NANOS;
      return closed;
    } finally {
      lock.unlock();
    }
  }

  /** Refuses further loans and starts closing all lanes, lent ones too, without draining them. */
  void beginClose() {
    lock.lock();
    try {
      closed = true;
      for (Lane lane : all()) {
        closing.add(lane);
        Runnable how = lane.failed() ? lane::closeFailed : lane.sender()::discard;
        Housekeeper.runAsync(() -> end(lane, how));
      }
      idle.clear();
      lent.clear();
      retired.clear();
      laneFree.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Waits until all lanes are closed, including those that were still being opened. */
  void awaitClosed() {
    lock.lock();
    try {
      for (beginClose(); !empty(); beginClose()) {
        settled.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Whether everything was reported to the driver, including how the last lanes ended. */
  boolean quiet() {
    return locked(() -> empty() && telemetry.isQuiet());
  }

  private boolean empty() {
    return counted().isEmpty() && opening == 0;
  }

  /** Removes and returns an idle, drained lane that uses the same budget; null if there is none. */
  Lane removeIdle(LaneOpener requester) {
    lock.lock();
    try {
      if (opener.sharesBudget(requester)) {
        for (Lane lane : idle) {
          if (lane.drained() && !lane.failed()) {
            idle.remove(lane);
            telemetry.departed(lane);
            return lane;
          }
        }
      }
      return null;
    } finally {
      lock.unlock();
    }
  }

  /** Lanes that are not borrowed, which the JVM may drain at shutdown. */
  List<Lane> unborrowed() {
    return locked(() -> Stream.concat(idle.stream(), retired.stream()).toList());
  }

  /** Builds a report for the driver outside any task. */
  public TaskReport report() {
    return report(TaskReport.Output.NONE);
  }

  /**
   * Builds a task's report for the driver. Acks, gauges and health cover all pools of the query: a
   * stream that restarts with other settings gets a new pool while the old one may still be
   * sending.
   */
  public TaskReport report(TaskReport.Output output) {
    TaskReport own = locked(() -> telemetry.report(output, all(), counted(), failedSlots));
    List<LanePool> pools = LanePools.ofQuery(telemetry.queryId());
    if (pools.size() <= 1) {
      return own;
    }
    List<Lane> lanes = pools.stream().flatMap(pool -> pool.locked(pool::all).stream()).toList();
    return own.withState(
        pools.stream().flatMap(pool -> pool.laneReports().stream()).toList(),
        pools.stream().flatMap(pool -> pool.telemetry.adopted().stream()).distinct().toList(),
        LanePools.gauges(pools),
        LaneTelemetry.health(telemetry.worst(lanes)));
  }

  private List<TaskReport.LaneReport> laneReports() {
    return locked(() -> telemetry.reports(counted()));
  }

  /** The counters summed over all lanes, by ordinal of {@code SfMetric}. */
  public long[] totals() {
    return locked(() -> telemetry.totals(counted()));
  }

  /** The current gauges over all lanes, by ordinal of {@code SfMetric}. */
  public long[] gauges() {
    return locked(() -> telemetry.gauges(all(), failedSlots));
  }

  /** The value of {@code sf_dir}; empty if unset. */
  String sfDir() {
    return settings.options().text(SfOption.SF_DIR).orElse("");
  }

  /** The pool's counters, events and reporting state. */
  public LaneTelemetry telemetry() {
    return telemetry;
  }

  /** Reports an error to the driver, immediately if possible. */
  public void reportError(SfErrorEvent error) {
    telemetry.enqueue(SfEvent.of(error));
    TelemetryPublisher.publish(this);
  }

  private List<Lane> counted() {
    List<Lane> lanes = all();
    lanes.addAll(closing);
    return lanes;
  }

  private List<Lane> all() {
    List<Lane> lanes = new ArrayList<>(idle);
    lanes.addAll(lent);
    lanes.addAll(retired);
    return lanes;
  }

  private <T> T locked(Supplier<T> read) {
    lock.lock();
    try {
      return read.get();
    } finally {
      lock.unlock();
    }
  }
}
