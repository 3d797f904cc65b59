package org.questdbsf.metadata;

import java.io.Serializable;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;

/**
 * The times for which a table's partitions are read-only. A server acknowledges rows for them, and
 * then discards the rows. Times are microseconds since 1970.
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
   * The start of the previous full hour. Only older rows make a writer ask about partitions and the
   * TTL, which is an hour at least and removes whole partitions.
   */
  public static long horizon(Clock clock) {
    return TimeUnit.HOURS.toMicros(TimeUnit.MILLISECONDS.toHours(clock.epochMillis()) - 1);
  }

  /** Returns a copy that takes what it does not know to be writable. */
  public ReadOnlyPartitions asFarAsKnown() {
    return new ReadOnlyPartitions(ends, 0);
  }

  /** Reads names such as {@code 2026-01-05}. A split partition's name goes on after that. */
  public static ReadOnlyPartitions of(List<String> names, String partitionBy, long unknownBefore) {
    NavigableMap<Long, Long> ends = new TreeMap<>();
    for (String name : names) {
      LocalDateTime start =
          switch (partitionBy) {
            case "HOUR" -> LocalDateTime.parse(name.substring(0, 13) + ":00");
            case "WEEK" ->
                LocalDate.parse(name.substring(0, 8) + "-1", DateTimeFormatter.ISO_WEEK_DATE)
                    .atStartOfDay();
            case "MONTH" -> LocalDate.parse(name.substring(0, 7) + "-01").atStartOfDay();
            case "YEAR" -> LocalDate.parse(name.substring(0, 4) + "-01-01").atStartOfDay();
            default -> LocalDate.parse(name.substring(0, 10)).atStartOfDay();
          };
      ends.put(micros(start), micros(start.plus(1, ChronoUnit.valueOf(partitionBy + "S"))));
    }
    return new ReadOnlyPartitions(ends, unknownBefore);
  }

  private static long micros(LocalDateTime time) {
    return TimeUnit.SECONDS.toMicros(time.toEpochSecond(ZoneOffset.UTC));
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
          ("time %s is in a read-only partition: the server would acknowledge the row and discard"
               + " it. Filter such rows, or make the partition writable; table_partitions() lists"
               + " it")
              .formatted(Instant.EPOCH.plus(micros, ChronoUnit.MICROS)));
    }
  }
}
