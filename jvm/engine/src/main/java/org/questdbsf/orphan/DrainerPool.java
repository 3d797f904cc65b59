package org.questdbsf.orphan;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.status.SenderErrorHandler;
import org.questdbsf.table.SuspendedTables;
import org.questdbsf.target.SlotTarget;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adopts orphaned slots: scans at startup and every 30 s, and sends what it finds, at most {@code
 * max_background_drainers} slots at once, each with a connection of its own. One pool per JVM and
 * target; its counters and {@link #close} may be used by any thread.
 *
 * <p>A huge slot or a slow server does not delay other slots, other pools or {@link #close}.
 *
 * <p>A slot is marked {@code .failed} only if recovery proved damage or the server rejected a
 * frame. With the plain sender's preset, it is also marked if the outage budget runs out,
 * credentials are refused, or durable acks are unavailable. All other failures leave {@code
 * .last_error} and are retried with back-off.
 */
public final class DrainerPool implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DrainerPool.class);
  private static final long LOOK_MILLIS = 100;
  private static final long CLOSE_MILLIS = 60_000;
  private static final Set<ErrorCode> PROVEN =
      Set.of(ErrorCode.SLOT_REFUSED, ErrorCode.SERVER_REJECTED, ErrorCode.POISON_FRAME);
  private static final Set<ErrorCode> SPEC_GIVES_UP =
      Set.of(
          ErrorCode.AUTH_FAILED,
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          ErrorCode.DURABLE_ACK_UNAVAILABLE);

  /** A slot being sent: {@code publishedFsn − ackedFsn} frames are left. */
  public record Progress(String slot, long ackedFsn, long publishedFsn) {}

  private final SenderConfig config;
  private final OrphanScanner scanner;
  private final DeadLetterSink deadLetters;
  private final Function<String, SenderErrorHandler> errors;
  private final DrainListener listener;
  private final SuspendedTables suspended;
  private final SegmentKeeper keeper;
  private final EngineContext context;
  private final Clock clock;
  private final Executor workers;
  private final DrainerTurns turns;
  private final DrainerEnds ending;
  private final long scanMillis;
  private final List<Drainer> active = new CopyOnWriteArrayList<>();
  private final DrainerRetries retries;

  private volatile long succeeded;
  private volatile long failed;
  private volatile int failedSlots;
  private volatile int strandedSlots;
  private volatile long ends;

  // Guarded by this. The lock is never held during disk or network I/O.
  private final Set<String> starting = new HashSet<>();
  private final Set<Thread> opening = new HashSet<>();
  private long nextScan;
  private boolean closed;

  DrainerPool(DrainerPoolBuilder builder) {
    SenderConfig drain =
        builder
            .config
            .with(ConnectKey.DRAIN_ORPHANS, "off")
            .with(ConnectKey.INITIAL_CONNECT_RETRY, "async")
            .with(ConnectKey.CLOSE_FLUSH_TIMEOUT_MILLIS, "0");
    boolean sink = drain.preset() == ConfigPreset.SINK;
    this.config = sink ? drain.with(ConnectKey.RECONNECT_MAX_DURATION_MILLIS, "0") : drain;
    this.scanner = new OrphanScanner(builder.config, builder.own, builder.context.disk());
    this.deadLetters = builder.deadLetters;
    this.errors = builder.errors;
    this.listener = builder.listener;
    this.suspended = builder.suspended;
    this.keeper = builder.keeper;
    this.context = builder.context;
    this.clock = context.clock();
    this.nextScan = clock.nanoTime();
    this.workers = builder.workers;
    this.scanMillis = builder.scanMillis;
    this.retries = new DrainerRetries(scanMillis, clock);
    this.ending = new DrainerEnds(workers, clock);
    this.turns =
        new DrainerTurns(
            DrainerThreads.of(context), workers, this::turn, this::untilNextTurn, this::complain);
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

  /** The progress of each slot being drained. */
  public List<Progress> progress() {
    return active.stream()
        .map(drainer -> new Progress(drainer.name(), drainer.ackedFsn(), drainer.publishedFsn()))
        .toList();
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

  /** Starts scanning immediately. */
  void begin() {
    turns.next(0);
  }

  private void turn() {
    try {
      look();
      if (scanIsDue()) {
        scan();
      }
    } catch (RuntimeException | Error e) { // rethrowing would stop adoption permanently
      complain(e);
    }
  }

  private void complain(Throwable e) {
    LOG.error("Adopting orphans in {} failed; it is tried again", config.sfDir().get(), e);
  }

  private synchronized long untilNextTurn() {
    long untilScan = TimeUnit.NANOSECONDS.toMillis(nextScan - clock.nanoTime());
    boolean busy = !active.isEmpty() || !starting.isEmpty() || !ending.isEmpty();
    return busy ? LOOK_MILLIS : Math.max(1, untilScan);
  }

  /** Whether a scan is due. Also schedules the next, so a failed scan is not retried at once. */
  private synchronized boolean scanIsDue() {
    boolean due = !closed && clock.nanoTime() - nextScan >= 0;
    if (due) {
      nextScan = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(scanMillis);
    }
    return due;
  }

  /** Requests a scan because capacity was freed, and invalidates any scan in progress. */
  private synchronized void scanSoon() {
    nextScan = clock.nanoTime();
    ends++;
  }

  private void look() {
    for (Drainer drainer : active) {
      SfException error = drainer.error().orElse(null);
      if (error != null) {
        end(drainer, () -> failed(drainer, error));
      } else if (drainer.isDrained()) {
        end(drainer, () -> drained(drainer));
      }
    }
  }

  private void end(Drainer drainer, Runnable how) {
    synchronized (this) {
      if (starting.contains(drainer.name()) && !closed || !active.remove(drainer)) {
        return; // its start is not reported yet, or another thread is ending it
      }
      ending.add(drainer.name());
    }
    ending.run(() -> endNow(drainer, how));
  }

  private void endNow(Drainer drainer, Runnable how) {
    try {
      how.run();
    } catch (RuntimeException | Error e) { // from a listener; the slot is already released
      complain(e);
    } finally {
      ended(drainer.name());
    }
  }

  private synchronized void ended(String slot) {
    ending.remove(slot);
    scanSoon();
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
        drainer.noteError(error);
      }
    } catch (SfException unwritten) {
      error.addSuppressed(unwritten);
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
    boolean spec = config.preset() == ConfigPreset.ENGINE && SPEC_GIVES_UP.contains(code);
    return spec || PROVEN.contains(code);
  }

  private void report(String slot, SfException error, boolean givenUp) {
    if (givenUp) {
      LOG.error("Orphaned slot {} is marked .failed: {}", slot, error.getMessage());
    } else {
      long delay = retries.failed(slot);
      LOG.warn("Orphaned slot {} is tried again in {} ms: {}", slot, delay, error.getMessage());
    }
    listener.failed(slot, error, givenUp);
  }

  private void scan() {
    long failedBefore = failed;
    long endsBefore = ends;
    OrphanScanner.Scan found = scanner.scan();
    synchronized (this) {
      if (failed == failedBefore) { // otherwise the scan's count may be stale
        failedSlots = found.failed();
      }
      strandedSlots = found.stranded();
    }
    found.candidates().stream()
        .filter(orphan -> claim(orphan.name(), endsBefore))
        .forEach(this::adopt);
  }

  /** Claims a slot, unless any drainer ended during the scan: the slot may now be marked failed. */
  private synchronized boolean claim(String slot, long endsBefore) {
    boolean room = active.size() + starting.size() < config.maxBackgroundDrainers();
    boolean mayBegin = room && !closed && ends == endsBefore;
    return mayBegin && !ending.contains(slot) && retries.isDue(slot) && starting.add(slot);
  }

  private void adopt(OrphanScanner.Orphan orphan) {
    boolean begun = false;
    try {
      workers.execute(() -> start(orphan));
      begun = true;
    } finally {
      if (!begun) { // no thread available; the next scan retries
        unclaim(orphan.name());
      }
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
          "Orphaned slot {} is adopted: frames {} to {} are to be sent",
          orphan.name(),
          drainer.ackedFsn() + 1,
          drainer.publishedFsn());
      listener.started(orphan.name(), drainer.ackedFsn(), drainer.publishedFsn());
    } catch (InterruptedException e) {
      LOG.debug("Opening orphaned slot {} is interrupted by close", orphan.name());
    } catch (SfException e) {
      unopened(orphan, e);
    } catch (RuntimeException | Error e) {
      complain(e);
    } finally {
      unclaim(orphan.name());
    }
  }

  private synchronized boolean enter(Drainer drainer) {
    return !closed && active.add(drainer);
  }

  private void unopened(OrphanScanner.Orphan orphan, SfException e) {
    if (e.code() == ErrorCode.SLOT_LOCKED) {
      LOG.debug("Slot {} was taken meanwhile", orphan.name());
      return;
    }
    report(orphan.name(), e, e.code() == ErrorCode.SLOT_REFUSED && markRefused(orphan, e));
    scanSoon();
  }

  private boolean markRefused(OrphanScanner.Orphan orphan, SfException error) {
    try {
      SlotDirectory.markFailed(
          config.sfDir().orElseThrow(), orphan.name(), error.getMessage(), context.disk());
    } catch (SfException unwritten) {
      error.addSuppressed(unwritten);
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
      SenderErrorHandler handler = errors.apply(orphan.name());
      return Drainer.open(orphan, config, deadLetters, handler, suspended, keeper, context);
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
      turns.close();
      opening.forEach(Thread::interrupt);
    }
    for (Drainer drainer : active) {
      end(drainer, drainer::close);
    }
    if (!ending.await(CLOSE_MILLIS)) {
      LOG.warn("Some orphaned slots in {} take long to be given back", config.sfDir().get());
    }
  }
}
