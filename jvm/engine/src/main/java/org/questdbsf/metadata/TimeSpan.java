package org.questdbsf.metadata;

import java.io.Serializable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** The earliest and the latest designated timestamp of some rows. */
public record TimeSpan(long oldestMicros, long newestMicros) implements Serializable {
  /** Of no rows, or of rows that get the server's time. */
  public static final TimeSpan NONE = new TimeSpan(Long.MAX_VALUE, Long.MIN_VALUE);

  public TimeSpan plus(TimeSpan other) {
    return new TimeSpan(
        Math.min(oldestMicros, other.oldestMicros), Math.max(newestMicros, other.newestMicros));
  }

  public boolean isEmpty() {
    return oldestMicros > newestMicros;
  }

  public boolean overlaps(TimeSpan other) {
    return Math.max(oldestMicros, other.oldestMicros) <= Math.min(newestMicros, other.newestMicros);
  }

  /** Whether both have rows, and all of these are older than all of the others. */
  public boolean precedes(TimeSpan other) {
    return !isEmpty() && !other.isEmpty() && newestMicros < other.oldestMicros;
  }

  public Instant oldest() {
    return Instant.EPOCH.plus(oldestMicros, ChronoUnit.MICROS);
  }

  public Instant newest() {
    return Instant.EPOCH.plus(newestMicros, ChronoUnit.MICROS);
  }
}
