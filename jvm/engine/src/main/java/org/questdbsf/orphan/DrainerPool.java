package org.questdbsf.orphan;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.config.Behavior;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.status.SenderErrorHandler;
import org.questdbsf.status.SenderState;
import org.questdbsf.target.SlotTarget;
import org.slf4j.Logger;

/**
 * Adopts orphaned slots: scans at startup and every 30 s, and sends what it finds, at most {@code
 * max_background_drainers} slots at once, each with a connection of its own. One pool per JVM and
 * target; its counters and {@link #close} may be used by any thread.
 *
 * <p>A huge slot or a slow server does not delay other slots, other pools or {@link #close}.
 *
 * <p>A slot is marked {@code .failed} only if recovery proved damage or the server refused a frame.
 * {@link Behavior#GIVE_UP_ON_ORPHANS} adds three more reasons. All other failures leave {@code
 * .last_error} and are retried with back-off.
 */
public final class DrainerPool implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(DrainerPool.class);
  private static final long POLL_MILLIS = 100;
  private static final long NO_THREAD_MILLIS = 1000;
  private static final long CLOSE_MILLIS = 60_000;
  private static final Set<ErrorCode> PERMANENT =
      Set.of(ErrorCode.SLOT_REFUSED, ErrorCode.SERVER_REJECTED, ErrorCode.POISON_FRAME);
  private static final Set<ErrorCode> UNDELIVERABLE =
      Set.of(
          ErrorCode.AUTH_FAILED,
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          ErrorCode.DURABLE_ACK_UNAVAILABLE);

  /**
   * Receives events about orphaned slots that the pool works on. Called on the pool's thread: must
   * be quick, and must not call back into the pool.
   */
  public interface DrainListener {

    /**
     * Called when a slot is adopted. Frames {@code ackedFsn + 1} to {@code publishedFsn} are
     * pending.
     */
    default void started(String slot, long ackedFsn, long publishedFsn) {}

    /** Called several times a second for each slot that is being sent. */
    default void polled(String slot, long ackedFsn) {}

    /** Called when all frames of a slot are acknowledged. */
    default void drained(String slot, long publishedFsn) {}

    /**
     * Called after each scan with the slots that have neither an owner nor frames.
     *
     * @param beganMillis when the scan began, since the epoch
     */
    default void foundEmpty(List<String> slots, long beganMillis) {}

    /**
     * Called when a slot could not be drained.
     *
     * @param givenUp true if it was marked {@code .failed}; false if it will be retried
     */
    default void failed(String slot, SfException error, boolean givenUp) {}
  }

  private final SenderConfig config;
  private final OrphanScanner scanner;
  private final Drainer.Setup setup;
  private final Function<String, SenderErrorHandler> errors;
  private final DrainListener listener;
  private final EngineContext context;
  private final Clock clock;
  private final Executor workers;
  private final DrainerThreads threads;
  private final ScheduledFuture<?> keepAlive;
  private final long scanMillis;
  private final List<Drainer> active = new CopyOnWriteArrayList<>();
  private final DrainerRetries retries;

  private volatile long succeeded;
  private volatile long failed;
  private volatile int failedSlots;
  private volatile int strandedSlots;
  private volatile int awaitedSlots;
  private volatile long ends;

  // Guarded by this. The lock is never held during disk or network I/O.
  private final Set<String> starting = new HashSet<>();
  private final Set<Thread> opening = new HashSet<>();
  private final Set<String> ending = new HashSet<>();
  private ScheduledFuture<?> nextPass;
  private long passes;
  private boolean turning;
  private boolean lackedCapacity; // the last scan has left a slot for that reason
  private long nextScan;
  private long scannedEnds = -1; // the value of ends when the last complete scan began
  private boolean hasTriedScan;
  private boolean
      foundNothing; // the last complete scan found no slot to send, and none that failed
  private boolean closed;

  DrainerPool(DrainerPoolBuilder builder) {
    SenderConfig drain =
        builder
            .config
            .with(ConnectKey.DRAIN_ORPHANS, "off")
            .with(ConnectKey.INITIAL_CONNECT_RETRY, "async")
            .with(ConnectKey.CLOSE_FLUSH_TIMEOUT_MILLIS, "0");
    boolean hasBudget = drain.preset().has(Behavior.GIVE_UP_ON_ORPHANS);
    this.config = hasBudget ? drain : drain.with(ConnectKey.RECONNECT_MAX_DURATION_MILLIS, "0");
    this.scanner = new OrphanScanner(builder.config, builder.own, builder.context.disk());
    this.errors = builder.errors;
    this.listener = builder.listener;
    this.context = builder.context;
    this.setup =
        new Drainer.Setup(
            config,
            builder.deadLetters,
            builder.suspended,
            builder.receipts,
            builder.keeper,
            context,
            builder.amendment,
            builder.connections,
            builder.orders);
    this.clock = context.clock();
    this.nextScan = clock.nanoTime();
    this.workers = builder.workers;
    this.scanMillis = builder.scanMillis;
    this.retries = new DrainerRetries(scanMillis, clock);
    this.threads = DrainerThreads.of(context);
    this.keepAlive = threads.keepTimer();
  }

  /**
   * Returns a builder for a pool that adopts the slots in {@code sf_dir} whose target matches
   * {@code own}.
   */
  public static DrainerPoolBuilder builder(SenderConfig config, SlotTarget own) {
    return new DrainerPoolBuilder(config, own);
  }

  /** The number of slots being drained. */
  public int active() {
    return active.size();
  }

  /** As {@link #active}, with the slots that are being opened or released. 0 once it is closed. */
  public synchronized int busySlots() {
    Set<String> names = new HashSet<>(starting);
    names.addAll(ending);
    active.forEach(drainer -> names.add(drainer.name()));
    return closed ? 0 : names.size();
  }

  /** The names of the slots that are being opened, or still have frames to send. */
  synchronized List<String> unsentSlots() {
    Set<String> names = new TreeSet<>(starting);
    active.stream().filter(one -> !one.isDrained()).forEach(one -> names.add(one.name()));
    return List.copyOf(names);
  }

  /**
   * Whether the last scan found no slot to send, now or after a pause, and none that has failed.
   */
  public synchronized boolean hasSentAll() {
    return foundNothing;
  }

  /** Whether the pool holds a slot, or is about to lock or release it. */
  public synchronized boolean holds(String slot) {
    return starting.contains(slot)
        || ending.contains(slot)
        || active.stream().anyMatch(drainer -> drainer.name().equals(slot));
  }

  /** The states of the drainers whose frames do not get through, and are still tried. */
  public List<SenderState> hindered() {
    return active.stream()
        .map(drainer -> drainer.delivery().state())
        .filter(state -> state.kind() != SenderState.Kind.OK)
        .filter(state -> state.kind() != SenderState.Kind.FAILED)
        .toList();
  }

  /** The age of the oldest unacknowledged frame, counted from the adoption of its slot. */
  public long oldestUnackedMillis() {
    return active.stream().mapToLong(one -> one.delivery().oldestUnackedMillis()).max().orElse(0);
  }

  /** The number of slots that this pool drained. */
  public long succeeded() {
    return succeeded;
  }

  /** The number of slots that this pool marked {@code .failed}. */
  public long failed() {
    return failed;
  }

  /** The number of slots in scope that need an operator, as of the last scan. */
  public int failedSlots() {
    return failedSlots;
  }

  /** The number of slots in scope that belong to another target, as of the last scan. */
  public int strandedSlots() {
    return strandedSlots;
  }

  /** The lower-case names of the suspended tables of the slots being drained. */
  public Set<String> suspendedTables() {
    return active.stream()
        .flatMap(drainer -> drainer.suspendedTables().stream())
        .collect(Collectors.toSet());
  }

  /** Whether the last scan saw frames that this pool may have to send, now or later. */
  public boolean seesFrames() {
    return awaitedSlots > 0;
  }

  /** Whether no slot is being drained, and no scan has been asked for since the last one began. */
  public synchronized boolean isAtRest() {
    return scannedEnds == ends && !isBusy();
  }

  /** Waits until the pool {@linkplain #isAtRest is at rest} or closed. */
  public synchronized void awaitRest() throws InterruptedException {
    while (!closed && !isAtRest()) {
      wait();
    }
  }

  /** Whether the first scan has ended or failed, so that its slots count in {@link #busySlots}. */
  synchronized boolean hasTriedScan() {
    return hasTriedScan;
  }

  /** Scans at once and forgets all back-off, because the cause of a failure may be fixed. */
  public synchronized void retryNow() {
    retries.forgetAll();
    scanNow();
  }

  /** Scans at once. */
  public synchronized void scanNow() {
    scanSoon();
    if (!turning) {
      nextPass.cancel(false);
      schedulePass(0);
    }
  }

  /** Schedules the next pass. Passes run sequentially, each on a thread that may block. */
  synchronized void schedulePass(long millis) {
    if (!closed) {
      turning = false;
      notifyAll();
      long pass = ++passes;
      nextPass = threads.schedule(() -> beginPass(pass), millis);
    }
  }

  private void beginPass(long pass) {
    synchronized (this) {
      if (pass != passes) {
        return; // replaced by retryNow
      }
      turning = true;
    }
    try {
      workers.execute(this::pass);
    } catch (RejectedExecutionException | OutOfMemoryError e) { // no thread available
      logFailure(e);
      schedulePass(NO_THREAD_MILLIS);
    }
  }

  private void pass() {
    try {
      pollDrainers();
      if (scanIsDue()) {
        scan();
      }
    } catch (RuntimeException | Error e) { // rethrowing would stop adoption permanently
      logFailure(e);
    }
    synchronized (this) { // or a request for a scan between these two calls would wait
      hasTriedScan = true;
      schedulePass(untilNextPass());
    }
  }

  private void logFailure(Throwable e) {
    LOG.error("Adopting orphans in {} failed; will retry", config.sfDir().get(), e);
  }

  private synchronized long untilNextPass() {
    long untilScan = TimeUnit.NANOSECONDS.toMillis(nextScan - clock.nanoTime());
    return isBusy() ? POLL_MILLIS : Math.max(1, untilScan);
  }

  private synchronized boolean isBusy() {
    return !active.isEmpty() || !starting.isEmpty() || !ending.isEmpty();
  }

  /** Whether a scan is due. Also schedules the next, so a failed scan is not retried at once. */
  private synchronized boolean scanIsDue() {
    boolean due = !closed && (clock.nanoTime() - nextScan >= 0 || lackedCapacity && hasCapacity());
    if (due) {
      lackedCapacity = false;
      nextScan = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(scanMillis);
    }
    return due;
  }

  /** Requests a scan because capacity was freed, and invalidates any scan in progress. */
  private synchronized void scanSoon() {
    nextScan = clock.nanoTime();
    ends++;
  }

  private void pollDrainers() {
    for (Drainer drainer : active) {
      SfException error = drainer.error().orElse(null);
      if (!isStarting(drainer)) {
        listener.polled(drainer.name(), drainer.ackedFsn());
      }
      if (error != null) {
        end(drainer, () -> failed(drainer, error));
      } else if (drainer.isDrained()) {
        end(drainer, () -> drained(drainer));
      }
    }
  }

  private synchronized boolean isStarting(Drainer drainer) {
    return starting.contains(drainer.name());
  }

  /** Releases a slot on its own thread, because the server or the disk may be slow. */
  private void end(Drainer drainer, Runnable how) {
    synchronized (this) {
      if (isStarting(drainer) && !closed || !active.remove(drainer)) {
        return; // its start is not reported yet, or another thread is ending it
      }
      ending.add(drainer.name());
    }
    try {
      workers.execute(() -> endNow(drainer, how));
    } catch (RejectedExecutionException | OutOfMemoryError e) { // no thread available
      endNow(drainer, how);
    }
  }

  private void endNow(Drainer drainer, Runnable how) {
    try {
      how.run();
    } catch (RuntimeException | Error e) { // from a listener; the slot is already released
      logFailure(e);
    } finally {
      synchronized (this) {
        ending.remove(drainer.name());
        notifyAll();
        scanSoon();
      }
    }
  }

  private void drained(Drainer drainer) {
    long last = drainer.publishedFsn();
    drainer.close();
    retries.forget(drainer.name());
    synchronized (this) {
      succeeded++;
    }
    LOG.info("Orphaned slot {} is drained up to frame {}", drainer.name(), last);
    listener.drained(drainer.name(), last);
  }

  private void failed(Drainer drainer, SfException error) {
    boolean givenUp = givesUp(error.code());
    try {
      if (givenUp) {
        drainer.markFailed(error);
        countFailed();
      } else {
        drainer.recordError(error);
      }
    } catch (SfException writeFailure) {
      error.addSuppressed(writeFailure);
      givenUp = false;
    } finally {
      drainer.close();
    }
    report(drainer.name(), error, givenUp);
  }

  private synchronized void countFailed() {
    failed++;
    failedSlots++;
  }

  private boolean givesUp(ErrorCode code) {
    return PERMANENT.contains(code)
        || config.preset().has(Behavior.GIVE_UP_ON_ORPHANS) && UNDELIVERABLE.contains(code);
  }

  private void report(String slot, SfException error, boolean givenUp) {
    if (givenUp) {
      LOG.error("Orphaned slot {} is marked .failed: {}", slot, error.getMessage());
    } else {
      long delay = retries.failed(slot);
      WarningLog.status(
          LOG, "Orphaned slot {} will be retried in {} ms: {}", slot, delay, error.getMessage());
    }
    listener.failed(slot, error, givenUp);
  }

  private void scan() {
    long failedBefore = failed;
    long endsBefore = ends;
    long beganMillis = clock.epochMillis();
    OrphanScanner.Scan found = scanner.scan();
    synchronized (this) {
      if (failed == failedBefore) { // otherwise the scan's count may be stale
        failedSlots = found.failed();
      }
      strandedSlots = found.stranded();
      awaitedSlots = found.awaited();
    }
    found.candidates().stream()
        .filter(orphan -> claim(orphan.name(), endsBefore))
        .forEach(this::adopt);
    listener.foundEmpty(found.empty(), beganMillis);
    synchronized (this) {
      scannedEnds = endsBefore;
      foundNothing = found.candidates().isEmpty() && found.failed() == 0;
    }
  }

  /** Claims a slot, unless any drainer ended during the scan: the slot may now be marked failed. */
  private synchronized boolean claim(String slot, long endsBefore) {
    boolean hasCapacity = hasCapacity();
    lackedCapacity |= !hasCapacity;
    boolean mayBegin = hasCapacity && !closed && ends == endsBefore;
    return mayBegin && !ending.contains(slot) && retries.isDue(slot) && starting.add(slot);
  }

  /** A slot that waits for another does not count, or that one might never be adopted. */
  private synchronized boolean hasCapacity() {
    long sending = active.stream().filter(drainer -> !drainer.awaitsOrder()).count();
    return sending + starting.size() < config.maxBackgroundDrainers();
  }

  private void adopt(OrphanScanner.Orphan orphan) {
    try {
      workers.execute(() -> start(orphan));
    } catch (RuntimeException | Error e) { // no thread available; the next scan retries
      unclaim(orphan.name());
      throw e;
    }
  }

  private synchronized void unclaim(String slot) {
    starting.remove(slot);
  }

  /** Opens a slot and starts sending. Runs on its own thread, since it may read gigabytes. */
  private void start(OrphanScanner.Orphan orphan) {
    try {
      Drainer drainer = open(orphan);
      if (!enter(drainer)) {
        drainer.close();
        return;
      }
      LOG.info(
          "Adopted orphaned slot {}: sending frames {} to {}",
          orphan.name(),
          drainer.ackedFsn() + 1,
          drainer.publishedFsn());
      listener.started(orphan.name(), drainer.ackedFsn(), drainer.publishedFsn());
    } catch (InterruptedException e) {
      LOG.debug("Opening orphaned slot {} was interrupted by close", orphan.name());
    } catch (SfException e) {
      openFailed(orphan, e);
    } catch (RuntimeException | Error e) {
      logFailure(e);
    } finally {
      unclaim(orphan.name());
    }
  }

  private synchronized boolean enter(Drainer drainer) {
    return !closed && active.add(drainer);
  }

  private void openFailed(OrphanScanner.Orphan orphan, SfException e) {
    if (e.code() == ErrorCode.SLOT_LOCKED) {
      LOG.debug("Slot {} was locked by another owner", orphan.name());
      return;
    }
    report(orphan.name(), e, e.code() == ErrorCode.SLOT_REFUSED && markRefused(orphan, e));
    scanSoon();
  }

  private boolean markRefused(OrphanScanner.Orphan orphan, SfException error) {
    try {
      SlotDirectory.markFailed(
          config.sfDir().orElseThrow(), orphan.name(), error.getMessage(), context.disk());
    } catch (SfException writeFailure) {
      error.addSuppressed(writeFailure);
      return false;
    }
    countFailed();
    return true;
  }

  /** Opens a slot. Close interrupts only this step; elsewhere an interrupt would close files. */
  private Drainer open(OrphanScanner.Orphan orphan) throws InterruptedException {
    synchronized (this) {
      if (closed) {
        throw new InterruptedException("closed");
      }
      opening.add(Thread.currentThread());
    }
    try {
      return Drainer.open(orphan, setup, errors.apply(orphan.name()));
    } finally {
      synchronized (this) {
        opening.remove(Thread.currentThread());
        // Clear a late interrupt so that it cannot affect later work.
        Thread.interrupted();
      }
    }
  }

  /**
   * Stops sending; unacknowledged frames stay for the next adopter. Returns within a minute, and
   * slower work finishes in the background. If no thread is available for that, the caller waits
   * for it.
   */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
      keepAlive.cancel(false);
      nextPass.cancel(false);
      opening.forEach(Thread::interrupt);
    }
    for (Drainer drainer : active) {
      end(drainer, drainer::close);
    }
    if (!awaitReleased()) {
      WarningLog.warn(
          LOG,
          WarningCode.CLEANUP_FAILED,
          "Timed out waiting to release orphaned slots in {}",
          config.sfDir().get());
    }
  }

  /** Returns false on timeout. Keeps waiting if interrupted, and restores the interrupt flag. */
  private synchronized boolean awaitReleased() {
    long deadline = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_MILLIS);
    boolean interrupted = false;
    long left = CLOSE_MILLIS;
    while (!ending.isEmpty() && left > 0) {
      try {
        wait(left);
      } catch (InterruptedException e) {
        interrupted = true;
      }
      left = TimeUnit.NANOSECONDS.toMillis(deadline - clock.nanoTime());
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return ending.isEmpty();
  }
}
