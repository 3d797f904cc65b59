package org.questdbsf.spark.report;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Optional;

/**
 * Remembers which rows of which task are in each {@linkplain org.questdbsf.spark frame} of one
 * sender, so that an error about a frame can name its rows.
 *
 * <p>The task calls {@link #begin} and {@link #end} around publishing rows, which appends them to
 * the sender's log as frames. The thread that reports an error calls {@link #find}. Thread-safe.
 */
public final class FrameRows {
  /** Entries kept even if acknowledged, because an error about them may still be pending. */
  private static final int KEPT = 1024;

  /** Above this limit the oldest entries are evicted; errors about them name no rows. */
  private static final int MAX_ENTRIES = 16 * KEPT;

  private record Entry(long firstFsn, long lastFsn, RowRange rows) {}

  /**
   * In the order of their FSNs. From {@link #begin} to {@link #end}, the last entry has no upper
   * end.
   */
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();

  /**
   * Records rows that are about to be published: an error may come before {@link #end}.
   *
   * @param firstFsn their first frame; FSNs grow
   * @param ackedFsn newest frame that is acknowledged
   */
  public synchronized void begin(long firstFsn, RowRange rows, long ackedFsn) {
    while (mayEvictOldest(ackedFsn)) {
      entries.removeFirst();
    }
    entries.addLast(new Entry(firstFsn, Long.MAX_VALUE, rows));
  }

  private boolean mayEvictOldest(long ackedFsn) {
    if (entries.size() < KEPT) {
      return false;
    }
    return entries.size() >= MAX_ENTRIES || entries.peekFirst().lastFsn() <= ackedFsn;
  }

  /** Records the last frame of the open entry, or drops the entry if it produced no frame. */
  public synchronized void end(long lastFsn) {
    Entry open = entries.removeLast();
    if (lastFsn >= open.firstFsn()) {
      entries.addLast(new Entry(open.firstFsn(), lastFsn, open.rows()));
    }
  }

  /** The rows that a frame holds, or the block of rows that the frame is a part of. */
  public synchronized Optional<RowRange> find(long fsn) {
    for (Iterator<Entry> newest = entries.descendingIterator(); newest.hasNext(); ) {
      Entry entry = newest.next();
      if (fsn >= entry.firstFsn()) {
        return fsn <= entry.lastFsn() ? Optional.of(entry.rows()) : Optional.empty();
      }
    }
    return Optional.empty();
  }
}
