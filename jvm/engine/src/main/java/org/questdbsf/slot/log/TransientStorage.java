package org.questdbsf.slot.log;

import org.questdbsf.runtime.Clock;

/** A storage whose segments end with its ring, and so need no symbols, marks or forces. */
abstract class TransientStorage implements SegmentStorage {
  /** Frees what it keeps, because the ring has closed. */
  abstract void clear();

  @Override
  public void begin(Segment spare, long baseFsn, Clock clock) {
    spare.begin(baseFsn, 0, clock);
  }

  @Override
  public void writeSymbols(Symbols symbols, boolean force) {}

  @Override
  public void clearSymbols() {}

  @Override
  public void forceSegmentList() {}

  @Override
  public void force(Segment segment) {}

  @Override
  public void forceNames() {}

  @Override
  public void writeMarks(Marks marks, boolean force) {}

  @Override
  public boolean durable() {
    return false;
  }

  @Override
  public long usableBytes() {
    return Long.MAX_VALUE;
  }
}
