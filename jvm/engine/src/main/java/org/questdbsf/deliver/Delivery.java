package org.questdbsf.deliver;

import java.time.Instant;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.FrameRefusal.Retryability;
import org.questdbsf.reject.SenderError;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.SenderState;
import org.questdbsf.target.SlotTargetFile;
import org.slf4j.Logger;

/**
 * A ring and the loop that sends its frames. A delivery does not fill the ring: a producer appends
 * to its {@link Outbox}, and an adopted slot already has its frames. Any thread may call every
 * method except {@link #start}.
 */
public final class Delivery implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(Delivery.class);
  private static final long STALL_MILLIS = 100;
  private static final String DISK_IS_FULL =
      "the disk of sf_dir is full, or its free space is below sf_min_free_bytes";

  /** When the ring was first seen to take no frames. */
  private record Impaired(SenderState.Kind kind, long publishedFsn, Instant since) {}

  /** Publishes the producer's buffered rows. */
  @FunctionalInterface
  public interface FinalFlush {
    void publish() throws InterruptedException;
  }

  /** Builds a delivery that has no producer. */
  public static final class Builder extends DeliveryParts<Builder> {
    public Builder(SenderConfig config) {
      super(config);
    }

    @Override
    protected Builder self() {
      return this;
    }

    /** Sets an in-memory ring to send and close. Each of its frames must carry all its symbols. */
    public Builder filledRing(SegmentRing ring) {
      filledRing = ring;
      return this;
    }

    /** Opens the ring and starts sending. The default admission check admits everything. */
    public Delivery start() throws InterruptedException {
      Delivery delivery = open(admission == null ? AdmissionCheck.ADMIT_ALL : admission);
      try {
        delivery.start();
        return delivery;
      } catch (Throwable e) {
        delivery.discard();
        throw e;
      }
    }
  }

  private final SendLoopContext context;
  private final SegmentRing ring;
  private final Outbox outbox;
  private final SendLoop loop;
  private final AutoCloseable storage;
  private final SlotTargetFile targetFile; // null for an in-memory ring
  private final AtomicBoolean closing = new AtomicBoolean();
  private volatile AutoCloseable alsoClosed; // may be null
  private volatile Impaired impaired; // may be null

  /**
   * @param storage the slot, or the ring in memory
   */
  Delivery(
      SendLoopContext context, SendLoop loop, AutoCloseable storage, SlotTargetFile targetFile) {
    this.context = context;
    this.ring = context.ring();
    this.outbox = new Outbox(context, storage != ring);
    this.loop = loop;
    this.storage = storage;
    this.targetFile = targetFile;
  }

  /** Starts sending. Call it only once. */
  public void start() {
    loop.start();
  }

  /** Registers a resource to close after the loop stops and before the ring and slot close. */
  public void closeWith(AutoCloseable part) {
    alsoClosed = part;
  }

  /** The end that takes new frames. */
  public Outbox outbox() {
    return outbox;
  }

  /** The name of the slot or lane. */
  public String name() {
    return context.name();
  }

  public SenderCounters counters() {
    return context.counters();
  }

  /** The FSN of the newest frame, or −1. */
  public long publishedFsn() {
    return ring.publishedFsn();
  }

  /** The highest acknowledged or dropped FSN, or −1. */
  public long ackedFsn() {
    return ring.ackedFsn();
  }

  /** The age of the oldest unacknowledged frame, or 0 if there is none. */
  public long oldestUnackedMillis() {
    long oldest = context.head();
    if (oldest > ring.publishedFsn()) {
      return 0;
    }
    long nanos = context.clock().nanoTime() - context.times().of(oldest);
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos));
  }

  /** The bytes in the ring's segments, the spare included. */
  public long bytesUsed() {
    return ring.bytesUsed();
  }

  /** The number of times the producer waited for ring space. */
  public long backpressureStalls() {
    return ring.backpressureStalls();
  }

  public boolean waitsForPermit() {
    return context.progress().waitsForPermit();
  }

  /**
   * The send loop's state, unless the ring takes no frames: FAILED if it never will again, and
   * BACKPRESSURE if the loop is well and frames have to wait.
   */
  public SenderState state() {
    Optional<SfException> failure = ring.failure(); // first: the loop fails before its ring
    SenderState loopState = context.progress().state();
    AdmissionCheck.Wait wait = context.admission().awaited();
    if (wait != null && loopState.kind() == SenderState.Kind.OK) {
      loopState =
          new SenderState(
              SenderState.Kind.UNANSWERED,
              wait.since(),
              wait.cause(),
              wait.causeKind(),
              loopState.host(),
              0);
    }
    if (failure.isPresent() && loopState.kind() != SenderState.Kind.FAILED) {
      return impaired(
          SenderState.Kind.FAILED, 0, failure.get().getMessage(), CauseKind.OTHER, loopState);
    }
    long stalled = outbox.stalledMillis();
    // A ring that fills while its loop waits for a connection permit is not backpressure from the
    // server. A full disk always counts.
    boolean full =
        (stalled >= STALL_MILLIS || ring.isBlocked())
            && (ring.lacksDiskSpace() || !context.progress().waitsForPermit());
    if (loopState.kind() == SenderState.Kind.OK && full) {
      if (ring.lacksDiskSpace()) {
        return impaired(
            SenderState.Kind.BACKPRESSURE, stalled, DISK_IS_FULL, CauseKind.OTHER, loopState);
      }
      return impaired(
          SenderState.Kind.BACKPRESSURE,
          stalled,
          loopState.cause(),
          loopState.causeKind(),
          loopState);
    }
    impaired = null;
    return loopState;
  }

  /** The state dates from when it was first seen, unless a frame has been published since. */
  private SenderState impaired(
      SenderState.Kind kind,
      long stalledMillis,
      String cause,
      CauseKind causeKind,
      SenderState loopState) {
    Impaired last = impaired;
    long published = ring.publishedFsn();
    if (last == null || last.kind() != kind || last.publishedFsn() != published) {
      last = new Impaired(kind, published, context.clock().now().minusMillis(stalledMillis));
      impaired = last;
    }
    return new SenderState(
        kind, last.since(), cause, causeKind, loopState.host(), loopState.attempts());
  }

  public Optional<SenderError> terminalError() {
    return context.progress().terminalError();
  }

  /** Throws the terminal error, if there is one, and marks it as reported. */
  public void checkError() {
    context.progress().checkError();
  }

  /**
   * Waits for the first connection.
   *
   * @throws SfException the terminal error, or SENDER_CLOSED
   */
  public void awaitConnected() throws InterruptedException {
    context.progress().await(context.progress()::connectedOnce, -1);
  }

  /**
   * Waits until a frame is acknowledged or dropped. Returns false on timeout.
   *
   * @param nanos the timeout; negative for no limit
   * @throws SfException the terminal error, or SENDER_CLOSED
   */
  public boolean awaitAcked(long fsn, long nanos) throws InterruptedException {
    return context.progress().await(() -> ring.ackedFsn() >= fsn, nanos);
  }

  /** The slot's {@code .target} file, or null for an in-memory ring. */
  public SlotTargetFile targetFile() {
    return targetFile;
  }

  /** Throws SENDER_CLOSED once closing has begun. */
  public void checkOpen() {
    if (closing.get()) {
      throw context.progress().closed();
    }
  }

  /** Stops immediately and releases all resources. Never throws. */
  public void discard() {
    if (closing.compareAndSet(false, true)) {
      SfException failure = release(stop(StopSignal.Stop.DISCARD));
      if (failure != null) {
        WarningLog.warn(
            LOG,
            WarningCode.CLEANUP_FAILED,
            "sender '{}': cleanup failed during discard",
            context.name(),
            failure);
      }
    }
  }

  /** As {@link #close(FinalFlush, IntSupplier)}, with nothing to publish. */
  @Override
  public void close() {
    close(() -> {}, () -> 0);
  }

  /** Whether the error policy drops rows that their table does not take, and goes on. */
  public boolean dropsUnfitRows() {
    return context.errorPolicy().of(Category.SCHEMA_MISMATCH, Retryability.PERMANENT)
        == Policy.DROP;
  }

  /**
   * Drains, stops the loop, notifies the handler, releases the ring and slot, and throws any
   * unreported error, or ROWS_ABANDONED. Only the first call has an effect.
   *
   * @param unpublished the number of rows that the producer still holds
   */
  public void close(FinalFlush finalFlush, IntSupplier unpublished) {
    if (!closing.compareAndSet(false, true)) {
      return;
    }
    SfException failure = null;
    try {
      failure = publishAndCatch(finalFlush);
      drain();
    } catch (InterruptedException e) {
      WarningLog.warn(
          LOG,
          WarningCode.ROWS_UNDELIVERED,
          "sender '{}': interrupted while closing; not drained",
          context.name());
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) { // still release the thread, ring and slot
      failure = closeFailure(e);
    }
    boolean stopped = stop(StopSignal.Stop.CLOSE);
    long answered = Math.max(ring.ackedFsn(), context.progress().unverifiedFsn());
    long unverified = stopped ? rowsInMemory(context.head(), answered) : 0;
    long abandoned =
        unpublished.getAsInt() + (stopped ? rowsInMemory(answered + 1, ring.publishedFsn()) : 0);
    SfException atRelease = release(stopped);
    warnOfDropped();
    try {
      context.progress().checkUnseenError();
    } catch (SfException terminal) {
      failure = terminal;
    }
    failure = failure != null ? failure : atRelease;
    if (abandoned + unverified > 0 && context.config().closeFlushTimeoutMillis() > 0) {
      throw abandoned(abandoned, unverified, failure);
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Reads the frames, so the loop must have stopped and the ring must be open. */
  private long rowsInMemory(long first, long last) {
    long rows = 0;
    for (long fsn = first; storage == ring && fsn <= last; fsn++) {
      rows += context.peek(fsn).rows();
    }
    return rows;
  }

  /** An error that the caller has not seen yet keeps its code, since it says what to fix. */
  private SfException abandoned(long rows, long unverified, SfException failure) {
    StringJoiner loss = new StringJoiner(", and ", "closed with ", "");
    if (unverified > 0) {
      loss.add(
          ("%s that the server acknowledged but SQL could not confirm (stored, unless a table was"
                  + " dropped meanwhile)")
              .formatted(unverified + (unverified == 1 ? " row" : " rows")));
    }
    if (rows > 0) {
      loss.add(
          ("%s %s in memory that no server acknowledged; write %s again. To keep rows on disk, set"
                  + " sf_dir; to wait longer, call drain() first or raise"
                  + " close_flush_timeout_millis")
              .formatted(rows, rows == 1 ? "row" : "rows", rows == 1 ? "it" : "them"));
    }
    if (failure != null) {
      String text = failure.detail().replaceFirst("\\.$", "") + ". The sender was " + loss;
      return new SfException(failure.code(), text, failure.getCause());
    }
    String cause = context.progress().state().cause();
    return new SfException(
        ErrorCode.ROWS_ABANDONED,
        "sender '%s' was %s%s"
            .formatted(context.name(), loss, cause == null ? "" : ". Last problem: " + cause));
  }

  /** Rows that cannot be published must not cost the published ones their drain. */
  private SfException publishAndCatch(FinalFlush finalFlush) throws InterruptedException {
    try {
      finalFlush.publish();
      return null;
    } catch (SfException e) {
      // The terminal error is thrown last, and only if it has not been reported.
      return context.progress().terminalError().isPresent() ? null : e;
    }
  }

  /** Dropped frames do not fail the wait for acknowledgements, so they are reported here. */
  private void warnOfDropped() {
    long expired = context.counters().rowsExpired.sum();
    if (expired > 0) {
      WarningLog.warn(
          LOG,
          WarningCode.ROWS_EXPIRED,
          "sender '{}': closed; rows discarded by a TTL: {}",
          context.name(),
          expired);
    }
    long rows = context.counters().rowsDropped() - expired;
    if (rows > 0) {
      WarningLog.warn(
          LOG,
          WarningCode.ROWS_DROPPED,
          "sender '{}': closed; rows rejected and dropped: {}; {}",
          context.name(),
          rows,
          context.deadLetters() == null ? "they were not kept" : "they were kept as dead letters");
    }
  }

  private void drain() throws InterruptedException {
    long millis = context.config().closeFlushTimeoutMillis();
    long published = ring.publishedFsn();
    if (millis <= 0 || context.progress().terminalError().isPresent()) {
      return;
    }
    if (!context.progress().awaitQuietly(() -> ring.ackedFsn() >= published, millis)) {
      WarningLog.warn(
          LOG,
          WarningCode.ROWS_UNDELIVERED,
          "sender '{}': closed after {} ms (close_flush_timeout_millis) with frames {} to {} not"
              + " acknowledged; {}",
          context.name(),
          millis,
          ring.ackedFsn() + 1,
          published,
          storage != ring
              ? "they stay in the slot"
              : context.progress().unverifiedFsn() > ring.ackedFsn()
                  ? "those that the server has not answered are lost"
                  : "they are lost");
    }
  }

  /** Returns whether the loop has stopped. */
  private boolean stop(StopSignal.Stop how) {
    loop.stop(how);
    return loop.join();
  }

  /** Releases everything after {@link #stop}. Returns the first failure. */
  private SfException release(boolean stopped) {
    context.inbox().close();
    SfException failure = alsoClosed == null ? null : closeAndCatch(alsoClosed);
    if (!stopped) {
      // Releasing segments while the loop reads them could crash the JVM.
      LOG.error("sender '{}': the send loop did not stop; ring and slot stay open", context.name());
      return failure;
    }
    SfException storageFailure = closeAndCatch(storage);
    if (context.order() != null) {
      context.order().leave(); // only now is the watermark on the disk
    }
    return failure != null ? failure : storageFailure;
  }

  private SfException closeAndCatch(AutoCloseable part) {
    try {
      part.close();
      return null;
    } catch (SfException e) {
      return e;
    } catch (Exception e) {
      return closeFailure(e);
    }
  }

  private SfException closeFailure(Throwable e) {
    return new SfException(
        ErrorCode.INTERNAL_FAULT, "sender '" + context.name() + "' could not be closed: " + e, e);
  }

  /**
   * Waits until a transaction is acknowledged or has a turn, at most this long.
   *
   * @throws SfException the terminal error, or SENDER_CLOSED
   */
  public void awaitTurn(Transaction transaction, long nanos) throws InterruptedException {
    context
        .progress()
        .await(() -> ring.ackedFsn() >= transaction.last() || transaction.turn() != null, nanos);
  }

  /** Opens the connection for the next transaction in the background. */
  public void connectAhead() {
    loop.renew();
  }

  /** Makes a transaction of the next frames. All earlier ones must be acknowledged. */
  public Transaction beginTransaction(int frames) {
    var begun = new Transaction(outbox.nextFsn(), outbox.nextFsn() + frames - 1, loop::wake);
    context.transaction().set(begun);
    return begun;
  }
}
