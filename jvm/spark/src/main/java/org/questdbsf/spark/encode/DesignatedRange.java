package org.questdbsf.spark.encode;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.table.RetentionFloor;

/**
 * The range of designated timestamps that a table accepts. QuestDB refuses a whole frame for one
 * time before 1970 or after 9999. It acknowledges and then discards rows older than the table's
 * TTL. This class refuses both kinds row by row.
 */
public final class DesignatedRange {
  private static final long NANOS_IN_MICRO = 1000;
  private static final long MICROS_IN_SECOND = 1_000_000;

  /** The number of rows between checks of the clock and other lanes' rows. */
  private static final int REFRESH_ROWS = 1024;

  /** A margin for estimating the floor, because months differ in length. */
  private static final long UNEVEN_MICROS = TimeUnit.DAYS.toMicros(4);

  private final long unitsInMicro;
  private final long latest;
  private final RetentionFloor ttl;
  private long newest = Long.MIN_VALUE;
  private final long floorAtStart;
  private long floor;
  private boolean known;
  private long newestOfFloor;
  private int untilRefresh;

  /**
   * Creates the range for one table.
   *
   * @param type TIMESTAMP or TIMESTAMP_NANOS
   * @param ttl the table's retention floor, updated by the lane's table checks
   * @param floorAtStart the floor until the first check, or {@code RetentionFloor.NONE}
   */
  public DesignatedRange(QwpType type, RetentionFloor ttl, long floorAtStart) {
    this.floor = floorAtStart;
    this.floorAtStart = floorAtStart;
    this.unitsInMicro = type == QwpType.TIMESTAMP_NANOS ? NANOS_IN_MICRO : 1;
    this.latest =
        type == QwpType.TIMESTAMP_NANOS
            ? QwpLimits.MAX_DESIGNATED_NANOS
            : QwpLimits.MAX_DESIGNATED_MICROS;
    this.ttl = ttl;
  }

  /**
   * Checks one time in the column's unit.
   *
   * @throws org.questdbsf.error.SfException VALUE_INVALID
   */
  void check(long time) {
    if (time < 0) {
      throw FieldWriters.invalid(
          "designated timestamp " + shown(time) + " is before 1970, which QuestDB refuses");
    }
    long micros = time / unitsInMicro;
    if (time > latest) {
      throw FieldWriters.invalid(
          "designated timestamp %s is after %s, the last that QuestDB can store in this column"
              .formatted(shown(time), shown(latest)));
    }
    newest = Math.max(newest, micros);
    // The TTL is unknown until the table is checked, possibly long after the lane opened.
    if (--untilRefresh <= 0 || known != ttl.isSet() || floorMayReach(micros)) {
      refresh();
    }
    if (micros < floor) {
      throw FieldWriters.invalid(
          ("designated timestamp %s is older than the table's TTL keeps (%s): the server would"
                  + " acknowledge the row and discard it. Filter such rows, or raise the TTL")
              .formatted(shown(time), shown(floor * unitsInMicro)));
    }
  }

  /** Whether the rows since the last check may have raised the floor above this one. */
  private boolean floorMayReach(long micros) {
    return known
        && newest > newestOfFloor
        && micros < newest
        && micros < floor + (newest - newestOfFloor) + UNEVEN_MICROS;
  }

  private void refresh() {
    untilRefresh = REFRESH_ROWS;
    newestOfFloor = newest;
    ttl.observe(newest);
    long now = TimeUnit.MILLISECONDS.toMicros(EngineContext.shared().clock().epochMillis());
    known = ttl.isSet();
    floor = known ? ttl.micros(now) : floorAtStart;
  }

  private Instant shown(long time) {
    long micros = time / unitsInMicro;
    return Instant.ofEpochSecond(
        Math.floorDiv(micros, MICROS_IN_SECOND),
        Math.floorMod(micros, MICROS_IN_SECOND) * NANOS_IN_MICRO);
  }
}
