package org.questdbsf.slot.log;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * State shared by a ring's producer, consumer and keeper. Each field has one writer. Producers wait
 * here for the keeper.
 */
final class RingState {

  /** Why a spare cannot be created right now. */
  enum Shortage {
    NONE,
    BUDGET,
    DISK
  }

  final String slot;
  final SegmentStorage storage;
  final SegmentBudget.Share share;
  final RingSettings settings;
  final AtomicReference<Segment> spare = new AtomicReference<>();
  final SymbolCoverage coverage;

  /** What must be written before the next frame, or null. The keeper retries it and resets it. */
  final AtomicReference<SegmentRing.DeferredWrite> deferred = new AtomicReference<>();

  /** Set while the files lack this owner's marks. No segment is then created or deleted. */
  volatile boolean unmarked;

  /** Set before the start of a ring that has no producer. */
  volatile boolean drainOnly;

  /** Whether the producer has given up waiting for the next segment. */
  volatile boolean turnedAway;

  /** Highest recovered FSN whose symbols were found in the dictionary, −1 for none. */
  volatile long recoveredCoveredFsn = -1;

  /** Oldest segment. Written by the producer once, while null, and then by the keeper. */
  volatile Segment head;

  /** Highest FSN forced by a previous owner of the slot, −1 for none. */
  private final long forcedEarlier;

  /** Written by the consumer. */
  volatile long ackedFsn;

  /** All frames up to this FSN are on stable storage. Written by the keeper. */
  volatile long forcedFsn;

  /** Highest FSN that the producer has asked to force. Written by the producer. */
  volatile long forceTarget;

  /** Written by the producer when it begins to wait. */
  volatile long stalls;

  /** Covers all published frames. Written by the producer, and by the keeper while clearing. */
  volatile Symbols symbols = Symbols.NONE;

  /** Set by the producer, which then appends nothing until the keeper has reset it. */
  volatile boolean clearing;

  volatile boolean closed;

  /** Set after a disk failure. From then on, no further frame counts as forced. */
  private volatile boolean diskFailed;

  private volatile SfException failure;
  private volatile Shortage shortage = Shortage.NONE;
  private final AtomicReference<SfException> spareFailure = new AtomicReference<>();

  /** Written by the producer; the release store that makes a frame's bytes visible. */
  private final AtomicLong publishedFsn;

  RingState(
      String slot,
      SegmentStorage storage,
      SegmentBudget.Share share,
      RingSettings settings,
      SegmentRing.Contents contents) {
    this.slot = slot;
    this.storage = storage;
    this.share = share;
    this.settings = settings;
    this.head = contents.segments().isEmpty() ? null : contents.segments().get(0);
    this.publishedFsn = new AtomicLong(contents.publishedFsn());
    this.ackedFsn = contents.ackedFsn();
    this.forcedEarlier = contents.forced();
    this.forcedFsn = -1; // frames left by a crash may be in the page cache only
    this.forceTarget = -1;
    this.coverage = new SymbolCoverage(this, contents.ackedFsn());
  }

  void publish(long fsn) {
    publishedFsn.setRelease(fsn);
  }

  long publishedFsn() {
    return publishedFsn.getAcquire();
  }

  /** Returns the ring's marks for the given acknowledged FSN. */
  Marks marks(long acked) {
    Segment needed = head;
    while (needed != null && needed.endsBy(acked)) {
      needed = needed.next();
    }
    long oldest = needed == null ? acked + 1 : needed.baseFsn();
    return new Marks(acked, oldest, publishedFsn(), Math.max(forcedFsn, forcedEarlier));
  }

  SfException failure() {
    return failure;
  }

  /** Stops appends permanently. Keeps and returns the first reason. */
  synchronized SfException fail(SfException reason) {
    if (failure == null) {
      failure = reason;
    }
    notifyAll();
    return failure;
  }

  /** Stops appends permanently after a disk failure. The keeper no longer deletes or forces. */
  SfException failDisk(String fault, Throwable cause) {
    diskFailed = true;
    return fail(diskError(fault, cause));
  }

  private SfException diskError(String fault, Throwable cause) {
    return new SfException(ErrorCode.DISK_FAILED, "slot " + slot + ": " + fault, cause);
  }

  boolean diskFailed() {
    return diskFailed;
  }

  /** Fails the ring after a fault in a mapping. */
  SfException failMap(InternalError cause, String segment) {
    return failDisk(
        ("the mapping of segment %s faulted: the file was truncated or the disk failed. The slot"
             + " accepts no more frames; inspect it with 'questdb-sf slots show' before reusing it")
            .formatted(segment),
        cause);
  }

  /** Throws if the ring has failed or is closed. The exception has the caller's stack trace. */
  void checkUsable() {
    SfException f = failure;
    if (f != null) {
      throw new SfException(f.code(), f.detail(), f);
    }
    checkOpen();
  }

  void checkOpen() {
    if (closed) {
      throw new SfException(ErrorCode.SENDER_CLOSED, "slot " + slot + ": the ring is closed");
    }
  }

  /** Closes the ring and wakes the producer. Returns false if it was already closed. */
  synchronized boolean close() {
    if (closed) {
      return false;
    }
    closed = true;
    notifyAll();
    return true;
  }

  Shortage shortage() {
    return shortage;
  }

  synchronized void shortage(Shortage now) {
    if (shortage != now) {
      shortage = now;
      notifyAll();
    }
  }

  /** Publishes a spare and wakes a waiting producer. */
  synchronized void offerSpare(Segment segment) {
    spare.set(segment);
    shortage = Shortage.NONE;
    spareFailure.set(null);
    notifyAll();
  }

  /** Reports to a waiting producer that creating a spare failed, other than for lack of space. */
  synchronized void failSpare(Throwable cause) {
    spareFailure.set(diskError("cannot create a new segment: " + cause.getMessage(), cause));
    notifyAll();
  }

  /** Returns and clears the last failure to create a spare; null if there is none. */
  SfException takeSpareFailure() {
    return spareFailure.getAndSet(null);
  }

  /**
   * Waits for a spare, a failure, a close, a different shortage or the timeout. May return early.
   */
  @SuppressWarnings("WaitNotInLoop") // the caller loops
  synchronized void awaitSpare(Shortage seen, long millis) throws InterruptedException {
    if (spare.get() == null
        && spareFailure.get() == null
        && failure == null
        && !closed
        && shortage == seen) {
      wait(Math.max(1, millis));
    }
  }

  /** Waits until all frames up to {@code fsn} are forced, or the ring fails or closes. */
  synchronized void awaitForced(long fsn) throws InterruptedException {
    while (forcedFsn < fsn && failure == null && !closed) {
      wait();
    }
  }

  /** Waits for {@link #cleared}, a failure, a close or the timeout. May return early. */
  @SuppressWarnings("WaitNotInLoop") // the caller loops
  synchronized void awaitCleared(long millis) throws InterruptedException {
    if (clearing && failure == null && !closed) {
      wait(millis);
    }
  }

  /** Waits for {@link #written}, a failure, a close or the timeout. May return early. */
  @SuppressWarnings("WaitNotInLoop") // the caller loops
  synchronized void awaitWritten(long millis) throws InterruptedException {
    if (deferred.get() != null && failure == null && !closed) {
      wait(Math.max(1, millis));
    }
  }

  /** Lets the producer go on, unless a later write has taken the place of this one. */
  synchronized void written(SegmentRing.DeferredWrite write) {
    deferred.compareAndSet(write, null);
    notifyAll();
  }

  synchronized void cleared() {
    symbols = Symbols.NONE;
    clearing = false;
    notifyAll();
  }

  synchronized void forced(long fsn) {
    if (fsn > forcedFsn) {
      forcedFsn = fsn;
      notifyAll();
    }
  }
}
