package org.questdbsf.slot.log;

import java.nio.ByteBuffer;

/**
 * Stores segments in heap arrays. Unlike direct memory, an array needs no cleaner, and a late
 * reader sees stale bytes instead of crashing the JVM. One array is kept for the next spare, so a
 * ring that keeps up allocates nothing.
 */
final class MemoryStorage implements SegmentStorage {
  private final int segmentBytes;
  private byte[] kept;
  private long made;

  MemoryStorage(int segmentBytes) {
    this.segmentBytes = segmentBytes;
  }

  @Override
  public Segment create() {
    byte[] array = kept != null ? kept : new byte[segmentBytes];
    kept = null;
    return new Segment("memory-" + made++, ByteBuffer.wrap(array), 0);
  }

  @Override
  public void remove(Segment segment) {
    kept = segment.bytes().array();
  }

  @Override
  public void force(Segment segment) {}

  @Override
  public void forceNames() {}

  @Override
  public void writeMarks(Marks marks, boolean force) {}

  @Override
  public void fence() {}

  @Override
  public boolean durable() {
    return false;
  }

  @Override
  public long usableBytes() {
    return Long.MAX_VALUE;
  }
}
