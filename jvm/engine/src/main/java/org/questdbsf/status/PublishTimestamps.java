package org.questdbsf.status;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Records when frames were published, to measure acknowledgement latency and the oldest frame's
 * age. The capacity is fixed; beyond it, the newest frames get no timestamp. The producer writes
 * and any thread reads, without blocking.
 */
public final class PublishTimestamps {
  private static final int FRAMES = 4096;

  // Two longs per frame: its FSN plus one (0 if empty) and its publish time in nanoseconds.
  private final AtomicLongArray slots = new AtomicLongArray(2 * FRAMES);

  // Fallback for frames without a timestamp. Recovered frames age from construction.
  private volatile long lastKnown;

  /** Creates an empty record at {@code now} (nanoseconds). */
  public PublishTimestamps(long now) {
    lastKnown = now;
  }

  /** Records a frame; producer only. */
  public void published(long fsn, long ackedFsn, long now) {
    int slot = slotOf(fsn);
    long other = slots.getPlain(slot) - 1;
    if (other > ackedFsn && other != fsn) {
      return;
    }
    slots.setRelease(slot, 0);
    slots.setRelease(slot + 1, now);
    slots.setRelease(slot, fsn + 1);
  }

  /** Records that frames are acknowledged, and counts their latency; loop only. */
  public void acknowledged(long firstFsn, long lastFsn, long now, SenderCounters counters) {
    for (long fsn = firstFsn; fsn <= lastFsn; fsn++) {
      int slot = slotOf(fsn);
      if (slots.getAcquire(slot) == fsn + 1) {
        long published = slots.getAcquire(slot + 1);
        lastKnown = published;
        counters.recordAckLatency(TimeUnit.NANOSECONDS.toMillis(now - published));
      }
    }
  }

  /**
   * Returns a frame's publish time in nanoseconds. If none was recorded, returns that of the last
   * acknowledged frame as a lower bound.
   */
  public long of(long fsn) {
    long otherwise = lastKnown;
    int slot = slotOf(fsn);
    if (slots.getAcquire(slot) != fsn + 1) {
      return otherwise;
    }
    long nanos = slots.getAcquire(slot + 1);
    return slots.getAcquire(slot) == fsn + 1 ? nanos : otherwise;
  }

  private static int slotOf(long fsn) {
    return (int) (fsn % FRAMES) * 2;
  }
}
