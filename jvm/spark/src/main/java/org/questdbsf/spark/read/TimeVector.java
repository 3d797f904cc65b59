package org.questdbsf.spark.read;

import java.time.Instant;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.read.ReadColumn.Nanos;

/** Times, in Spark's microseconds or as a Long of nanoseconds. */
final class TimeVector extends ReadVector {
  private static final long THOUSAND = 1000;

  private final ReadColumn planned;
  private final boolean fromMillis;
  private final boolean fromNanos;

  TimeVector(ReadColumn planned) {
    super(planned.dataType());
    this.planned = planned;
    QwpType type = planned.requireReadable().type();
    fromMillis = type == QwpType.DATE;
    fromNanos = type == QwpType.TIMESTAMP_NANOS && planned.nanos() != Nanos.LONG;
  }

  @Override
  public long getLong(int row) {
    long time = column.time(row);
    return fromMillis ? ofMillis(time) : fromNanos ? ofNanos(time) : time;
  }

  private long ofMillis(long millis) {
    if (millis > Long.MAX_VALUE / THOUSAND || millis < Long.MIN_VALUE / THOUSAND) {
      throw invalid(
          Instant.ofEpochMilli(millis),
          "is beyond Spark's Timestamp. Cast the column to LONG in the option query");
    }
    return millis * THOUSAND;
  }

  private long ofNanos(long nanos) {
    if (planned.nanos() == Nanos.TIMESTAMP && nanos % THOUSAND != 0) {
      throw invalid(
          Instant.EPOCH.plusNanos(nanos),
          "would lose precision in Spark's Timestamp. Set nanos=long or nanos=truncate");
    }
    return Math.floorDiv(nanos, THOUSAND);
  }

  private SfException invalid(Instant time, String problem) {
    return new SfException(
        ErrorCode.VALUE_INVALID,
        "time %s in column '%s' %s.".formatted(time, planned.name(), problem));
  }
}
