package org.questdbsf.reject;

/**
 * Counts connections that ended after the same frame was sent, without a reply. One such end is an
 * outage like any other; many in a row may mean that the server cannot read what it gets: it ends a
 * connection whose framing it does not understand without a close frame. The frame is never given
 * up for that, since a broken network looks the same. Loop's thread only.
 */
public final class UnansweredEnds {
  /** Reports after this many consecutive disconnects, then after twice as many, and so on. */
  public static final int FIRST_REPORT = 5;

  private long suspect = -1;
  private int ends;
  private int nextReport;
  private long firstEnd;

  /**
   * A connection ended at {@code now} (nanoseconds) after the frame at the head of the line was
   * sent.
   *
   * @return how many have ended so in a row
   */
  public int ended(long headFsn, long now) {
    if (suspect != headFsn) {
      suspect = headFsn;
      firstEnd = now;
      ends = 0;
      nextReport = FIRST_REPORT;
    }
    return ++ends;
  }

  /** When the first connection of the row ended, in nanoseconds. */
  public long firstEnd() {
    return firstEnd;
  }

  /** Whether to report this disconnect. */
  public boolean isReportDue() {
    if (ends < nextReport) {
      return false;
    }
    nextReport *= 2;
    return true;
  }
}
