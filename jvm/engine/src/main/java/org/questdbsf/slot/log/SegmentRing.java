package org.questdbsf.slot.log;

import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.RingState.Shortage;

/**
 * The log of frames between one producer and one consumer, in memory or on disk. Frame sequence
 * numbers (FSN) count up by one from 0, or from where a recovered slot ends. One thread appends,
 * one thread reads and acknowledges, and the {@link SegmentKeeper} does all blocking work. The same
 * code serves memory and disk; {@link SegmentStorage} hides the differences.
 *
 * <p>An append is a bounds check, a checksum of heap bytes, two bulk copies, a {@linkplain
 * Segment#fence fence} and one release store. It takes no lock and does not wait for the disk. When
 * a segment is full, the append takes the keeper's spare or waits for one. The first append after
 * an idle period wakes the keeper.
 */
public final class SegmentRing implements AutoCloseable {
  private final RingState state;
  private final SegmentKeeper.Registration registration;
  private final RingMaintenance maintenance;
  private final RingReader reader;

  // Producer thread only.
  private final CRC32C crc = new CRC32C();
  private final byte[] header = new byte[SegmentFormat.FRAME_HEADER_BYTES];
  private final ByteBuffer headerView = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN);
  private final int maxFrameBytes;
  private Segment active; // close() clears it from any thread, so a method reads it once
  private int position;
  private long nextFsn;
  private final Clock clock;
  private final StallTimer stall;
  private Runnable wakeUp = VarHandle::fullFence;

  /** Creates a ring over existing segments. It is read-only until {@link #start}. */
  public SegmentRing(
      String slot,
      SegmentStorage storage,
      SegmentBudget.Share share,
      RingSettings settings,
      Contents contents,
      SegmentKeeper keeper) {
    List<? extends Segment> segments = contents.segments();
    this.state = new RingState(slot, storage, share, settings, contents);
    this.active = segments.isEmpty() ? null : segments.get(segments.size() - 1);
    this.nextFsn = state.publishedFsn() + 1;
    this.maxFrameBytes = (int) state.settings.segmentBytes() - SegmentFormat.OVERHEAD_BYTES;
    this.reader = new RingReader(state, false);
    this.clock = keeper.context().clock();
    this.stall = new StallTimer(state, clock);
    this.maintenance = new RingMaintenance(state, clock);
    this.registration = keeper.add(maintenance);
  }

  /**
   * Enables appends and starts maintenance.
   *
   * @param at the append offset in the newest segment, or its capacity if it accepts no more frames
   * @param onDisk the marks stored in the slot's files
   */
  public void start(int at, Marks onDisk) {
    position = at;
    marked(onDisk);
    state.share.claim(registration::wake);
    registration.wake();
  }

  /** A write that found the disk full. It runs on the keeper's thread. */
  @FunctionalInterface
  public interface DeferredWrite {
    void run() throws IOException;
  }

  /**
   * Starts a ring whose marks found no space. Its frames can be read, forced and acknowledged. New
   * frames wait for {@code marking}, which must call {@link #marked}, and go to a new segment.
   */
  public void startUnmarked(DeferredWrite marking) {
    state.unmarked = true;
    position = active == null ? 0 : active.capacity();
    state.share.claim(registration::wake);
    defer(marking);
  }

  /** Records the marks that have been stored in the slot's files. */
  public void marked(Marks onDisk) {
    maintenance.begin(onDisk);
    state.unmarked = false;
  }

  /** Holds back new frames until the keeper has done a write. It replaces an earlier such write. */
  public void defer(DeferredWrite write) {
    state.deferred.set(write);
    registration.wake();
  }

  /**
   * Whether an acknowledged frame would not be sent again even after a power cut. If it would, the
   * keeper soon forces the watermark. Any thread.
   */
  public boolean isReleasedForGood(long fsn) {
    if (!state.storage.durable() || maintenance.hasForcedWatermark(fsn)) {
      return true;
    }
    registration.wake();
    return false;
  }

  /** The highest FSN that is {@linkplain #isReleasedForGood released for good}. Any thread. */
  public long releasedFsn() {
    return state.storage.durable() ? maintenance.forcedWatermark() : state.ackedFsn;
  }

  /** False while the watermark cannot be forced, as on a full or a failed disk. Any thread. */
  public boolean canRelease() {
    return !state.diskFailed() && !state.unmarked && !maintenance.isWatermarkStuck();
  }

  /**
   * Sets what the keeper runs when {@link #releasedFsn} has risen, or cannot. It must not block.
   */
  public void onReleased(Runnable action) {
    maintenance.onForcedWatermark(action);
  }

  /** Whether a deferred write is still to be done. Any thread. */
  public boolean hasDeferred() {
    return state.deferred.get() != null;
  }

  /** Declares, before the start, that nothing will be appended. The ring then creates no spare. */
  public void drainOnly() {
    state.drainOnly = true;
  }

  /**
   * The state of a slot's ring as found by recovery.
   *
   * @param segments linked, oldest first; empty for an empty slot
   * @param forced highest FSN forced by a previous owner of the slot, −1 for none
   */
  public record Contents(
      List<? extends Segment> segments, long publishedFsn, long ackedFsn, long forced) {}

  /**
   * Creates an in-memory ring.
   *
   * @param settings only the segment size is used
   * @param share this ring's part of the budget; the ring closes it
   * @param keeper usually {@link SegmentKeeper#of}
   */
  public static SegmentRing memory(
      RingSettings settings, SegmentBudget.Share share, SegmentKeeper keeper) {
    return over(new MemoryStorage((int) settings.segmentBytes()), settings, share, keeper);
  }

  /** As {@link #memory}, but the frames wait in a temporary file in this folder. */
  public static SegmentRing scratch(
      Path folder, RingSettings settings, SegmentBudget.Share share, SegmentKeeper keeper) {
    return over(new ScratchStorage(folder, (int) settings.segmentBytes()), settings, share, keeper);
  }

  private static SegmentRing over(
      TransientStorage storage,
      RingSettings settings,
      SegmentBudget.Share share,
      SegmentKeeper keeper) {
    var empty = new Contents(List.of(), -1, -1, -1);
    SegmentRing ring = new SegmentRing("(memory)", storage, share, settings, empty, keeper);
    ring.start(0, Marks.EMPTY);
    return ring;
  }

  /**
   * Publishes one frame; producer thread only. Blocks until there is space. An interrupt ends the
   * wait and leaves the ring unchanged.
   *
   * @param frame holds the frame, a complete QWP message
   * @param off its offset
   * @param len its length, 1 to {@link #maxFrameBytes}
   * @param deadlineMillis longest wait for space; negative for no limit
   * @param stallDetail what the sender is doing (publishing or reconnecting, host, attempts, start
   *     of the outage), for the timeout message
   * @return the frame's FSN
   * @throws SfException {@link ErrorCode#FRAME_TOO_LARGE}; {@link ErrorCode#BACKPRESSURE_TIMEOUT}
   *     if there is still no space at the deadline; {@link ErrorCode#DISK_FAILED} when the ring has
   *     failed or no segment could be created; {@link ErrorCode#SENDER_CLOSED}. In all cases
   *     nothing was published.
   */
  public long append(
      byte[] frame, int off, int len, long deadlineMillis, Supplier<String> stallDetail)
      throws InterruptedException {
    return append(List.of(ByteBuffer.wrap(frame, off, len)), deadlineMillis, stallDetail);
  }

  /** Publishes one frame that is given in parts, whose positions do not change. */
  public long append(List<ByteBuffer> frame, long deadlineMillis, Supplier<String> stallDetail)
      throws InterruptedException {
    state.checkUsable();
    int len = lengthOf(frame);
    if (len < 1 || len > maxFrameBytes) {
      throw badLength(len);
    }
    if (hasDeferred()) {
      awaitDeferred(len, deadlineMillis, stallDetail);
    }
    final int bytes = SegmentFormat.FRAME_HEADER_BYTES + len;
    Segment segment = active;
    if (segment == null || bytes > segment.capacity() - position) {
      segment = rotate(len, deadlineMillis, stallDetail);
    }
    try {
      headerView.putInt(4, len);
      crc.reset();
      crc.update(header, 4, 4);
      for (ByteBuffer part : frame) {
        crc.update(part.duplicate());
      }
      headerView.putInt(0, (int) crc.getValue());
      segment.write(position, header, frame);
      position += bytes;
      state.publish(nextFsn);
      wakeUp.run();
      if (!maintenance.scheduled()) { // ordered by wakeUp's fence; see RingMaintenance.marks
        registration.wake();
      }
    } catch (InternalError e) { // a fault in the mapping
      throw state.failMap(e, segment.label());
    }
    return nextFsn++;
  }

  /** The bytes of a frame that is given in parts. */
  public static int lengthOf(List<ByteBuffer> frame) {
    int length = 0;
    for (ByteBuffer part : frame) {
      length += part.remaining();
    }
    return length;
  }

  private SfException badLength(int len) {
    if (len < 1) {
      return new SfException(
          ErrorCode.FRAME_TOO_LARGE, "slot " + state.slot + ": cannot store an empty frame");
    }
    return new SfException(
        ErrorCode.FRAME_TOO_LARGE,
        ("slot %s: a frame of %s bytes does not fit in a segment; the limit is sf_max_segment_bytes"
                + " - %s = %s. Make frames smaller (frame_bytes, frame_rows) or segments larger")
            .formatted(state.slot, len, SegmentFormat.OVERHEAD_BYTES, maxFrameBytes));
  }

  private Segment rotate(int len, long deadlineMillis, Supplier<String> stallDetail)
      throws InterruptedException {
    Segment next = state.spare.getAndSet(null);
    if (next == null) {
      try {
        next = awaitSpare(len, deadlineMillis, stallDetail);
      } catch (SfException e) {
        state.turnedAway = true;
        throw e;
      }
    }
    state.turnedAway = false;
    try {
      state.storage.begin(next, nextFsn, clock);
    } catch (InternalError e) {
      throw state.failMap(e, next.label() + " or of the manifest");
    }
    Segment last = active;
    if (last == null) {
      state.head = next;
    } else {
      last.link(next);
    }
    active = next;
    position = SegmentFormat.HEADER_BYTES;
    registration.wake();
    return next;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the producer counts stalls
  private Segment awaitSpare(int len, long deadlineMillis, Supplier<String> stallDetail)
      throws InterruptedException {
    final long start = clock.nanoTime();
    boolean counted = false;
    state.takeSpareFailure(); // discard a stale failure; the keeper retries now
    registration.wake();
    while (true) {
      final Shortage shortage = state.shortage();
      Segment spare = state.spare.getAndSet(null);
      if (spare != null) {
        return spare;
      }
      state.checkUsable();
      SfException failure = state.takeSpareFailure();
      if (failure != null) {
        throw failure;
      }
      long millis = stall.nextWait(len, shortage, start, deadlineMillis, stallDetail);
      if (shortage != Shortage.NONE && !counted) {
        counted = true;
        state.stalls++;
      }
      state.awaitSpare(shortage, millis);
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the producer counts stalls
  private void awaitDeferred(int len, long deadlineMillis, Supplier<String> stallDetail)
      throws InterruptedException {
    state.stalls++;
    registration.wake();
    for (long start = clock.nanoTime(); hasDeferred(); state.checkUsable()) {
      state.awaitWritten(stall.nextWait(len, Shortage.DISK, start, deadlineMillis, stallDetail));
    }
  }

  /** Whether a new frame would have to wait, even if the producer is not trying now. Any thread. */
  public boolean isBlocked() {
    boolean needsSegment =
        state.turnedAway || ((state.head == null || state.clearing) && lacksDiskSpace());
    return !state.drainOnly && (hasDeferred() || (needsSegment && state.spare.get() == null));
  }

  /** Whether the next segment or a deferred write lacks disk space. Any thread. */
  public boolean lacksDiskSpace() {
    return hasDeferred() || state.shortage() == Shortage.DISK;
  }

  /** Sets when a wait for the budget needs no warning, because the log has its cause already. */
  public void stallExplainedWhen(BooleanSupplier explained) {
    stall.explainedWhen(explained);
  }

  /**
   * Names the symbols that frames refer to, before such a frame is appended. Producer thread only.
   */
  public void refersTo(Symbols symbols) {
    state.symbols = symbols;
  }

  /** Records that the stored symbols cover the recovered frames up to this FSN. */
  public void symbolsCover(long fsn) {
    state.recoveredCoveredFsn = fsn;
  }

  /**
   * Deletes all frames, which must be acknowledged, and then the stored symbols, so that a new
   * dictionary can begin. FSNs go on. Producer thread only. If this throws, call it again before
   * the next append.
   *
   * @throws SfException as {@link #append}
   */
  public void clear(long deadlineMillis, Supplier<String> stallDetail) throws InterruptedException {
    state.checkUsable();
    if (state.ackedFsn < nextFsn - 1) {
      throw new IllegalStateException("frame " + (nextFsn - 1) + " is not acknowledged");
    }
    if (active != null && position > SegmentFormat.HEADER_BYTES) {
      rotate(0, deadlineMillis, stallDetail); // the newest segment is never deleted
    }
    state.clearing = true;
    registration.wake();
    for (long start = clock.nanoTime(); state.clearing; state.checkUsable()) {
      long waited = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - start);
      if (deadlineMillis >= 0 && waited >= deadlineMillis) {
        throw new SfException(
            ErrorCode.BACKPRESSURE_TIMEOUT,
            "slot %s: its acknowledged segments were not deleted within %s ms; check the disk"
                .formatted(state.slot, waited));
      }
      state.awaitCleared(deadlineMillis < 0 ? StallTimer.WARN_MILLIS : deadlineMillis - waited);
    }
  }

  /** Receives a frame, whose bytes are valid only during the call. */
  @FunctionalInterface
  public interface FrameVisitor {
    void frame(long fsn, byte[] bytes, int length);
  }

  /** Reads all frames in the segments, acknowledged ones too. Only before the ring is used. */
  public void forEachRecovered(FrameVisitor visitor) throws InterruptedException {
    RingReader all = new RingReader(state, true);
    byte[] frame = new byte[0];
    for (long fsn = state.head == null ? nextFsn : state.head.baseFsn(); fsn < nextFsn; fsn++) {
      if (Thread.interrupted()) { // the ring may hold gigabytes
        throw new InterruptedException();
      }
      int length = all.frameLength(fsn);
      frame = frame.length < length ? new byte[length + length / 2] : frame;
      all.copyFrame(fsn, frame, 0);
      visitor.frame(fsn, frame, length);
    }
  }

  /** The largest frame that fits: segment size − 32. */
  public int maxFrameBytes() {
    return maxFrameBytes;
  }

  /**
   * Blocks until all published frames and their directory entries are on stable storage. Returns
   * immediately for a memory ring. Producer thread only. Safe to interrupt.
   *
   * @throws SfException {@link ErrorCode#DISK_FAILED} if this or any earlier force failed, because
   *     the state of the dirty pages is then unknown
   */
  public void force() throws InterruptedException {
    state.checkUsable();
    if (!state.storage.durable()) {
      return;
    }
    final long target = nextFsn - 1;
    if (state.forcedFsn < target) {
      state.forceTarget = target;
      registration.wake();
      state.awaitForced(target);
    }
    state.checkUsable();
  }

  /**
   * Persists published frames as the ring's durability requires. With FLUSH this calls {@link
   * #force}. Otherwise it only reports an earlier failure and does not wait for the disk. Producer
   * thread only.
   *
   * @throws SfException as for {@link #force}
   */
  public void persist() throws InterruptedException {
    if (state.settings.durability() == Durability.FLUSH) {
      force();
      return;
    }
    state.checkUsable();
  }

  /** FSN of the newest published frame, −1 if none was ever published. Any thread. */
  public long publishedFsn() {
    return state.publishedFsn();
  }

  /** Highest acknowledged FSN, −1 when there is none. Any thread. */
  public long ackedFsn() {
    return state.ackedFsn;
  }

  /** Bytes in this ring's segments, the spare included. Any thread. */
  public long bytesUsed() {
    return state.share.usedBytes();
  }

  /** The number of times the producer had to wait for space. Any thread. */
  public long backpressureStalls() {
    return state.stalls;
  }

  /** The failure that stopped appends, if any. The ring remains readable. Any thread. */
  public Optional<SfException> failure() {
    return Optional.ofNullable(state.failure());
  }

  /**
   * Stops appends permanently, because new frames would never be sent. Blocked and later appends
   * throw. Existing frames remain readable. Only the first reason is kept. Any thread.
   */
  public void endAppending(SfException reason) {
    state.fail(reason);
  }

  /**
   * Sets the action that the producer runs after each publication. Call once, before the first
   * append. The action must be cheap and must not throw.
   *
   * <p>It must issue a full fence before it checks for waiters: a publication is only a release
   * store, and a later load may be reordered before it. The ring's check of its keeper relies on
   * the same fence, so each frame costs one fence instead of two.
   */
  public void onPublished(Runnable action) {
    this.wakeUp = Objects.requireNonNull(action);
  }

  /**
   * Length of a frame, −1 when it is not published yet. Consumer thread only. Cheap for the FSN of
   * the last call and the next one; any other needs a scan.
   *
   * @param fsn above {@link #ackedFsn}
   * @throws SfException {@link ErrorCode#DISK_FAILED} when the frame's header is damaged
   */
  public int frameLength(long fsn) {
    return reader.frameLength(fsn);
  }

  /**
   * Copies a frame out, then verifies the copy's checksum. Consumer thread only.
   *
   * @param fsn above {@link #ackedFsn}, at most {@link #publishedFsn}
   * @param dst has room for {@link #frameLength} bytes from {@code off}
   * @throws SfException {@link ErrorCode#DISK_FAILED} naming slot, segment, offset and FSN; the
   *     contents of {@code dst} are then invalid
   */
  public void copyFrame(long fsn, byte[] dst, int off) {
    reader.copyFrame(fsn, dst, off);
  }

  /**
   * Acknowledges all frames up to and including {@code fsn}. The acknowledged FSN never decreases
   * and is clamped to the published FSN. Also retires frames that must never be sent. The keeper
   * deletes fully acknowledged segments later. Consumer thread only.
   */
  public void acknowledge(long fsn) {
    reader.acknowledge(fsn);
    Segment oldest = state.head;
    if ((oldest != null && oldest.endsBy(state.ackedFsn)) || !maintenance.scheduled()) {
      registration.wake();
    }
  }

  /**
   * Closes the ring: waiting producers get {@link ErrorCode#SENDER_CLOSED}, and the share is
   * released. The consumer must have stopped. The ring of a {@code Slot} is closed by the slot,
   * which decides what stays on disk. Idempotent.
   */
  @Override
  public void close() {
    if (detach()) {
      state.share.close();
    }
    if (state.storage instanceof TransientStorage storage) { // a program may keep a closed sender
      active = null;
      state.head = null;
      state.spare.set(null);
      reader.leave();
      storage.clear();
    }
  }

  /** Stops all access to the segments and hands them to the slot. */
  public RingEnd end() {
    detach();
    return new RingEnd(state);
  }

  /** Stops all access to the segments. Returns false if already detached. */
  private boolean detach() {
    if (!state.close()) {
      return false;
    }
    registration.remove();
    return true;
  }
}
