package org.questdbsf.staged.server;

import java.util.List;
import java.util.Set;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.LogWindow.Counts;

/**
 * All that a server shows of a {@link LogWindow}, as plain values for {@link WindowVerdict}.
 *
 * @param atJobStart the counts when the job began; the same as {@code atCheck} if unknown
 * @param atCheck the counts at the start of the window
 * @param end the last transaction of the window, which includes this write's statement
 * @param now the counts some time after the end of the window
 * @param rowsInTimes how many rows the watched times had after {@code now} was read
 * @param knownWriters the writers between the job's start and the check
 * @param log the writers' transactions from the start of the window, as far as they were read
 * @param readings the last transaction of the WAL at each time that it was read
 * @param logIsWhole false if the server has deleted the part in which the window begins
 * @param allHadRows true if the server's counters rule out an UPDATE in the window
 */
record WindowEvidence(
    Counts atJobStart,
    Counts atCheck,
    long end,
    Counts now,
    long rowsInTimes,
    Set<Long> knownWriters,
    List<Entry> log,
    List<Long> readings,
    boolean logIsWhole,
    boolean allHadRows) {

  /**
   * One transaction. If it has no rows, like an UPDATE or a DROP PARTITION, or if the WAL has the
   * default format, then {@code times} is null and {@code rows} is 0.
   *
   * @param writer its {@code walId}
   * @param times from its first row to its last
   */
  record Entry(long number, long writer, TimeRanges times, long rows) {
    boolean hits(TimeRanges watched) {
      return times != null && watched.overlaps(times);
    }

    boolean mayHit(TimeRanges watched) {
      return times == null || hits(watched);
    }
  }

  List<Entry> upTo(long last) {
    return log.stream().filter(entry -> entry.number <= last).toList();
  }

  List<Entry> window() {
    return upTo(end);
  }

  /** The transactions that {@link #now} surely includes. */
  List<Entry> counted() {
    return upTo(now.minTransaction());
  }

  boolean hasLoggedTimes() {
    return log.stream().anyMatch(entry -> entry.times != null);
  }

  /** The rows that deduplication has replaced since the check. */
  long mergedRows() {
    return now.merged() - atCheck.merged();
  }

  /** The rows that were added or merged since the check, less those that were removed. */
  long netRows() {
    return now.rows() - atCheck.rows() + mergedRows();
  }
}
