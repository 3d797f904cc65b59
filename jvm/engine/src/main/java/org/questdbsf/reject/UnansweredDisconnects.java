package org.questdbsf.reject;

/**
 * Counts consecutive connections that ended without a reply to the same frame. A single one is an
 * ordinary outage. Many may mean that the server cannot parse the framing, in which case it
 * disconnects without a close frame. The frame is never dropped for this, since a broken network
 * looks the same. Loop's thread only.
 */
public final class UnansweredDisconnects {
  /** Reports after this many consecutive disconnects, then after twice as many, and so on. */
  public static final int FIRST_REPORT = 5;

  private long suspect = -1;
  private int count;
  private int nextReport;
  private long firstDisconnect;

  /**
   * Records a disconnect at {@code now} (nanoseconds) after the head frame was sent.
   *
   * @return the number of consecutive disconnects for this frame
   */
  public int ended(long headFsn, long now) {
    if (suspect != headFsn) {
      suspect = headFsn;
      firstDisconnect = now;
      count = 0;
      nextReport = FIRST_REPORT;
    }
    return ++count;
  }

  /** When the first of the consecutive disconnects occurred, in nanoseconds. */
  public long firstDisconnect() {
    return firstDisconnect;
  }

  /** Whether to report this disconnect. */
  public boolean isReportDue() {
    if (count < nextReport) {
      return false;
    }
    nextReport *= 2;
    return true;
  }
}
