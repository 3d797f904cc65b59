package org.questdbsf.slot.log;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Explains why a producer is waiting for space in a ring. Producer thread only. */
final class StallReport {
  /** Delay before the first warning, and the interval between warnings. */
  static final long WARN_MILLIS = 5000;

  private static final Logger LOG = LoggerFactory.getLogger(StallReport.class);

  private final RingState state;
  private final Clock clock;
  private long lastWarning = Long.MIN_VALUE;

  StallReport(RingState state, Clock clock) {
    this.state = state;
    this.clock = clock;
  }

  /** Logs a rate-limited warning if the wait is long. */
  void warn(int len, RingState.Shortage why, long waitedMillis, Supplier<String> detail) {
    if (waitedMillis < WARN_MILLIS) {
      return;
    }
    long now = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime());
    if (lastWarning == Long.MIN_VALUE || now - lastWarning >= WARN_MILLIS) {
      lastWarning = now;
      LOG.warn("{}", describe(len, why, waitedMillis, detail));
    }
  }

  /**
   * Describes a wait in one sentence.
   *
   * @param len size of the blocked frame in bytes
   * @param detail what the sender is doing
   */
  String describe(int len, RingState.Shortage why, long waitedMillis, Supplier<String> detail) {
    String reason =
        switch (why) {
          case NONE -> "the next segment is not made yet";
          case BUDGET -> "the budget is used up";
          case DISK ->
              "the disk is full (sf_min_free_bytes=%s is kept free)"
                  .formatted(state.settings.minFreeBytes());
        };
    return ("slot %s: no room for a frame of %s bytes for %s ms: %s; this ring holds %s bytes"
            + " of sf_max_total_bytes=%s, frames %s to %s unacknowledged; %s")
        .formatted(
            state.slot,
            len,
            waitedMillis,
            reason,
            state.share.usedBytes(),
            state.share.totalBytes(),
            state.ackedFsn + 1,
            state.publishedFsn(),
            detail.get());
  }
}
