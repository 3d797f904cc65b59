package org.questdbsf.metadata;

import java.io.Serializable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;

/**
 * The times for which a table's partitions are read-only. A server acknowledges rows for them, and
 * then discards the rows. From QuestDB 10.3 on, it suspends a table with deduplication keys
 * instead. Times are microseconds since 1970.
 *
 * <p>Listing partitions makes the server read their directories. So it is not asked until a row is
 * older than the {@link #horizon}.
 *
 * @param ends the end of each read-only partition, by its start
 * @param unknownBefore the time before which the list may lack partitions; 0 if it is complete
 */
public record ReadOnlyPartitions(NavigableMap<Long, Long> ends, long unknownBefore)
    implements Serializable {
  public static final ReadOnlyPartitions NONE =
      new ReadOnlyPartitions(Collections.emptyNavigableMap(), 0);

  /**
   * A little more than an hour ago. Only older rows make a writer ask about partitions and the TTL,
   * which is an hour at least and removes whole partitions.
   */
  public static long horizon(Clock clock) {
    return micros(PartitionUnit.MINUTES_5.start(clock.now().minus(1, ChronoUnit.HOURS)));
  }

  /** Returns a copy that takes what it does not know to be writable. */
  public ReadOnlyPartitions asFarAsKnown() {
    return new ReadOnlyPartitions(ends, 0);
  }

  /**
   * Reads the names of partitions. If their unit is unknown, so are their times, and all times
   * before the horizon count as read-only.
   *
   * @param whole whether the list has all that are before the horizon
   */
  static ReadOnlyPartitions of(
      List<String> names, Optional<PartitionUnit> unit, long horizon, boolean whole) {
    NavigableMap<Long, Long> ends = new TreeMap<>();
    for (String name : names) {
      Optional<Instant> start = unit.map(known -> known.startOfNamed(name));
      ends.put(
          start.map(ReadOnlyPartitions::micros).orElse(0L),
          start.map(time -> micros(unit.orElseThrow().end(time))).orElse(horizon));
    }
    return new ReadOnlyPartitions(ends, whole ? 0 : horizon);
  }

  private static long micros(Instant time) {
    return TimeUnit.SECONDS.toMicros(time.getEpochSecond());
  }

  /** The time from which on every partition takes rows. */
  public long writableFrom() {
    return Math.max(unknownBefore, ends.isEmpty() ? 0 : ends.get(ends.lastKey()));
  }

  /** Whether a time is in a read-only partition, or may be in one that the list lacks. */
  public boolean mayContain(long micros) {
    Map.Entry<Long, Long> partition = ends.isEmpty() ? null : ends.floorEntry(micros);
    return micros >= 0 && micros < unknownBefore
        || partition != null && micros < partition.getValue();
  }

  /** Throws VALUE_INVALID for a time that it {@link #mayContain}. */
  public void check(long micros) {
    if (mayContain(micros)) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          ("time %s is in a read-only partition: the server would acknowledge the row, and then"
                  + " discard it or suspend the table. Filter such rows, or make the partition"
                  + " writable; table_partitions() lists it")
              .formatted(Instant.EPOCH.plus(micros, ChronoUnit.MICROS)));
    }
  }
}
