package org.questdbsf.spark.read;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.zone.ZoneRules;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.read.ServerColumn;

/** Times, as one of Spark's types for times or as a Long in the column's own unit. */
final class TimeVector extends ReadVector {
  private static final long MICRO = TimeType.MICRO;
  private static final long MICROS_IN_SECOND = 1_000_000;

  private final ReadColumn planned;
  private final long unit;

  /** The stored units between two values of the Spark type; at most 1 if each time has a value. */
  private final long step;

  private final boolean asStored;
  private final ZoneRules wallClock; // null for UTC

  TimeVector(ReadColumn planned) {
    super(planned.dataType());
    this.planned = planned;
    long sparkStep = TimeType.step(planned.dataType());
    unit = ServerColumn.unitNanos(planned.requireReadable().type());
    step = sparkStep / unit;
    wallClock = planned.zone().equals(ZoneOffset.UTC) ? null : planned.zone().getRules();
    asStored = sparkStep == 0 || (unit == MICRO && step <= 1 && wallClock == null);
  }

  /** A date, in days. */
  @Override
  public int getInt(int row) {
    long time = whole(row);
    if (time / step != (int) (time / step)) {
      throw invalid(time, "is beyond Spark's Date");
    }
    return (int) (time / step);
  }

  /** The microseconds of a timestamp, or the stored number. */
  @Override
  public long getLong(int row) {
    return planned.dateTrunc() == null ? micros(row) : planned.dateTrunc().apply(micros(row));
  }

  private long micros(int row) {
    if (asStored) {
      return column.time(row);
    }
    long time = whole(row);
    try {
      long micros = unit == 1 ? Math.floorDiv(time, MICRO) : Math.multiplyExact(time, unit / MICRO);
      return wallClock == null ? micros : Math.addExact(micros, offsetMicros(time));
    } catch (ArithmeticException e) {
      throw invalid(time, "is beyond Spark's timestamps");
    }
  }

  /** The nanoseconds that follow the microseconds of a timestamp with 7 to 9 digits. */
  @Override
  public short getShort(int row) {
    return unit == 1 ? (short) (Math.floorMod(whole(row), MICRO) / step * step) : 0;
  }

  /** Spark takes the two parts of a timestamp with 7 to 9 digits from two children. */
  @Override
  public ColumnVector getChild(int ordinal) {
    return this;
  }

  /** The stored time, which must be a value of the Spark type unless the user lets it be cut. */
  private long whole(int row) {
    long time = column.time(row);
    long rest = step <= 1 ? 0 : Math.floorMod(time, step);
    if (rest == 0 || planned.truncates()) {
      return time;
    }
    throw invalid(
        time,
        step * unit == TimeType.DAY
            ? "is not midnight in UTC, so it is no DATE"
            : "would lose precision in Spark's %s (nanos=truncate allows that)"
                .formatted(dataType().sql()));
  }

  private long offsetMicros(long time) {
    return wallClock.getOffset(instant(time)).getTotalSeconds() * MICROS_IN_SECOND;
  }

  private Instant instant(long time) {
    long perSecond = MICROS_IN_SECOND * MICRO / unit;
    return Instant.ofEpochSecond(
        Math.floorDiv(time, perSecond), Math.floorMod(time, perSecond) * unit);
  }

  private SfException invalid(long time, String problem) {
    return new SfException(
        ErrorCode.VALUE_INVALID,
        "time %s in column '%s' %s. Read it with column_types='%2$s %s', or without its recorded type with record_types=off."
            .formatted(
                instant(time),
                planned.name(),
                problem,
                step * unit == TimeType.DAY ? "TIMESTAMP" : "BIGINT"));
  }
}
