package org.questdbsf.slot.log;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Stores segments in heap arrays. Unlike direct memory, an array needs no cleaner, and a late
 * reader sees stale bytes instead of crashing the JVM. One array is kept for the next spare, so a
 * ring that keeps up allocates nothing. The further arrays of a burst are used again until the
 * collector takes them, because each new one may start a collection.
 */
final class MemoryStorage extends TransientStorage {
  private final int segmentBytes;
  private final Deque<WeakReference<byte[]>> surplus = new ArrayDeque<>();
  private byte[] recycled;
  private long created;

  MemoryStorage(int segmentBytes) {
    this.segmentBytes = segmentBytes;
  }

  @Override
  void clear() {
    recycled = null;
  }

  @Override
  public Segment create() {
    while (recycled == null && !surplus.isEmpty()) {
      recycled = surplus.pop().get();
    }
    byte[] array = recycled != null ? recycled : new byte[segmentBytes];
    recycled = null;
    return new Segment("memory-" + created++, ByteBuffer.wrap(array), 0);
  }

  @Override
  public void remove(Segment segment) {
    if (recycled != null) {
      surplus.push(new WeakReference<>(recycled));
    }
    recycled = segment.bytes().array();
  }
}
