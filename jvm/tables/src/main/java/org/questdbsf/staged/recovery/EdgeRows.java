package org.questdbsf.staged.recovery;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * Whether a table has rows at the first and the last time of some earlier rows. Those rows, and any
 * reloaded or updated version of them, have both times. A late row rarely has either.
 */
record EdgeRows(boolean hasFirst, boolean hasLast) {
  /** The span must not be empty. */
  static EdgeRows of(StagingSql db, TableDescription table, TimeRanges span)
      throws SqlFailure, InterruptedException {
    List<Long> counts =
        db.counts()
            .countEachVisibleNow(
                table, List.of(upTo(span.start().plus(1, ChronoUnit.MICROS)), upTo(span.end())));
    return new EdgeRows(counts.get(0) > 0, counts.get(1) > 0);
  }

  /** Begins at a whole microsecond, because a reload through Spark loses nanoseconds. */
  private static TimeRanges upTo(Instant end) {
    return TimeRanges.of(end.minus(1, ChronoUnit.MICROS).truncatedTo(ChronoUnit.MICROS), end);
  }

  boolean hasBoth() {
    return hasFirst && hasLast;
  }

  boolean hasNeither() {
    return !hasFirst && !hasLast;
  }
}
