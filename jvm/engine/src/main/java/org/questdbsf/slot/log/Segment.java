package org.questdbsf.slot.log;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.List;
import org.questdbsf.runtime.Clock;

/**
 * One piece of a ring: bytes in the layout of {@link SegmentFormat}, and a link to the next
 * segment. All access uses plain copies: a checksum or an atomic operation on a mapping that has
 * lost its backing file crashes the JVM.
 *
 * <p>The producer writes; the consumer reads what the ring has published. Neither the base nor the
 * link changes once the segment's first frame is published.
 *
 * <p>Other processes and the kernel's write-back read a mapping without the ring's release store.
 * The store fences give those readers the order that the slot format promises, and are no
 * instruction on x86.
 */
public class Segment {
  private static final int SMALLEST_PAGE_BYTES = 4096;

  private final String label;
  private final ByteBuffer bytes;
  private final int capacity;
  private long baseFsn;
  private volatile Segment next;

  /**
   * @param label the name used in messages, such as the file name
   */
  public Segment(String label, ByteBuffer bytes, long baseFsn) {
    this.label = label;
    this.bytes = bytes;
    this.capacity = bytes.capacity();
    this.baseFsn = baseFsn;
  }

  /** A segment without a buffer, which overrides {@link #put} and {@link #read}. */
  Segment(String label, int capacity) {
    this.label = label;
    this.bytes = null;
    this.capacity = capacity;
  }

  final String label() {
    return label;
  }

  public final int capacity() {
    return capacity;
  }

  /** FSN of the first frame; undefined for a spare. */
  final long baseFsn() {
    return baseFsn;
  }

  /** The segment that follows, null while this is the newest. */
  final Segment next() {
    return next;
  }

  /** Links the segment that follows; its base must be set. */
  public final void link(Segment following) {
    next = following;
  }

  /** Whether all frames of this segment are at or below an FSN; never true for the newest. */
  final boolean endsBy(long fsn) {
    Segment n = next;
    return n != null && n.baseFsn - 1 <= fsn;
  }

  /** Activates a spare: writes a header with the first FSN and the current time. */
  public final void begin(long firstFsn, int flags, Clock clock) {
    baseFsn = firstFsn;
    put(0, ByteBuffer.wrap(SegmentFormat.header(firstFsn, flags, clock.epochMillis() * 1000)));
    VarHandle.storeStoreFence(); // before the manifest names this segment
    fence();
  }

  /**
   * Writes to each page of a spare, so that page faults happen now and not on the producer thread.
   */
  public final void prefault() {
    for (int at = 0; at < capacity; at += SMALLEST_PAGE_BYTES) {
      bytes.put(at, (byte) 0);
    }
    fence();
  }

  /** Writes one frame. The payload goes first, so a header never exists without its payload. */
  final void write(int at, byte[] header, List<ByteBuffer> payload) {
    int next = at + SegmentFormat.FRAME_HEADER_BYTES;
    for (ByteBuffer part : payload) {
      put(next, part);
      next += part.remaining();
    }
    VarHandle.storeStoreFence();
    put(at, ByteBuffer.wrap(header, 0, SegmentFormat.FRAME_HEADER_BYTES));
    fence();
  }

  /** Copies the remaining bytes of a buffer, whose position does not change. */
  void put(int at, ByteBuffer part) {
    bytes.put(at, part, part.position(), part.remaining());
  }

  void read(int at, byte[] dst, int off, int len) {
    bytes.get(at, dst, off, len);
    fence();
  }

  /**
   * Ends each access, so that a fault in a mapping throws its {@link InternalError} here. The heap
   * needs no fence.
   */
  protected void fence() {}

  final ByteBuffer bytes() {
    return bytes;
  }
}
